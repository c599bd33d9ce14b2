/**
 * Finds the master that held each token, from the credentials in blocks. A credential has a grant, signed by an authority key of genesis or by a
 * majority of the arbiter nodes (MJ1), and a certificate that leads to an owner key of the cluster (ID1–ID3, ID8). Both are verified with Node's
 * crypto, not with the code of the nodes.
 */

import { createPublicKey, type KeyObject, verify } from 'node:crypto'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ClusterId, Credential, Epoch, Generation, Hash, Height, Round } from '@baton/shared/base/ids'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { membersOfGenesis } from '@baton/shared/formats/genesis/schema'
import type { Change } from '@baton/shared/formats/members/change'
import type {
  Grant,
  JoinToken,
  NodeCertificate,
  Renewal,
  RenewedCertificate,
} from '@baton/shared/formats/statements/types'
import type { SignedFor } from '@baton/shared/formats/votes/codec'
import { voteSignBytes } from '@baton/shared/formats/votes/codec'
import type { LoggedVote } from './evidence.ts'

/** Whether the holder of the token has signed the vote; null when no credential names the holder. */
export type VoteVerifier = (vote: LoggedVote) => boolean | null

/** Genesis with every newcomer, and with every owner key that was claimed for a member. */
export function withChanges(genesis: Genesis, changes: readonly Change['what'][]): Genesis {
  const admitted = changes.flatMap((what) => (what.kind === 'admit' ? [what.member] : []))
  const clusters = [...genesis.clusters, ...admitted].map((one) => {
    const claimed = changes.flatMap((what) =>
      what.kind === 'claim-owner' && what.cluster === one.cluster ? what.key : [],
    )
    return { ...one, ownerKeys: [...new Set([...one.ownerKeys, ...claimed])] }
  })
  return { ...genesis, clusters }
}

export function voteVerifier(genesis: Genesis, credentials: readonly Credential[]): VoteVerifier {
  const keys = new Map<string, KeyObject>()
  const seen = new Set<string>()
  for (const credential of credentials) {
    if (seen.has(credential.grant)) continue
    seen.add(credential.grant)
    const holder = verifiedHolder(genesis, credential)
    if (holder !== null) keys.set(holder.token, holder.key)
  }
  const members = membersOfGenesis(sha256, genesis)
  return (vote) => {
    const key = keys.get(tokenName(vote))
    if (key === undefined) return null
    return verify(null, signBytes(members, vote), key, Buffer.from(vote.signature, 'base64url'))
  }
}

function verifiedHolder(genesis: Genesis, credential: Credential): { token: string; key: KeyObject } | null {
  const grant = grantIn(genesis, credential.grant)
  if (grant === null) return null
  const owners = genesis.clusters.find(({ cluster }) => cluster === grant.cluster)?.ownerKeys ?? []
  const certificate = certificateUnder(genesis, owners, credential.certificate)
  if (certificate === null || certificate.node !== grant.node || certificate.cluster !== grant.cluster) return null
  return { token: tokenName(grant), key: ed25519(certificate.key) }
}

function grantIn(genesis: Genesis, text: string): Grant | null {
  const said = payloadOf<Grant>(text)
  const arbiter = genesis.clusters.find(({ cluster }) => cluster === said?.cluster)?.arbiter
  if (arbiter === undefined) return signedPayload<Grant>(text, genesis.authorityKeys)
  const end = text.lastIndexOf('.')
  const votes = votesIn(text.slice(end + 1))
  // An arbiter node with a replaced key is listed twice, but counts once.
  const names = new Set(arbiter.members.map(({ node }) => node))
  const signers = arbiter.members.filter(({ node, key }) =>
    votes.some(([name, vote]) => name === node && signedPayload(`${text.slice(0, end)}.${vote}`, [key]) !== null),
  )
  return 2 * new Set(signers.map(({ node }) => node)).size > names.size ? said : null
}

/** A grant of the authority has a signature in place of the list of votes. */
function votesIn(part: string): readonly (readonly [node: string, vote: string])[] {
  try {
    return JSON.parse(Buffer.from(part, 'base64url').toString('utf8'))
  } catch {
    return []
  }
}

/** Accepts a certificate signed by an owner or by the key of an owner's join token, also after a renewal by authority and node. */
function certificateUnder(genesis: Genesis, owners: readonly string[], jws: string): NodeCertificate | null {
  const renewed = signedPayload<Partial<RenewedCertificate>>(jws, genesis.authorityKeys)
  if (renewed !== null) {
    const asked = payloadOf<Partial<Renewal>>(renewed.renewal ?? '')
    const base = certificateUnder({ ...genesis, authorityKeys: [] }, owners, asked?.certificate ?? '')
    if (base === null || signedPayload<Renewal>(renewed.renewal ?? '', [base.key]) === null) return null
    return base
  }
  const owned = signedPayload<NodeCertificate>(jws, owners)
  const token = payloadOf<NodeCertificate>(jws)?.token
  if (owned !== null || token === undefined) return owned
  const delegate = signedPayload<JoinToken>(token, owners)
  const certificate = delegate === null ? null : signedPayload<NodeCertificate>(jws, [delegate.key])
  return certificate?.cluster === delegate?.cluster ? certificate : null
}

function payloadOf<Payload>(jws: string): Payload | null {
  const [, payload = ''] = jws.split('.')
  if (payload === '') return null
  return JSON.parse(Buffer.from(payload, 'base64url').toString('utf8')) as Payload
}

/** The payload of a compact JWS that one of the keys has signed, else null. */
function signedPayload<Payload>(jws: string, keys: readonly string[]): Payload | null {
  const [header, payload, signature] = jws.split('.')
  const signed = Buffer.from(`${header}.${payload}`)
  const bytes = Buffer.from(signature ?? '', 'base64url')
  if (!keys.some((key) => verify(null, signed, ed25519(key), bytes))) return null
  return JSON.parse(Buffer.from(payload ?? '', 'base64url').toString('utf8')) as Payload
}

function ed25519(x: string): KeyObject {
  return createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x }, format: 'jwk' })
}

function tokenName(holder: { readonly cluster: string; readonly generation: number; readonly epoch: number }): string {
  return `${holder.cluster} ${holder.generation}.${holder.epoch}`
}

function signBytes(network: SignedFor, vote: LoggedVote): Uint8Array {
  return voteSignBytes(network, {
    cluster: vote.cluster as ClusterId,
    generation: vote.generation as Generation,
    epoch: vote.epoch as Epoch,
    height: vote.height as Height,
    round: vote.round as Round,
    type: vote.type,
    block: vote.block as Hash | null,
  })
}
