import { resolve } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { explainIssues } from '@baton/shared/base/json-text'
import { LIMITS } from '@baton/shared/base/limits'
import { clusterOf } from '@baton/shared/formats/genesis/schema'
import { certificate as certificateSchema } from '@baton/shared/formats/statements/schemas'
import { peekCertificate } from '@baton/shared/trust/certificate-chain'
import { checkArbiterKey } from '../../operator/network/fixed-arbiter-nodes.ts'
import { reasonOf } from '../../platform/files/file-error.ts'
import { writeNewFile } from '../../platform/files/write-files.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { readText } from '../../platform/text/read-text.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import { ownersOf } from '../../setup/identity/known-notices.ts'
import { ownerSigner, signAsOwner } from '../../setup/identity/owner-signer.ts'
import { printTime } from '../duration.ts'
import { loadGenesis } from '../genesis-option.ts'
import type { Options } from './commands.ts'

export type NodeCertifyOptions = Options['node']['certify']

/**
 * Signs a certificate for a node of this owner, and writes it to a file. The authority accepts the certificate that was issued last, so
 * this one replaces earlier ones.
 * @throws BatonError BAD_REQUEST, CONFIG_INVALID when the file exists, IDENTITY_INVALID, PASSPHRASE_WRONG, SIGNER_FAILED
 */
export async function nodeCertify(options: NodeCertifyOptions): Promise<void> {
  const genesis = loadGenesis(options.genesis)
  const before = options.certificate === undefined ? {} : certificateIn(options.certificate)
  const now = Date.now()
  const { cluster, node, site, key } = options
  const said = Object.fromEntries(
    Object.entries({ cluster, node, site, key }).filter(([, value]) => value !== undefined),
  )
  const payload = certificateSchema.safeParse({
    ...before,
    ...said,
    network: genesis.network,
    issuedAt: now,
    expiresAt: now + options.validFor,
    renewUntil: now + options.renewFor,
    token: undefined,
  })
  if (!payload.success) {
    throw new BatonError('BAD_REQUEST', `the data of the node is incomplete: ${explainIssues(payload.error)}`, {
      remedy: 'give its current certificate with --certificate, or all of --cluster, --node, --site and --key',
    })
  }
  const trust = await ownersOf(genesis, options.ownerChanges)
  // Arbiter nodes may have no control plane, which alone renews.
  if (options.validFor > LIMITS.certificateMs && clusterOf(trust, payload.data.cluster)?.arbiter === undefined) {
    throw new BatonError('BAD_REQUEST', '--valid-for exceeds one year: the node renews its certificate automatically')
  }
  checkArbiterKey(trust, payload.data)
  const jws = await signAsOwner(genesis, 'certificate', payload.data, await ownerSigner(options), options.ownerChanges)
  const file = resolve(options.out)
  writeNewFile(file, jws)
  const { token: _, ...shown } = payload.data
  printTime('--valid-for', 'the certificate is valid until', shown.expiresAt, options)
  printTime('--renew-for', 'the node may renew it until', now + options.renewFor, options)
  if (options.json) return printJson({ file, ...shown })
  print(`${file} written: ${shown.cluster}/${shown.node} at site ${shown.site}, key ${shown.key}`)
  print(`Next, on the host of the node: baton key install --config baton.toml --certificate ${shellWord(options.out)}`)
}

function certificateIn(file: string): object {
  let text: string
  try {
    text = readText(file).trim()
  } catch (error) {
    throw new BatonError('CONFIG_UNREADABLE', `the certificate ${file} cannot be read: ${reasonOf(error)}`, {
      cause: error,
    })
  }
  const read = peekCertificate(text)
  if (read.ok) return read.value
  throw new BatonError('BAD_REQUEST', `${file} is not a node certificate: ${read.why}`)
}
