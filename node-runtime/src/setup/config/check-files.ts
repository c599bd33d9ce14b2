/** Checks that the files named by the configuration exist, are readable and belong to this node. The daemon checks the signatures. */
import { existsSync, readFileSync } from 'node:fs'
import { peekCertificate } from '@baton/shared/trust/certificate-chain'
import { reasonOf } from '../../platform/files/file-error.ts'
import { modeOpenToOthers } from '../../platform/files/open-to-others.ts'
import { readText } from '../../platform/text/read-text.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import type { PartialConfig } from './partial.ts'
import type { Problem } from './problems.ts'
import { APPLICATION_FILE } from './schema.ts'

/**
 * `there`: key and certificate must exist. `to-come`: for commands that create them on a host that has lost them; a file that exists must still be
 * valid.
 */
export type IdentityFiles = 'there' | 'to-come'

/** @param resolvePath makes a path of the file absolute */
export function checkFiles(
  config: PartialConfig,
  network: string | null,
  resolvePath: (path: string) => string,
  identity: IdentityFiles,
): Problem[] {
  const problems: Problem[] = []
  const isAwaited = (path: string) => identity === 'to-come' && !existsSync(resolvePath(path))
  if (config.key !== undefined && !isAwaited(config.key)) {
    problems.push(...checkSecret(['key'], config.key, 'a private key', resolvePath))
  }
  const secret = config.alerts?.secret
  if (secret !== undefined) {
    const found = checkSecret(['alerts', 'secret'], secret, 'a shared secret', resolvePath)
    problems.push(...found, ...(found.length > 0 ? [] : checkLength(secret, resolvePath(secret))))
  }
  const validatorKey = config.engine?.key
  // `baton cometbft adopt` writes it.
  if (validatorKey !== undefined && existsSync(resolvePath(validatorKey))) {
    problems.push(...checkSecret(['engine', 'key'], validatorKey, 'the key of a validator', resolvePath))
  }
  if (config.application !== undefined && APPLICATION_FILE.test(config.application)) {
    const file = resolvePath(config.application)
    const reason = unreadable(file, readFileSync)
    if (reason !== null) {
      const message = `application = "${config.application}" cannot be read: ${reason} (${file})`
      problems.push({ path: ['application'], message })
    }
  }
  if (config.certificate !== undefined && !isAwaited(config.certificate)) {
    const file = resolvePath(config.certificate)
    const reason = unreadable(file)
    if (reason !== null) {
      problems.push({
        path: ['certificate'],
        message: `certificate = "${config.certificate}" cannot be read: ${reason} (${file})`,
      })
    } else problems.push(...checkCertificate(config, network, readText(file)))
  }
  return problems
}

function checkSecret(
  path: Problem['path'],
  named: string,
  what: string,
  resolvePath: (path: string) => string,
): readonly Problem[] {
  const file = resolvePath(named)
  const key = path.at(-1)
  const reason = unreadable(file)
  if (reason !== null) return [{ path, message: `${key} = "${named}" cannot be read: ${reason} (${file})` }]
  const mode = modeOpenToOthers(file)
  if (mode === null) return []
  const message = `${key} = "${named}" has mode ${mode}, but ${what} must be readable by its owner only: chmod 600 ${shellWord(file)}`
  return [{ path, message }]
}

/** A shorter secret could be guessed. */
const WEBHOOK_SECRET_CHARACTERS_MIN = 16

function checkLength(named: string, file: string): readonly Problem[] {
  const { length } = readText(file).trim()
  if (length >= WEBHOOK_SECRET_CHARACTERS_MIN) return []
  const message = `secret = "${named}" holds ${length} characters, at least ${WEBHOOK_SECRET_CHARACTERS_MIN} are needed`
  return [{ path: ['alerts', 'secret'], message }]
}

function checkCertificate(config: PartialConfig, network: string | null, jws: string): Problem[] {
  const claims = payloadOf(jws)
  if (claims === null) {
    return [{ path: ['certificate'], message: `certificate = "${config.certificate}" is not a compact JWS` }]
  }
  const expected: [string, string | null | undefined][] = [
    ['node', config.node],
    ['cluster', config.cluster],
    ['site', config.site],
    ['network', network],
  ]
  return expected.flatMap(([field, value]) => {
    if (value === undefined || value === null || claims[field] === value) return []
    const here = field === 'network' ? `genesis has network "${value}"` : `${field} = "${value}"`
    return [
      {
        path: ['certificate'],
        message: `${here}, but the certificate "${config.certificate}" is for ${field} "${claims[field]}"`,
      },
    ]
  })
}

function payloadOf(jws: string): Record<string, unknown> | null {
  const whole = peekCertificate(jws.trim())
  if (whole.ok) return { ...whole.value }
  const parts = jws.trim().split('.')
  if (parts.length !== 3) return null
  try {
    const value: unknown = JSON.parse(Buffer.from(parts[1]!, 'base64url').toString('utf8'))
    return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : null
  } catch {
    return null
  }
}

function unreadable(file: string, read: (file: string) => unknown = readText): string | null {
  try {
    read(file)
    return null
  } catch (error) {
    return reasonOf(error)
  }
}
