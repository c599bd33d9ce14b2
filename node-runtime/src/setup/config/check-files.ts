/** Checks that the files named by the configuration exist, are readable and belong to this node. The daemon checks the signatures. */
import { existsSync, readFileSync } from 'node:fs'
import { peekCertificate } from '@baton/shared/trust/certificate-chain'
import { reasonOf } from '../../platform/files/file-error.ts'
import { modeOpenToOthers } from '../../platform/files/open-to-others.ts'
import { readText } from '../../platform/text/read-text.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import { type ApiFileKey, type ApiTexts, readSecrets, whyTooOpen } from './api-secrets.ts'
import type { Problem } from './problems.ts'
import { APPLICATION_FILE, type PartialConfig } from './schema.ts'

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
  return [...problems, ...checkApi(config, resolvePath)]
}

const API_FILES: readonly ApiFileKey[] = ['certificate', 'key', 'clientAuthority', 'tokens']

/** Checks `[api]`: which settings belong together, and what their files contain. */
function checkApi({ api = {} }: PartialConfig, resolvePath: (path: string) => string): Problem[] {
  const problems: Problem[] = []
  const tell = (key: ApiFileKey, why: string) => {
    problems.push({ path: ['api', key], message: `api.${key} = "${api[key]}" ${why}` })
  }
  if (api.certificate !== undefined && api.key === undefined) tell('certificate', 'needs api.key, its private key')
  if (api.key !== undefined && api.certificate === undefined) tell('key', 'needs api.certificate')
  if (api.clientAuthority !== undefined && api.certificate === undefined && api.tls !== true) {
    tell('clientAuthority', 'needs TLS: set api.tls = true, or api.certificate and api.key')
  }
  if (api.tls === false && api.certificate !== undefined) tell('certificate', 'turns TLS on, but api.tls is false')
  const texts: { -readonly [Key in keyof ApiTexts]: ApiTexts[Key] } = {}
  for (const key of API_FILES) {
    const named = api[key]
    if (named === undefined) continue
    const file = resolvePath(named)
    try {
      texts[key] = readText(file)
      const open = whyTooOpen(key, file)
      if (open !== null) tell(key, open)
    } catch (error) {
      tell(key, `cannot be read: ${reasonOf(error)} (${file})`)
    }
  }
  if (problems.length > 0) return problems
  const read = readSecrets(texts)
  if (!read.ok) tell(read.key, `cannot be used: ${read.why}`)
  return problems
}

export function checkSecret(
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
  const claims = readClaims(jws)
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

function readClaims(jws: string): Record<string, unknown> | null {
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
