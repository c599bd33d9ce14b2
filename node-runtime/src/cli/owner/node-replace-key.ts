/** `baton node replace-key` (MJ1): the owner gives an arbiter node a new key. */

import { BatonError } from '@baton/shared/base/errors'
import { publicKey } from '@baton/shared/base/id-schemas'
import type { ClusterId, NodeId, PublicKey, UnixMs } from '@baton/shared/base/ids'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { clusterOf } from '@baton/shared/formats/genesis/schema'
import type { ArbiterKey } from '@baton/shared/formats/statements/types'
import { arbiterKeyProblem, keysOfArbiterNode } from '@baton/shared/trust/arbiter-keys'
import { knownKeys, type Trust } from '@baton/shared/trust/authority-keys'
import { print } from '../../platform/program/command-io.ts'
import { IdentityClient } from '../../setup/identity/identity-client.ts'
import { askNotices, ownersOf } from '../../setup/identity/known-notices.ts'
import { loadGenesis } from '../genesis-option.ts'
import { genesisOption } from '../next-step.ts'
import type { Options } from './commands.ts'
import { mayEnd } from './notices/final.ts'
import { checkNoticeOptions, nodesAt, sayAsOwner } from './notices/owner-notice.ts'
import { whatEnds } from './notices/what-ends.ts'

/** @throws BatonError BAD_REQUEST, IDENTITY_INVALID, UNREACHABLE, CONFIG_INVALID when --out exists */
export async function nodeReplaceKey(name: string, options: Options['node']['replaceKey']): Promise<void> {
  checkNoticeOptions(options)
  const { key, authorityUrl, ownerChanges, out, json } = options
  const cluster = options.cluster as ClusterId
  const node = name as NodeId
  const genesis = loadGenesis(options.genesis)
  const trust = await trustOf(genesis, authorityUrl, ownerChanges)
  checkIsArbiter(trust, cluster, node)
  checkFree(trust, key)
  const keys = keysOfArbiterNode(trust, cluster, node)
  const payload: ArbiterKey = {
    network: genesis.network,
    cluster,
    node,
    sequence: keys.length,
    from: keys.at(-1)!,
    to: key as PublicKey,
    reason: options.reason,
    issuedAt: Date.now() as UnixMs,
  }
  const problem = arbiterKeyProblem(trust, payload)
  if (problem !== null) {
    const remedy =
      payload.from === key
        ? 'this is its present key. If you have just replaced it, go on with baton node certify. Otherwise make a new one: baton key rotate'
        : `give a new key, from baton key rotate on the host of ${node}`
    throw new BatonError('BAD_REQUEST', problem, { remedy })
  }
  const notice = { kind: 'memberKey', payload } as const
  const may = await mayEnd(options, async () => {
    const listed = await nodesAt(options, genesis, cluster)
    return { cluster, ends: whatEnds(notice, listed) }
  })
  if (!may) return
  await sayAsOwner(genesis, notice, `key ${payload.sequence + 1} of ${node}`, options)
  if (json) return
  print(
    `Next: baton node certify --cluster ${cluster} --node ${node} --key ${key} ${genesisOption(options)} --owner-changes FILE --out next.jws …`,
  )
  const lines = [ownerChanges, out].filter((file) => file !== undefined).join(' and ')
  print(`FILE is ${out === undefined ? 'the output of `baton owner changes`' : `a file with the lines of ${lines}`}`)
}

/** Asks the control plane if the notice is sent there: it may know changes that the file lacks. */
async function trustOf(genesis: Genesis, authorityUrl: string | undefined, ownerChanges: string | undefined) {
  if (authorityUrl === undefined) return ownersOf(genesis, ownerChanges)
  return (await askNotices(new IdentityClient(authorityUrl, genesis.network), genesis)).trust
}

function checkIsArbiter(trust: Trust, cluster: ClusterId, node: NodeId): void {
  const owned = clusterOf(trust, cluster)
  if (owned === null) throw new BatonError('BAD_REQUEST', `genesis has no cluster ${cluster}`)
  if (owned.arbiter === undefined) {
    throw new BatonError(
      'BAD_REQUEST',
      `the control plane keeps the registry of ${cluster}, so it has no arbiter nodes`,
      {
        remedy: 'a certificate for the new key is enough: baton node certify',
      },
    )
  }
  if (keysOfArbiterNode(trust, cluster, node).length > 0) return
  const names = owned.arbiter.members.map((each) => each.node).join(', ')
  throw new BatonError('BAD_REQUEST', `${node} is not an arbiter node of ${cluster}: ${names}`, {
    remedy:
      'the names of arbiter nodes are fixed when the network is created: a new host takes the name of the lost one (MJ1)',
  })
}

/** An arbiter node must not share its key with an owner or the authority: their signatures count separately. */
function checkFree(trust: Trust, key: string): void {
  if (!publicKey.safeParse(key).success)
    throw new BatonError(
      'BAD_REQUEST',
      `--key ${key} is not a public key: use the key that \`baton key rotate\` prints`,
    )
  const others = [...knownKeys(trust), ...trust.clusters.flatMap(({ ownerKeys }) => ownerKeys)] as readonly string[]
  if (others.includes(key))
    throw new BatonError('BAD_REQUEST', `--key ${key} is, or has been, a key of an owner or of the authority`)
}
