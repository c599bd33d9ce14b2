import { existsSync, renameSync } from 'node:fs'
import type { Trust } from '@baton/shared/crypto/authority-keys'
import { verifyCertificate } from '@baton/shared/crypto/certificate-chain'
import { exportPrivateJwk } from '@baton/shared/crypto/keys'
import { BatonError } from '@baton/shared/errors'
import type { Genesis } from '@baton/shared/genesis'
import type { Jws } from '@baton/shared/ids'
import { reasonOf } from '../../config/file-error.ts'
import type { NodeConfig } from '../../config/types.ts'
import { replaceFile } from '../../identity/durable-file.ts'
import { IdentityClient } from '../../identity/identity-client.ts'
import { readKeyFile } from '../../identity/key-file.ts'
import { askNotices, keepNotices } from '../../identity/known-notices.ts'
import { readStatements } from '../../identity/statements-file.ts'
import { ensureX509File } from '../../identity/x509-file.ts'
import { checkArbiterKey } from '../../network/fixed-arbiter-nodes.ts'
import { type OutputOptions, print, printJson } from '../../program/command-io.ts'
import { readText } from '../../text/read-text.ts'
import { shellWord } from '../../text/shell-word.ts'
import { configOf, nextKeyFile } from './key-files.ts'

export interface KeyInstallOptions extends OutputOptions {
  readonly config: string
  readonly certificate: string
  /** File with notices of owners, which this node passes on to the other nodes (MJ1). */
  readonly notices?: string
}

/**
 * Replaces the certificate and key of a stopped node. After a crash at any step, a second call completes the work.
 * @throws BatonError CONFIG_INVALID, IDENTITY_INVALID
 */
export async function keyInstall({
  config: file,
  certificate: certificateFile,
  notices,
  json,
}: KeyInstallOptions): Promise<void> {
  const config = configOf(file)
  const jws = readCertificate(certificateFile)
  const trust = await trustOf(config, notices)
  const verified = await verifyCertificate(trust, jws)
  if (!verified.ok) throw unusable(certificateFile, verified.why)
  const { node, cluster, site, key } = verified.value
  if (node !== config.node || cluster !== config.cluster)
    throw unusable(certificateFile, `it is for ${cluster}/${node}`)
  const next = nextKeyFile(config)
  checkArbiterKey(trust, verified.value)
  // A host that replaces a lost one has no current key.
  const present = existsSync(config.keyFile) ? await readKeyFile(config.keyFile) : null
  if (present?.publicKey !== key) {
    if (!existsSync(next) || (await readKeyFile(next)).publicKey !== key) {
      throw unusable(
        certificateFile,
        `it is for the key ${key}, which is neither the current nor the next key of this node`,
      )
    }
    if (present !== null) replaceFile(`${config.keyFile}.old`, await exportPrivateJwk(present), true)
    renameSync(next, config.keyFile)
  }
  replaceFile(config.certificateFile, jws)
  await ensureX509File(config.certificateFile, jws as never, await readKeyFile(config.keyFile))
  if (json) return printJson({ node, cluster, site, key })
  print(`${node} has a new certificate, for site ${site} and key ${key}.`)
  if (site !== config.site) print(`Set site = "${site}" in ${config.file}.`)
  print(`Next: baton run --config ${shellWord(file)}`)
}

/**
 * Genesis and the notices of owners since then: the owner's key may have been replaced while this node was down.
 * @throws BatonError STATEMENT_INVALID for a notice in the file that does not verify
 */
async function trustOf({ genesis, dataFolder, authorityUrl }: NodeConfig, file: string | undefined): Promise<Trust> {
  const brought = file === undefined ? [] : readStatements('--notices', file)
  const asked =
    authorityUrl === null ? [] : await askedNotices(new IdentityClient(authorityUrl, genesis.network), genesis)
  const { trust, refused } = await keepNotices(genesis, dataFolder, [...asked, ...brought])
  for (const { statement, refusal } of refused) {
    if (!brought.includes(statement)) continue
    throw new BatonError('STATEMENT_INVALID', `--notices ${file} contains a line that is not valid: ${refusal.why}`, {
      remedy:
        'create the file again with `baton node replace-key`, with the genesis document of this network and the output of `baton owner changes`',
    })
  }
  return trust
}

async function askedNotices(client: IdentityClient, genesis: Genesis): Promise<readonly Jws[]> {
  try {
    return (await askNotices(client, genesis)).statements
  } catch (error) {
    // Without the control plane, the notices on disk count. They suffice unless the owner key was replaced since.
    if (error instanceof BatonError && error.code === 'UNREACHABLE') return []
    throw error
  }
}

function readCertificate(file: string): string {
  try {
    return readText(file).trim()
  } catch (error) {
    throw unusable(file, reasonOf(error), error)
  }
}

function unusable(file: string, why: string, cause?: unknown): BatonError {
  return new BatonError('IDENTITY_INVALID', `the certificate ${file} cannot be used: ${why}`, { cause })
}
