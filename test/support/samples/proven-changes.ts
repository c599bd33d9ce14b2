/** Changes of the members with real proofs, without a chain: the voters' masters sign a header that announces each change. */

import { encodeCanonical } from '@baton/shared/base/codec/cbor'
import { signEd25519 } from '@baton/shared/base/crypto/ed25519'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { type KeyPair, keyPairFromSeed } from '@baton/shared/base/crypto/keys'
import type { ClusterId, Height, Jws, NodeId, Round } from '@baton/shared/base/ids'
import type { Result } from '@baton/shared/base/result'
import { applyMasterships, emptyTokens } from '@baton/shared/core/chain/blocks/tokens'
import { credentialsHash } from '@baton/shared/core/chain/codec/block'
import { encodeHeader } from '@baton/shared/core/chain/codec/block-header'
import { encodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import { encodeChangeProof } from '@baton/shared/core/chain/proofs/change-proof'
import { writeDecidedHeader } from '@baton/shared/core/chain/proofs/decided-header'
import type { Genesis, GenesisCluster } from '@baton/shared/formats/genesis/genesis'
import { membersOfGenesis } from '@baton/shared/formats/genesis/schema'
import type { Change } from '@baton/shared/formats/members/change'
import { listUpTo, type MemberList, newestSet, nextChange } from '@baton/shared/formats/members/member-list'
import { withChange } from '@baton/shared/formats/members/next-set'
import type { Grant, Mastership, NodeCertificate } from '@baton/shared/formats/statements/types'
import { voteSignBytes } from '@baton/shared/formats/votes/codec'
import { changeNotice } from '@baton/shared/trust/change-notice'
import { continuationNotice } from '@baton/shared/trust/continuation-notice'
import { signStatement } from '@baton/shared/trust/statements'

/** `authority`, `owner c1`, `node c1-a`: the same name always gives the same key. */
export async function keyOf(name: string): Promise<KeyPair> {
  const digest = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(`test key of ${name}`))
  return keyPairFromSeed(new Uint8Array(digest))
}

export async function clusterNamed(name: string, policy: GenesisCluster['policy']): Promise<GenesisCluster> {
  const ownerKeys = [(await keyOf(`owner ${name}`)).publicKey]
  return { cluster: name as ClusterId, ownerKeys, founder: `${name}-a` as NodeId, policy }
}

export interface Deciding {
  /** Default: all voters that have no arbiter nodes. */
  readonly by?: readonly ClusterId[]
  /** The date of the block. */
  readonly time?: number
  /** The names of the keys that sign in place of others, such as `{ 'owner c1': 'next owner c1' }`. */
  readonly keys?: Readonly<Record<string, string>>
}

export class ProvenChanges {
  members: MemberList
  /** Of all changes so far. */
  readonly lines: Jws[] = []
  /** Of all masters. */
  #epoch = 1
  #isRecovering = false
  readonly #keyOf: typeof keyOf

  constructor(genesis: Genesis, keys = keyOf) {
    this.#keyOf = keys
    this.members = membersOfGenesis(sha256, genesis)
  }

  /** Executes the change, and returns its proof. */
  async next(what: Change['what'], deciding?: Deciding): Promise<Jws> {
    const { line, after } = await this.draft(what, deciding)
    this.members = after
    this.lines.push(line)
    return line
  }

  /** The three changes that make a newcomer a voter. */
  async join(member: GenesisCluster): Promise<readonly Jws[]> {
    const { cluster } = member
    return [
      await this.next({ kind: 'admit', member }),
      await this.next({ kind: 'promote', cluster, nodeKeys: [(await keyOf(`node ${cluster}-a`)).publicKey] }),
      await this.next({ kind: 'activate', cluster }),
    ]
  }

  /** All members recover, and continue the chain from this block. Returns the proof of that. @param named the members whose tokens the block names first */
  async continueFrom(
    height: number,
    deciding: Deciding & { readonly named?: readonly ClusterId[]; readonly epoch?: number } = {},
  ): Promise<Jws> {
    this.members = listUpTo(this.members, height)
    this.lines.length = this.members.changes.length
    this.#epoch = deciding.epoch ?? this.#epoch + 1
    this.#isRecovering = true
    const { header, named } = await this.#decided(this.members, (height + 1) as Height, deciding)
    const pairs = named.map(({ grant, certificate }) => [grant, certificate])
    return continuationNotice(encodeCanonical([writeDecidedHeader(header), pairs]))
  }

  /** A proof for the next change, which is not executed. */
  async draft(what: Change['what'], deciding: Deciding = {}) {
    const { from, voters } = newestSet(this.members)
    const { time = 1_000 } = deciding
    const executed = { change: nextChange(this.members, what), height: (from + 9) as Height, time, signers: voters }
    const after = sure(withChange(sha256, this.members, executed))
    const { header: announcement } = await this.#decided(after, (executed.height + 1) as Height, deciding)
    return { line: changeNotice(encodeChangeProof({ executed, announcement })), after }
  }

  async #decided(after: MemberList, height: Height, how: Deciding & { readonly named?: readonly ClusterId[] }) {
    const { by, time = 1_000, keys = {} } = how
    const { network, genesis } = this.members
    const { voters, everyone } = newestSet(this.members)
    const named = (name: string) => this.#keyOf(keys[name] ?? name)
    const deciding = by ?? voters.filter((voter) => !everyone.find(({ cluster }) => cluster === voter)?.arbiter)
    const masters = await Promise.all(deciding.map((cluster) => this.#founder(cluster, named)))
    const seated = masters.filter(({ cluster }) => voters.includes(cluster))
    const tokens = sure(applyMasterships(sha256, emptyTokens(sha256, after, height), seated)).hash
    const first = seated
      .filter(({ cluster }) => how.named?.includes(cluster) ?? true)
      .map(({ credential }) => credential)
    const hashes = {
      previous: genesis,
      transactionsRoot: genesis,
      credentials: credentialsHash(sha256, first),
      result: genesis,
    }
    const header = encodeHeader({ network, height, time, proposer: voters[0]!, tokens, lastCommit: genesis, ...hashes })
    const decided = { height, round: 0 as Round, block: sha256(header) }
    const votes = masters.map(async ({ cluster, generation, epoch, node }) => {
      const vote = voteSignBytes(this.members, { cluster, generation, epoch, ...decided, type: 'precommit' })
      return {
        cluster,
        generation,
        epoch,
        signature: await signEd25519((await named(`node ${node}`)).privateKey, vote),
      }
    })
    const certificate = encodeCertificate({ ...decided, votes: await Promise.all(votes), credentials: [] })
    return { header: { header, certificate, credentials: seated.map(({ credential }) => credential) }, named: first }
  }

  async #founder(cluster: ClusterId, named: (name: string) => Promise<KeyPair>): Promise<Mastership> {
    const node = `${cluster}-a` as NodeId
    const holder = { network: this.members.network, cluster, node, issuedAt: 0 }
    const { publicKey: key } = await named(`node ${node}`)
    const granted = {
      generation: 0,
      epoch: this.#epoch,
      version: 1,
      syncSet: [node],
      recovering: this.#isRecovering,
      coming: null,
      nonce: 'n',
    }
    const grant = { ...holder, ...granted } as unknown as Grant
    const certificate = { ...holder, key, site: 'x', expiresAt: 4_102_444_800_000 } as NodeCertificate
    const credential = {
      grant: await signStatement('grant', grant, (await named('authority')).privateKey, this.members.boundTo),
      certificate: await signStatement('certificate', certificate, (await named(`owner ${cluster}`)).privateKey),
    }
    return {
      cluster,
      generation: grant.generation,
      epoch: grant.epoch,
      node,
      key,
      recovering: grant.recovering,
      credential,
    }
  }
}

function sure<Value>(result: Result<Value>): Value {
  if (!result.ok) throw new Error(result.why)
  return result.value
}
