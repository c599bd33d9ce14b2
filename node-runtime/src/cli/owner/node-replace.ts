/** `baton node replace` (ID8): ends the key of a lost host, and writes the file with which a new host joins under the same name. */

import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { toBase64Url } from '@baton/shared/base/crypto/bytes'
import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId, NodeId, UnixMs } from '@baton/shared/base/ids'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { clusterOf } from '@baton/shared/formats/genesis/schema'
import { commandContext } from '../../client/command-context.ts'
import { makeJoinToken } from '../../operator/network/join-token.ts'
import { whyNotWritable } from '../../platform/files/writable.ts'
import { writeNewFile } from '../../platform/files/write-files.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import { IdentityClient } from '../../setup/identity/identity-client.ts'
import { ownersOf } from '../../setup/identity/known-notices.ts'
import { ownerSigner, signAsOwner } from '../../setup/identity/owner-signer.ts'
import { loadGenesis } from '../genesis-option.ts'
import type { Options } from './commands.ts'
import { requireOtherCopies } from './notices/last-copy.ts'
import { checkReason } from './notices/owner-notice.ts'
import { registryReader } from './own-cluster.ts'
import { replaceArbiterNode } from './replace-arbiter-node.ts'
import { mayReplace, type Replaced, stillRuns } from './replacing.ts'

type ReplaceOptions = Options['node']['replace']

const DAY_MS = 86_400_000
const RENEW_MS = 5 * 365 * DAY_MS

/** It can be repeated, also if the new host has failed too. @throws BatonError */
export async function nodeReplace(name: string, options: ReplaceOptions): Promise<void> {
  const [node, cluster, { out }] = [name as NodeId, options.cluster as ClusterId, options]
  checkReason(options.reason)
  if (existsSync(out))
    throw new BatonError('CONFIG_INVALID', `${out} exists already`, { remedy: 'name a new file with --out' })
  const why = whyNotWritable(dirname(resolve(out)))
  if (why !== null) throw new BatonError('STORAGE_FAILED', `${out} cannot be written, so nothing was changed: ${why}`)
  const genesis = loadGenesis(options.genesis)
  const hasArbiterNodes = clusterOf(await ownersOf(genesis, options.ownerChanges), cluster)?.arbiter !== undefined
  const replaced = await (hasArbiterNodes
    ? replaceArbiterNode(node, options)
    : replaceListed(genesis, cluster, node, options))
  if (replaced === null) return
  if (options.json === true) return printJson({ node, cluster, file: resolve(out), ...replaced })
  const host = replaced.host ?? options.host ?? 'NAME'
  print(`The old host of ${node} is refused from now on. Move ${out} to the new host, keep it secret, and run there:`)
  print(`  baton join --token-file ${shellWord(out)} --data /var/lib/baton/${node} --host ${shellWord(host)}`)
  for (const step of replaced.afterwards) print(step)
}

async function replaceListed(
  genesis: Genesis,
  cluster: ClusterId,
  node: NodeId,
  options: ReplaceOptions,
): Promise<Replaced | null> {
  if ((options.config ?? options.daemon ?? options.url) !== undefined)
    throw new BatonError('BAD_REQUEST', `--config, --daemon and --url are for arbiter nodes, and ${cluster} has none`)
  const authorityUrl = options.authorityUrl ?? (process.env.BATON_AUTHORITY_URL || commandContext().authorityUrl)
  if (authorityUrl === undefined)
    throw new BatonError('BAD_REQUEST', 'give the address of the control plane with --authority-url')
  const named = async () => {
    const { nodes, neverStarted } = await registryReader(authorityUrl, genesis, options).allNodes(cluster)
    return { nodes, hosts: [...nodes, ...neverStarted].filter((one) => one.node === node) }
  }
  const { nodes, hosts } = await named()
  const listed = nodes.find((one) => one.node === node)
  const site = options.site ?? listed?.site
  if (hosts.length === 0)
    throw new BatonError('UNKNOWN_NODE', `cluster ${cluster} has no node ${node}`, { remedy: 'see baton node list' })
  if (listed?.session === 'open' && !listed.revoked && options.force !== true) throw stillRuns(node)
  await requireOtherCopies(genesis, nodes, (one) => one === listed, options)
  if (!(await mayReplace(cluster, node, options))) return null

  const [sign, at] = [await ownerSigner(options), Date.now() as UnixMs]
  const about = { network: genesis.network, cluster, reason: options.reason, at }
  const revoke = async ({ key, revoked }: (typeof hosts)[number]) => {
    if (revoked) return
    const revocation = { ...about, id: toBase64Url(randomBytes(12)), subject: { kind: 'node', node, key } } as const
    const statement = await signAsOwner(genesis, 'revocation', revocation, sign, options.ownerChanges)
    await new IdentityClient(authorityUrl, genesis.network).notice(statement)
  }
  for (const host of hosts) await revoke(host)
  // The key with which the host had joined shows only now, if it has rotated that key since.
  for (const host of (await named()).hosts) if (!hosts.some(({ key }) => key === host.key)) await revoke(host)
  const terms = {
    cluster,
    authorityUrl,
    site,
    node,
    uses: 1,
    issuedAt: at,
    expiresAt: at + DAY_MS,
    renewUntil: at + RENEW_MS,
  }
  writeNewFile(options.out, `${(await makeJoinToken(genesis, terms, sign, options.ownerChanges)).text}\n`, true)
  return { site: site ?? null, afterwards: ['The file is valid for one day, and for one host.'] }
}
