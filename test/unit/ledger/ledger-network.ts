/** A network of four clusters as the ledger sees it. The ledger gets only verified facts, so signatures and credentials are arbitrary bytes. */

import { toBase64Url } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type {
  ClusterId,
  Epoch,
  Generation,
  Hash,
  Height,
  Jws,
  NetworkId,
  NodeId,
  PublicKey,
  Round,
} from '@baton/shared/base/ids'
import type { Application } from '@baton/shared/core/chain/application'
import { lookupIn } from '@baton/shared/core/chain/blocks/check-certificate'
import type { VerifiedBlock } from '@baton/shared/core/chain/blocks/validate-block'
import { type ChainState, genesisChain } from '@baton/shared/core/chain/chain'
import { encodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import { decodeSigned } from '@baton/shared/core/chain/codec/transaction'
import { type ExecutedBlock, executeBlock } from '@baton/shared/core/chain/execution/execute-block'
import type { RulesVersion } from '@baton/shared/core/chain/execution/rules-votes'
import { loadChain } from '@baton/shared/core/chain/state/stored-chain'
import type { BundleAction } from '@baton/shared/core/chain/transactions/actions'
import type { Action, CommitCertificate, SignedTransaction } from '@baton/shared/core/chain/types'
import { RecordsAndTransfers } from '@baton/shared/core/ledger/built-in/records-and-transfers'
import { type GenesisCluster, POLICY_DEFAULTS } from '@baton/shared/formats/genesis/genesis'
import { foundingMembers } from '@baton/shared/formats/members/member-list'
import type { Mastership } from '@baton/shared/formats/statements/types'
import { MemoryDisk, MemoryStore } from '../../support/memory-store.ts'
import { buildProposal } from '../../support/unpaused.ts'
import { encodeSigned } from '../../support/whole-forms.ts'

export const NETWORK = 'receivables' as NetworkId
export const CLUSTERS = ['c1', 'c2', 'c3', 'c4'] as ClusterId[]
const GENESIS_HASH = 'ab'.repeat(32) as Hash
export const BUCKETS = 16

export function publicKey(number: number): PublicKey {
  return toBase64Url(new Uint8Array(32).fill(number)) as PublicKey
}
export const OWNER = publicKey(1)
export const ALICE = publicKey(2)
export const BOB = publicKey(3)
export const CAROL = publicKey(4)

export function clusterNamed(name: string, owner: PublicKey): GenesisCluster {
  return {
    cluster: name as ClusterId,
    ownerKeys: [owner],
    founder: `${name}-a` as NodeId,
    policy: {
      heartbeatMs: 50,
      suspectAfterMs: 500,
      masterTtlMs: 1_000,
      ...POLICY_DEFAULTS,
      startupGraceMs: 2_000,
      durability: 'preferred',
      syncReplicas: 1,
    },
  }
}

export const APPLICATION = new RecordsAndTransfers({ clusters: CLUSTERS.map((name) => clusterNamed(name, OWNER)) })
/** The owners as the chain knows them. */
export const OWNERS = CLUSTERS.map((_, at) => publicKey(31 + at))
export const FOUNDING = {
  network: NETWORK,
  authorityKeys: [publicKey(30)],
  heartbeatBlockMs: 10_000,
  clusters: CLUSTERS.map((name, at) => clusterNamed(name, OWNERS[at]!)),
}
export const ORIGIN = { members: foundingMembers(FOUNDING, GENESIS_HASH), application: APPLICATION, buckets: BUCKETS }

let nonces = 0
/** A signed transaction. Its signature is arbitrary, because the ledger does not verify it. */
export function signed(
  sender: PublicKey,
  action: Action,
  nonce = `n${nonces++}`,
  network = NETWORK,
): SignedTransaction {
  const decoded = decodeSigned(sha256, encodeSigned({ network, sender, nonce, action }, new Uint8Array(64).fill(7)))
  if (!decoded.ok) throw new Error(decoded.why)
  return decoded.value
}

/** A signed transaction of format 2. */
export function bundle(
  sender: PublicKey,
  actions: readonly BundleAction[],
  { until = 1_000, genesis = GENESIS_HASH }: { readonly until?: number; readonly genesis?: Hash } = {},
): SignedTransaction {
  const head = { network: NETWORK, genesis, sender, nonce: `n${nonces++}`, until: until as Height }
  const decoded = decodeSigned(sha256, encodeSigned({ ...head, actions }, new Uint8Array(64).fill(7)))
  if (!decoded.ok) throw new Error(decoded.why)
  return decoded.value
}

export function mastership(cluster: string, epoch = 1, recovering = false): Mastership {
  return {
    cluster: cluster as ClusterId,
    generation: 0 as Generation,
    epoch: epoch as Epoch,
    node: `${cluster}-${epoch}` as NodeId,
    key: publicKey(100 + epoch),
    recovering,
    credential: { grant: `g.${cluster}.${epoch}` as Jws, certificate: `c.${cluster}.${epoch}` as Jws },
  }
}
export const FIRST_MASTERS = CLUSTERS.map((cluster) => mastership(cluster))

export function certificateFor(
  block: { readonly hash: Hash; readonly header: { readonly height: Height } },
  masters: readonly Mastership[] = FIRST_MASTERS.slice(0, 3),
): CommitCertificate {
  return {
    height: block.header.height,
    round: 0 as Round,
    block: block.hash,
    votes: masters.map(({ cluster, generation, epoch }) => {
      return { cluster, generation, epoch, signature: new Uint8Array(64).fill(9) }
    }),
    credentials: [],
  }
}

/** One node's chain with a store in memory. */
export class Ledger {
  readonly disk = new MemoryDisk()
  readonly store = new MemoryStore(this.disk)
  chain: ChainState
  masters: readonly Mastership[] = FIRST_MASTERS
  lastCommit: CommitCertificate | null = null
  readonly application: Application

  readonly #rules: RulesVersion

  constructor(application: Application = APPLICATION, buckets = BUCKETS, rules: RulesVersion = 1) {
    this.application = application
    this.#rules = rules
    this.chain = genesisChain(sha256, { ...ORIGIN, application, buckets, rules })
  }

  get context() {
    return { hash: sha256, reader: this.store, application: this.application }
  }

  propose(transactions: readonly SignedTransaction[], time = 1_000): VerifiedBlock {
    const input = { proposer: CLUSTERS[0]!, time, transactions, masterships: this.masters, lastCommit: this.lastCommit }
    const proposal = buildProposal(this.chain, input, this.context)
    return { ...proposal, certificateVerified: true, mastershipOf: lookupIn(this.masters) }
  }

  execute(verified: Pick<VerifiedBlock, 'block' | 'transactions' | 'masterships'>): ExecutedBlock {
    const certificate = certificateFor(verified.block)
    const executed = executeBlock(
      this.chain,
      { ...verified, certificate: encodeCertificate(certificate) },
      this.context,
    )
    this.store.apply(executed.writes)
    this.store.commit()
    this.chain = executed.chain
    this.lastCommit = certificate
    return executed
  }

  /** Proposes a block and executes it. */
  run(...transactions: SignedTransaction[]): ExecutedBlock {
    return this.execute(this.propose(transactions))
  }

  /** The chain as another process loads it from the disk. */
  reloaded(): ChainState {
    const origin = { ...ORIGIN, application: this.application, buckets: this.chain.tree.buckets, rules: this.#rules }
    return loadChain(sha256, origin, new MemoryStore(this.disk))
  }

  /** A block with repeated transactions, which no honest proposer builds, but which was decided. */
  blockOf(transactions: readonly SignedTransaction[]): VerifiedBlock {
    const reader = { transaction: () => null }
    const input = {
      proposer: CLUSTERS[0]!,
      time: 1_000,
      transactions,
      masterships: this.masters,
      lastCommit: this.lastCommit,
    }
    const proposal = buildProposal(this.chain, input, { hash: sha256, reader })
    return { ...proposal, certificateVerified: true, mastershipOf: lookupIn(this.masters) }
  }
}

export function put(key: string, value: string, ifVersion?: number): Action {
  return ifVersion === undefined ? { kind: 'put', key, value } : { kind: 'put', key, value, ifVersion }
}
export function mint(to: PublicKey, amount: number): Action {
  return { kind: 'mint', to, amount }
}
export function transfer(to: PublicKey, amount: number, sequence: number): Action {
  return { kind: 'transfer', to, amount, sequence }
}
export function replaceMinter(to: PublicKey): Action {
  return { kind: 'replace-minter', to }
}
