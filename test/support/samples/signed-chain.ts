/** Real keys, credentials and certificates for the chain of a network of four clusters, without its nodes. */

import { signEd25519 } from '@baton/shared/base/crypto/ed25519'
import type { KeyPair } from '@baton/shared/base/crypto/keys'
import type { ClusterId, Epoch, Generation, Hash, NodeId, Round, UnixMs, Version } from '@baton/shared/base/ids'
import type { Block, CommitCertificate } from '@baton/shared/core/chain/types'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import type { Mastership } from '@baton/shared/formats/statements/types'
import { voteSignBytes } from '@baton/shared/formats/votes/codec'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { boundTo } from '@baton/shared/trust/binding'
import { verifyCredential } from '@baton/shared/trust/credential'
import { signStatement } from '@baton/shared/trust/statements'
import { AUTHORITY, fixedKeyPair, LAN, NETWORK } from './fixed-network.ts'
import { keyOf as keyNamed, ProvenChanges } from './proven-changes.ts'

export const CLUSTERS = ['c1', 'c2', 'c3', 'c4'] as ClusterId[]
/** Also for a newcomer `c5`. */
const placeOf = (cluster: ClusterId) => Number(cluster.slice(1)) - 1
export const ownerOf = (cluster: ClusterId) => fixedKeyPair(50 + placeOf(cluster))
export const keyOf = (cluster: ClusterId, epoch: number) => fixedKeyPair(60 + 10 * placeOf(cluster) + epoch)

export async function signedGenesis(rules?: 2 | 3 | 4): Promise<Genesis> {
  const clusters = CLUSTERS.map(async (cluster) => {
    return { cluster, ownerKeys: [(await ownerOf(cluster)).publicKey], founder: `${cluster}-1` as NodeId, policy: LAN }
  })
  return {
    format: 'baton-genesis/1',
    network: NETWORK,
    createdAt: '2026-01-01T00:00:00Z',
    authorityKeys: [AUTHORITY.publicKey],
    application: 'records-and-transfers',
    ...(rules === undefined ? {} : { rules }),
    heartbeatBlockMs: 10_000,
    clusters: await Promise.all(clusters),
  }
}

export async function masterOf(
  genesis: Trust,
  cluster: ClusterId,
  epoch: number,
  owner?: KeyPair,
): Promise<Mastership> {
  const holder = { network: NETWORK, cluster, node: `${cluster}-${epoch}` as NodeId }
  const token = { generation: 0 as Generation, epoch: epoch as Epoch }
  const more = { syncSet: [holder.node], recovering: false, coming: null, nonce: 'n', issuedAt: 0 as UnixMs }
  const grant = { ...holder, ...token, version: epoch as Version, ...more }
  const validity = { issuedAt: 0 as UnixMs, expiresAt: 4_102_444_800_000 as UnixMs }
  const certificate = { ...holder, key: (await keyOf(cluster, epoch)).publicKey, site: 'x' as never, ...validity }
  const verified = await verifyCredential(genesis, {
    grant: await signStatement('grant', grant, AUTHORITY.privateKey, boundTo(genesis)),
    certificate: await signStatement('certificate', certificate, (owner ?? (await ownerOf(cluster))).privateKey),
  })
  if (!verified.ok) throw new Error(verified.why)
  return verified.value
}

/** @param signs the key with which a voter signs. Default: that of its master @param genesis the hash that the votes are bound to */
export async function certificateOf(
  block: Block,
  voters: readonly Mastership[],
  signs: (voter: Mastership) => KeyPair | Promise<KeyPair> = ({ cluster, epoch }) => keyOf(cluster, epoch),
  genesis: Hash | null = null,
): Promise<CommitCertificate> {
  const { height } = block.header
  const votes = voters.map(async (voter) => {
    const { cluster, generation, epoch } = voter
    const vote = {
      cluster,
      generation,
      epoch,
      height,
      round: 0 as Round,
      type: 'precommit',
      block: block.hash,
    } as const
    const { privateKey } = await signs(voter)
    return {
      cluster,
      generation,
      epoch,
      signature: await signEd25519(privateKey, voteSignBytes({ network: NETWORK, boundTo: genesis }, vote)),
    }
  })
  return { height, round: 0 as Round, block: block.hash, votes: await Promise.all(votes), credentials: [] }
}

/** Makes proofs of changes and continuations with the keys of `signedGenesis`. */
export function provenChangesOf(genesis: Genesis): ProvenChanges {
  return new ProvenChanges(genesis, async (name) => {
    if (name === 'authority') return AUTHORITY
    return name.startsWith('owner ') ? ownerOf(name.slice('owner '.length) as ClusterId) : keyNamed(name)
  })
}
