import { existsSync, rmSync } from 'node:fs'
import { dirname } from 'node:path'
import { exportPrivateJwk, type KeyPair } from '@baton/shared/base/crypto/keys'
import { BatonError } from '@baton/shared/base/errors'
import type { Jws, PublicKey } from '@baton/shared/base/ids'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import type { NodeCertificate } from '@baton/shared/formats/statements/types'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { verifyCertificate } from '@baton/shared/trust/certificate-chain'
import { checkArbiterKey } from '../../operator/network/fixed-arbiter-nodes.ts'
import { reasonOf } from '../../platform/files/file-error.ts'
import { makeFolder } from '../../platform/files/make-folder.ts'
import { canReplace } from '../../platform/files/writable.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { readText } from '../../platform/text/read-text.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import { replaceFile } from '../../setup/identity/durable-file.ts'
import { IdentityClient } from '../../setup/identity/identity-client.ts'
import { filesInData, type IdentityFiles, isLater, peekFile } from '../../setup/identity/identity-files.ts'
import { readKeyFile } from '../../setup/identity/key-file.ts'
import { askNotices, keepNotices } from '../../setup/identity/known-notices.ts'
import { readStatements } from '../../setup/identity/statements-file.ts'
import { ensureX509File } from '../../setup/identity/x509-file.ts'
import type { Options } from './commands.ts'
import { configOf, nextKeyFile } from './key-files.ts'

/**
 * Replaces the certificate and key of a stopped node. After a crash at any step, a second call completes the work.
 * @throws BatonError CONFIG_INVALID, IDENTITY_INVALID
 */
export async function keyInstall({
  config: file,
  certificate: certificateFile,
  notices,
  json,
}: Options['key']['install']): Promise<void> {
  const config = configOf(file)
  const jws = readCertificate(certificateFile)
  const trust = await trustOf(config, notices)
  const verified = await verifyCertificate(trust, jws)
  if (!verified.ok) throw unusable(certificateFile, verified.why)
  const { node, cluster, site, key } = verified.value
  if (node !== config.node || cluster !== config.cluster)
    throw unusable(certificateFile, `it is for ${cluster}/${node}`)
  checkArbiterKey(trust, verified.value)
  const keys = await keysFor(key, config)
  if (keys === null) {
    throw unusable(
      certificateFile,
      `it is for the key ${key}, which is neither the current nor the next key of this node`,
    )
  }
  const isReadOnly = !canReplace(config.keyFile) || !canReplace(config.certificateFile)
  if (isReadOnly) checkWinsInData(verified.value, certificateFile, config)
  await writeIdentity(isReadOnly ? filesInData(config.dataFolder) : config, keys, jws as Jws, config)
  if (json) return printJson({ node, cluster, site, key })
  print(`${node} has a new certificate, for site ${site} and key ${key}.`)
  if (isReadOnly) {
    print(`The configured files are read-only, so the new ones are in ${config.dataFolder}.`)
    print('Copy them to the source of the configured files: an emptied data folder loses them.')
  }
  if (site !== config.site) print(`Set site = "${site}" in ${config.file}.`)
  print(`Next: baton run --config ${shellWord(file)}`)
}

/** Also removes the copies that the new files replace. */
async function writeIdentity(
  target: IdentityFiles,
  keys: KeyPair,
  certificate: Jws,
  config: NodeConfig,
): Promise<void> {
  makeFolder(dirname(target.certificateFile), 0o700)
  if ((await keysIn(config.keyFile))?.publicKey !== keys.publicKey) await installKey(keys, target.keyFile)
  replaceFile(target.certificateFile, certificate)
  await ensureX509File(target.certificateFile, certificate, keys)
  const next = nextKeyFile(config)
  if ((await keysIn(next))?.publicKey === keys.publicKey) rmSync(next)
  // What the operator has installed counts, also if it is older.
  const inData = filesInData(config.dataFolder)
  for (const name of ['certificateFile', 'keyFile'] as const) {
    if (inData[name] !== target[name]) rmSync(inData[name], { force: true })
  }
}

/** The current or the next key of the node, if it is this one. */
async function keysFor(key: PublicKey, config: NodeConfig): Promise<KeyPair | null> {
  for (const file of [config.keyFile, filesInData(config.dataFolder).keyFile, nextKeyFile(config)]) {
    const keys = await keysIn(file)
    if (keys?.publicKey === key) return keys
  }
  return null
}

/** A host that replaces a lost one has no current key. */
async function keysIn(file: string): Promise<KeyPair | null> {
  return existsSync(file) ? readKeyFile(file) : null
}

async function installKey(keys: KeyPair, file: string): Promise<void> {
  const present = await keysIn(file)
  if (present?.publicKey === keys.publicKey) return
  if (present !== null) replaceFile(`${file}.old`, await exportPrivateJwk(present), true)
  replaceFile(file, await exportPrivateJwk(keys), true)
}

/** HO5: beside the configured certificate, the node uses only a later one for the same site. */
function checkWinsInData(certificate: NodeCertificate, file: string, { certificateFile }: NodeConfig): void {
  const configured = peekFile(certificateFile)
  if (configured !== null && configured.site === certificate.site && !isLater(configured, certificate)) return
  throw new BatonError('CONFIG_INVALID', `${file} must take the place of ${certificateFile}, which cannot be written`, {
    remedy: 'put the certificate there by the way in which the configuration gets to this host',
  })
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
