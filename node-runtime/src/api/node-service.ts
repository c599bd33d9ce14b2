/**
 * Port of the local HTTP API to the node, implemented by the daemon. A method that cannot answer throws a `BatonError`, whose code
 * decides the HTTP status.
 */

import type { BatonError, ErrorCode } from '@baton/shared/base/errors'
import type {
  ClusterId,
  Credential,
  Epoch,
  Generation,
  Hash,
  Height,
  Jws,
  NetworkId,
  NodeId,
  PublicKey,
  SiteId,
  UnixMs,
} from '@baton/shared/base/ids'
import type { LongWork } from '@baton/shared/base/long-work'
import type { ClusterVote } from '@baton/shared/core/chain/blocks/cluster-votes'
import type { ResultParts } from '@baton/shared/core/chain/chain'
import type { AgreedModule } from '@baton/shared/core/chain/execution/module-votes'
import type { DecidedHeader } from '@baton/shared/core/chain/proofs/decided-header'
import type { QueryAnswer } from '@baton/shared/core/chain/proofs/queries'
import type { ProvenTransaction } from '@baton/shared/core/chain/proofs/transaction-proof'
import type { Heights, Reach } from '@baton/shared/core/chain/retention/copies'
import type { Copy } from '@baton/shared/core/chain/retention/inventory'
import type { AnyTransaction, Block, Receipt } from '@baton/shared/core/chain/types'
import type { EngineReport } from '@baton/shared/formats/engine-report'
import type { ClusterPolicy, Genesis } from '@baton/shared/formats/genesis/genesis'
import type { HealthReason } from '@baton/shared/formats/health'
import type { Change, ExecutedChange, Motion } from '@baton/shared/formats/members/change'
import type { MemberSet } from '@baton/shared/formats/members/member-list'
import type { Needed } from '@baton/shared/formats/members/signers'
import type { Failure, NodeErrors } from '@baton/shared/formats/node-errors'
import type { VoteRun } from '@baton/shared/formats/peer-messages'
import type { QuarantineView } from '@baton/shared/formats/registry-view'
import type { Overview, RoundTrips } from '@baton/shared/insight/overview'
import type { Voting } from '@baton/shared/insight/voting'
import type { MissingLink } from '@baton/shared/wire/peer-links'
import type { Split } from '@baton/shared/wire/split'
import type { Availability, AvailabilityTotals, Period, SeenVote } from './availability.ts'
import type { OperatorService } from './operator-service.ts'
import type { Stale } from './stale.ts'

/** The master of this node's cluster as this node knows it. */
export interface MasterAddress {
  readonly node: NodeId
  /** `host:port` of its HTTP API; null when unknown. */
  readonly apiAddress: string | null
}

/** A transaction in a final block (GU2). `id` is the one of the receipt. */
export interface Submitted {
  readonly id: Hash
  readonly height: Height
  readonly index: number
  readonly receipt: Receipt
}

/** A stored block. `certificate` is the commit certificate, encoded by `core/chain/codec/certificate.ts`. */
export interface DecidedBlock {
  readonly block: Block
  readonly certificate: Uint8Array
  /** Result hash after the execution of the block. */
  readonly result: Hash
  /** In the order of the block. */
  readonly executed: readonly ExecutedTransaction[]
  readonly votes: readonly ClusterVote[]
  /** What `result` was hashed from. */
  readonly parts: ResultParts
  /** Proves the block, and with the next block also the result, to anyone who has genesis. Null when the stored history of tokens begins after this block. */
  readonly evidence: ProvenTransaction['evidence']
}

/** A block without its transactions, but with their number. */
export interface BlockSummary extends Pick<Block['header'], 'height' | 'time' | 'proposer'> {
  readonly hash: Hash
  readonly transactions: number
  readonly votes: readonly SeenVote[]
}

export interface ExecutedTransaction {
  readonly id: Hash
  readonly transaction: AnyTransaction
  readonly receipt: Receipt
  /** The encoded receipt, as it was hashed. */
  readonly receiptBytes: Uint8Array
}

/**
 * - `sender`: signed by this key;
 * - `account`: moves something from this key or to it, or names it;
 * - `key`: writes, gives away or countersigns a record whose key begins with this text. Compared are the bytes of UTF-8, as they were signed: `é` in one
 *   character differs from `e` with an accent, and no character is a wildcard;
 * - `writers`: has given other writers to the record with exactly this key;
 * - `event`: has emitted an event whose topic begins with this text.
 */
export type Search =
  | { readonly sender: PublicKey }
  | { readonly account: PublicKey }
  | { readonly key: string }
  | { readonly writers: string }
  | { readonly event: string }

/** The place of a transaction in the chain. */
export interface Place {
  readonly height: Height
  readonly index: number
}

export interface FoundTransaction extends Place, Omit<ExecutedTransaction, 'receiptBytes'> {
  /** Date of the block. */
  readonly time: number
}

export interface FoundPlaces {
  /** Newest first. */
  readonly places: readonly Place[]
  /** Further ones, if there are any, are before this place; null at the end. A page may have fewer than asked for, or none, before the end. */
  readonly next: Place | null
  /** Transactions from this height on can be found, up to `indexed`. */
  readonly first: Height
  readonly indexed: Height
}

export interface FoundTransactions extends Omit<FoundPlaces, 'places'> {
  /** Newest first. */
  readonly transactions: readonly FoundTransaction[]
}

export type { ProvenTransaction, QueryAnswer }

export type NodeRole = 'master' | 'standby' | 'ordinary' | 'starting' | 'stopped'

/** A member that does not vote. `why` continues its name: `has no master yet`. */
export interface MissingVote {
  readonly cluster: ClusterId
  readonly why: string
}

/** RT6: which blocks a node keeps, and from where its member and the network have the chain. */
export interface HistoryStatus {
  /** Null: no such bound is set. */
  readonly keepMs: number | null
  readonly keepBytes: number | null
  /** Of `node.db`: what has rows, and what new rows take before the file grows. */
  readonly usedBytes: number
  readonly reusableBytes: number
  readonly archived: Heights | null
  /** Of this node and the linked ones that tell. */
  readonly member: Reach
  readonly network: Reach
  /** RT9: it is fetching earlier blocks that it is to keep. */
  readonly fetching?: true
  readonly restoredFrom?: readonly ArchiveReach[]
}

/** AR5: how far an archive reached when a restored node started, and why the node has not executed all of it. */
export interface ArchiveReach {
  readonly folder: string
  readonly to: number
  readonly why: string | null
}

/** Whether the chain makes blocks, as one node sees it. */
export interface ChainProgress {
  /** Null before the first block. */
  readonly lastBlockMsAgo: number | null
  /** Set while a block is due and does not come. `since` is the time of the last block. */
  readonly stands: { readonly since: UnixMs; readonly why: string; readonly missing: readonly MissingVote[] } | null
}

/** The ledger rules (LE19). */
export interface RulesStatus {
  /** The version that is in force for the next block, and the newest one that the program of this node knows. */
  readonly version: number
  readonly known: number
  /** The height that a member has voted for, by `VERSION/CLUSTER`. */
  readonly named: Readonly<Record<string, Height>>
  /** The first height of each version on which the members have agreed. */
  readonly from: Readonly<Record<string, Height>>
}

/** The modules of the application (LE38), each by its SHA-256. */
export interface ApplicationStatus {
  /** That of the first blocks. Null: the built-in application. */
  readonly first: Hash | null
  /** Oldest first. Genesis may name the first one. */
  readonly agreed: readonly AgreedModule[]
  /** By member. */
  readonly votes: Readonly<Record<string, AgreedModule>>
  /** Those that this node has loaded from its data folder. */
  readonly installed: readonly Hash[]
}

/** The members at the next height. */
export interface MembersStatus {
  /** Of the last change that is in force; 0: none. */
  readonly number: number
  readonly voters: readonly ClusterId[]
  readonly observers: readonly ClusterId[]
  readonly former: readonly ClusterId[]
}

/** `GET /v1/status`. Durations in ms; null means unknown. */
export interface NodeStatus {
  readonly network: NetworkId
  readonly cluster: ClusterId
  readonly node: NodeId
  readonly site: SiteId
  readonly version: string
  readonly role: NodeRole
  readonly generation: Generation
  readonly epoch: Epoch
  readonly master: MasterAddress | null
  readonly syncSet: readonly NodeId[]
  readonly height: Height
  readonly blockHash: Hash | null
  readonly chain: ChainProgress
  /** The node serves the blocks from `first` on, except the damaged ones. */
  readonly blocks: { readonly first: Height; readonly damaged: readonly Height[] }
  readonly history?: HistoryStatus
  /** RT11: its log and folders, where they have or may have blocks after its last one. */
  readonly laterCopies?: readonly Copy[]
  /** The alerts that background work will raise unless it succeeds soon. */
  readonly pendingAlerts: readonly string[]
  /** ID14: what is still open before going live. Missing on a node that only its own host reaches. */
  readonly gaps?: readonly { readonly code: string; readonly why: string; readonly fix: string }[] | undefined
  /** Background work that cannot go on (HI1). */
  readonly stuck: readonly { readonly work: string; readonly forMs: number; readonly why: string }[]
  readonly resultHash: Hash | null
  /** Hash of the genesis document, which transactions of format 2 name. */
  readonly genesis: Hash
  readonly rules: RulesStatus
  readonly application: ApplicationStatus
  /** LE55: while a chain with a module has stalled: for each transaction of the last block, its id and a digest of its receipt and writes. */
  readonly outcomes?: readonly string[] | undefined
  /** PO6: the newest policy of its cluster that this node has. */
  readonly policy: { readonly number: number } & ClusterPolicy
  readonly members: MembersStatus
  readonly durableIndex: number
  readonly heldIndex: number
  /** RG2: since its start, this node has led or got the log of its master. */
  readonly current: boolean
  readonly electable: boolean
  /** The engine of this node, and whether its cluster votes in the engine's chain (SG8). Missing without an engine. */
  readonly engine?: EngineReport | undefined
  readonly voting?: Voting | undefined
  readonly stalled: boolean
  readonly resync: string | null
  /** Why this node is quarantined from election (RG9); null when it is not. */
  readonly quarantine: QuarantineView | null
  /** Of the nodes of this cluster (PL2, PL4). Missing while it has no view of the registry. */
  readonly errors?: readonly NodeErrors[] | undefined
  readonly failures?: readonly Failure[] | undefined
  /** `site`: where the control plane runs, if it has said so since this node started. */
  readonly authority: {
    readonly connected: boolean
    readonly heardMsAgo: number | null
    readonly site?: SiteId | undefined
  }
  /** The arbiter of the cluster: the authority (`edge`) or a majority of arbiter nodes (MJ1). A failover waits while it is out of reach. */
  readonly arbiter: { readonly kind: 'edge' | 'majority'; readonly inReach: boolean }
  /** `programs`: number of linked peers by program version. */
  readonly peers: {
    readonly connected: number
    readonly configured: number
    readonly programs: Readonly<Record<string, number>>
    /** The peers without a link, or with one that has fallen silent. */
    readonly unreached: readonly ({ readonly node: NodeId; readonly site: SiteId | null } & Partial<MissingLink>)[]
  }
  /** RL7. */
  readonly links: RelayReport
  readonly roundTrips: RoundTrips
  /** What the control plane says. Missing if this node misses too little to ask, or has got no answer. */
  readonly split?: Split | null | undefined
  /** The votes of each member. */
  readonly lastDay: AvailabilityTotals
  readonly mempool: number
  /** The library that verifies signatures: `curve25519-dalek`, `libsodium` or `OpenSSL`. */
  readonly verifier: string
  readonly uptimeMs: number
  /** RC5: the last block that each has kept, and the time of the block after it. Missing: none. */
  readonly continuations?: readonly { readonly height: number; readonly time: number }[] | undefined
  readonly residentBytes: number
  /** LM7. */
  readonly disk: DiskStatus
  /** LM6. */
  readonly memory: { readonly budgetBytes: number; readonly source: 'setting' | 'container' | 'default' }
}

/** The disk of the data folder. Null: not known. */
export interface DiskStatus {
  /** `unknown`: also while the growth is not measured yet. `full`: the node takes no new transactions. `stopped`: it stores no blocks either. */
  readonly state: 'ok' | 'unknown' | 'fills' | 'full' | 'stopped'
  readonly sizeBytes: number | null
  readonly freeBytes: number | null
  /** By how much the database can grow until the node is full. */
  readonly roomBytes: number | null
  readonly bytesPerDay: number | null
  /** Also null when `bytesPerDay` is 0. */
  readonly daysLeft: number | null
}

/** `/health`: `reasons` is empty exactly when healthy. A warning needs an operator, but the node can still serve clients. */
export interface Health {
  readonly healthy: boolean
  readonly reasons: readonly HealthReason[]
  readonly warnings: Health['reasons']
  /** As in `NodeStatus`. */
  readonly voting?: Voting | undefined
}

/** `/ready`. `why` is null exactly when the node is ready. */
export interface Readiness {
  readonly node: NodeId
  readonly ready: boolean
  readonly why: string | null
}

/** `/can-stop`. `why` is null exactly when the cluster can lose the node now. */
export interface CanStopAnswer {
  readonly node: NodeId
  readonly role: NodeRole
  /** It is master, or hears its master. */
  readonly linked: boolean
  readonly canStop: boolean
  /** The codes in its `/health`. */
  readonly alerts: readonly string[]
  /** As in the status. */
  readonly pendingAlerts?: readonly string[]
  readonly why: string | null
}

/** The address for clients, as the node itself reports it. */
export interface KnownNode {
  readonly cluster: ClusterId
  readonly node: NodeId
  /** `host:port`. */
  readonly apiAddress: string
  /** Whether the answering node hears it on a link now, or is this node itself. */
  readonly linked: boolean
  /** The highest height that it is known to have; missing while unknown. */
  readonly height?: number
  /** The code of the error with which it has ended, if it could say so; missing while it runs. */
  readonly ended?: ErrorCode
}

/** The credential proves who is master (NW1); the address is a hint, null when unknown. */
export interface KnownMaster {
  readonly cluster: ClusterId
  readonly generation: Generation
  readonly epoch: Epoch
  readonly node: NodeId
  readonly recovering: boolean
  readonly apiAddress: string | null
  readonly credential: Credential
}

/** `GET /v1/masters`: lets clients find the masters without the control plane. */
export interface MastersAnswer {
  readonly network: NetworkId
  /** The highest known mastership of each cluster, sorted by cluster. */
  readonly masters: readonly KnownMaster[]
  readonly nodes: readonly KnownNode[]
  /** More nodes of the network, whose API addresses this node has not learned: it has had no link with them since its start. */
  readonly unseen?: readonly Pick<KnownNode, 'cluster' | 'node'>[]
  /** Notices of owners about keys since genesis (ID1). */
  readonly notices?: readonly Jws[]
  /** How many changes of the members this node has executed. Missing: none. */
  readonly changes?: number
  /** RC5: the proofs of the continuations of the chain, by height. Missing: none. */
  readonly continuations?: readonly Jws[]
}

/** `GET /v1/members`. Nothing in it is proven: `GET /v1/members/proofs` has the proofs of the changes. */
export interface MembersAnswer {
  readonly height: Height
  /** The newest set. It decides the blocks from `set.from` on. */
  readonly set: MemberSet
  readonly changes: readonly ExecutedChange[]
  /** The changes with the next number that have signatures on the chain, but too few. */
  readonly open: readonly {
    readonly hash: Hash
    readonly change: Change<Motion>
    readonly signers: readonly ClusterId[]
    readonly needed: Needed
  }[]
  /** The member for which each key signs changes. */
  readonly keys: Readonly<Record<PublicKey, ClusterId>>
}

/** What the API thread reads from the database by itself (API16). What needs a block that this node lacks throws NOT_HERE (HI4). */
export interface ChainService {
  /** AR9: has the blocks that this node lacks. */
  readonly archive?: {
    /** Null: it does not show the transaction. @throws BatonError BUSY during a long search */
    transaction(id: Hash): Promise<ProvenTransaction | null>
    /** The blocks up to `last`. Null: the node does not lack this one. */
    pageFrom(height: Height): Promise<(Pick<ChainService, 'block'> & { readonly last: Height }) | null>
  }
  /** Null when no decided block on this node contains the transaction. */
  transaction(id: Hash): LongWork<ProvenTransaction | null>
  /** For a transaction that was not found: the error, if it may be in a block that this node lacks. */
  notHere(id: Hash): BatonError | null
  /** Those at the first places, as many as fit into a page. */
  transactionsAt(places: readonly Place[]): LongWork<readonly FoundTransaction[]>
  /**
   * Null when this node keeps no index.
   * @param effects also the transactions that match only by their effects, such as an approval
   * @throws BatonError BUSY while the index cannot be used
   */
  search(search: Search, before: Place | null, limit: number, effects: boolean): LongWork<FoundPlaces> | null
  block(height: Height): LongWork<DecidedBlock | null>
  /** The block without its transactions, if the index shows that none of them matches. */
  withoutMatch(search: Search, height: Height): DecidedBlock | null
  summary(height: Height): BlockSummary | null
  /** The header of a block, with everything that proves it from genesis. Null when this node does not have it. */
  header(height: Height): DecidedHeader | null
  members(tip: Height): MembersAnswer
  /** A page of the proofs of the changes after this number (MB6). */
  changeProofs(after: number): { readonly changes: readonly Jws[]; readonly more: boolean }
}

/** Takes the transactions of clients, on the main thread. */
export interface TransactionService {
  /**
   * Resolves when the transaction is in a decided block that the required set holds, submitted here or through the master. A repeated
   * transaction resolves with its first receipt. A receipt with `ok: false` resolves too.
   * @throws BatonError TRANSACTION_MALFORMED, TRANSACTION_SIGNATURE, TRANSACTION_NETWORK, MEMPOOL_FULL, STORAGE_FULL,
   * NOT_MASTER (not forwarded), NOT_HELD (outcome unknown: send the same bytes again)
   */
  submit(transaction: Uint8Array, source?: string): Promise<Submitted>
  /** Whether this node has a transaction that waits for a block. */
  waits(id: Hash): boolean
}

/** What needs the memory of the node, and so runs on the main thread. */
export interface NodeService {
  /** Answers operators if this is an arbiter node (MJ1); null when the control plane answers them. */
  readonly operators: OperatorService | null
  /** For the header `x-baton-master`; null while no master is known. */
  master(): MasterAddress | null
  masters(): MastersAnswer
  /** The last executed height. From this call on, `ChainService` has everything up to it. */
  readableTip(): Height
  /** LE33: if this block would certify the last transactions, asks the masters for it, and waits a moment for it. */
  awaitBlock(height: Height): Promise<void>
  /** @throws BatonError BAD_REQUEST for a path the application does not know */
  query(path: string): LongWork<QueryAnswer>
  status(): NodeStatus
  overview(): Overview
  availability(period: Period): Availability
  /** AV1. Null: only the certificate is known. */
  votesAt(height: Height): VoteRun | null
  genesis(): Genesis
  /** All notices of owners that this node has. */
  notices(): readonly Jws[]
  /** Stores a notice and passes it on. False if it was known. @throws BatonError STATEMENT_INVALID, BAD_REQUEST, BUSY */
  takeNotice(statement: Jws): Promise<boolean>
  health(): Health
  /** @param isOfCluster a stall that other members cause does not count */
  readiness(isOfCluster?: boolean): Readiness
  /** EL13. @param takesTurn after a yes, the other nodes of the cluster get a no */
  canStop(takesTurn: boolean): Promise<CanStopAnswer>
  /** True while this node may act as master of its cluster. */
  isMaster(): boolean
  /** True while this node is in the sync set and is not master. */
  isStandby(): boolean
  /** Why this node cannot know the present state of the chain; null if it can (API25). */
  stale(): Stale | null
  /** Prometheus text format. */
  metrics(): Promise<string>
}

export interface RelayState {
  readonly address: string
  /** False: only a peer names it. */
  readonly own: boolean
  /** Why there is no session; null while there is one. */
  readonly problem: string | null
}

export interface RelayedLink {
  readonly node: NodeId
  readonly relay: string
  /** False: both nodes only dial, so there is no direct way. */
  readonly aroundCut: boolean
}

export interface RelayReport {
  readonly dialOnly: boolean
  readonly relays: readonly RelayState[]
  readonly relayed: readonly RelayedLink[]
}
