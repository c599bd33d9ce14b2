/** Changes the members of a local network, whose owner keys are all on this machine. */

import { signEd25519 } from '@baton/shared/base/crypto/ed25519'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId } from '@baton/shared/base/ids'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import type { Change, Motion } from '@baton/shared/formats/members/change'
import { changeSignBytes } from '@baton/shared/formats/members/change-codec'
import { memberIn, type Standing } from '@baton/shared/formats/members/member-list'
import { isAsked, neededFor } from '@baton/shared/formats/members/signers'
import type { BatonClient } from '../../client/baton-client.ts'
import { sendMemberAction } from '../../client/member-action.ts'
import { addressesOfPorts } from '../../operator/network/addresses.ts'
import { createNewcomer, type NetworkFiles, type NewcomerFiles } from '../../operator/network/init.ts'
import { planLayout } from '../../operator/network/layouts.ts'
import { withMajorities } from '../../operator/network/plan.ts'
import { openKeyFile } from '../../setup/identity/owner-signer.ts'
import { freePorts } from './free-ports.ts'
import { waitFor } from './wait.ts'

const STANDING_MS_MAX = 90_000

export interface NewcomerOptions extends Omit<Parameters<typeof createNewcomer>[2], 'addressOf'> {
  readonly cluster: string
  readonly nodes: number
  /** MJ1. Default: no. */
  readonly isOwnArbiter?: boolean
}

/** Writes its files, with free ports at the sites of the network. Nobody has admitted it yet. */
export async function prepareNewcomer(files: NetworkFiles, options: NewcomerOptions): Promise<NewcomerFiles> {
  const { cluster, nodes, isOwnArbiter = false } = options
  const sites = [...new Set(files.nodes.map(({ site }) => site))]
  const planned = planLayout({ layout: 'custom', clusters: [cluster], sites, nodesPerCluster: nodes })
  const [plan] = withMajorities(planned, isOwnArbiter ? [cluster] : [])
  return createNewcomer(files, plan!, { ...options, addressOf: addressesOfPorts(await freePorts(2 * nodes)) })
}

/** With the owner of the newcomer, so that `decideChange` can sign for it. */
export function withOwnerOf(files: NetworkFiles, { member, ownerKeyFile }: NewcomerFiles): NetworkFiles {
  return { ...files, owners: [...files.owners, { cluster: member.cluster, keyFile: ownerKeyFile }] }
}

/** All owners that are asked sign the next change. Resolves with the height of its block. @throws BatonError TRANSACTION_REJECTED */
export async function decideChange(
  { genesis, owners }: NetworkFiles,
  client: BatonClient,
  what: Motion,
): Promise<number> {
  const { set } = await client.members()
  const change: Change<Motion> = {
    genesis: genesisHash(sha256, genesis),
    number: set.number + 1,
    previous: set.hash,
    what,
  }
  const asked = owners.filter(({ cluster }) => isAsked(neededFor(set, what), cluster))
  const pairs = await Promise.all(asked.map(({ keyFile }) => openKeyFile(keyFile)))
  const signatures = await Promise.all(
    pairs.map(async ({ publicKey: key, privateKey }) => ({
      key,
      signature: await signEd25519(privateKey, changeSignBytes(sha256, change)),
    })),
  )
  const { receipt } = await sendMemberAction(client, pairs[0]!, { kind: 'sign-change', change, signatures })
  if (!receipt.ok) throw new BatonError('TRANSACTION_REJECTED', `${receipt.code}: ${receipt.why}`)
  return receipt.height
}

/** Resolves with the first height of that standing, when the block before it is decided. */
export function untilStanding(client: BatonClient, cluster: ClusterId, standing: Standing): Promise<number> {
  return waitFor(`${cluster} to be ${standing === 'observer' ? 'an' : 'a'} ${standing}`, STANDING_MS_MAX, async () => {
    const { set, height } = await client.members()
    const member = memberIn(set, cluster)
    return member?.standing === standing && height + 1 >= member.since && member.since
  })
}
