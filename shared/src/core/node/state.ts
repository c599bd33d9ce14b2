/** The state of one node: that of each machine, and what they share. */

import type { KnownSyncSet, RecordedReshape } from '../../crypto/recorded-sync-set.ts'
import type { Credential, Mastership } from '../../crypto/statement-types.ts'
import type { Genesis } from '../../genesis.ts'
import type { ClusterId, Hash, Height, Instant, Jws, LogIndex, NodeId, Round, Token } from '../../ids.ts'
import type { LogBase, OwnToken } from '../../ports/node-store.ts'
import type { ActContent, PolkaContent } from '../consensus/resume.ts'
import type { ConsensusTimeouts, TimeoutKind } from '../consensus/timeouts.ts'
import type { ConsensusState } from '../consensus/types.ts'
import type { ElectionConfig, ElectionState } from '../election/types.ts'
import type { GuardPolicy, GuardState } from '../guard/state.ts'
import type { RequiredSet } from '../guard/types.ts'
import type { ChainState } from '../ledger/chain.ts'
import type { Block, CommitCertificate } from '../ledger/types.ts'
import type { BlockFacts } from './facts.ts'
import type { Dating } from './heights/types.ts'
import type { Home } from './home.ts'
import type { NodeInput, UnsignedAct } from './io.ts'
import type { BackOff, Keeping, LoggedSignature, OutgoingTransfer, TransferMark } from './log/types.ts'
import type { AskedElsewhere, Claimant, Delays } from './peers/types.ts'
import type { Recovery } from './recovery/types.ts'
import type { Restart } from './restart/types.ts'
import type { Verifying } from './results/types.ts'

export interface CoreNodeConfig {
  readonly genesis: Genesis
  /** All clusters of the network, sorted. Each has one vote. */
  readonly clusters: readonly ClusterId[]
  readonly election: ElectionConfig
  readonly guard: GuardPolicy
  readonly timeouts: ConsensusTimeouts
  /** After this long without a block, the master proposes one even if no transaction waits. */
  readonly heartbeatBlockMs: number
  /** Where the master belongs; without it: nowhere in particular. */
  readonly home?: Home | null
  /** A foreign engine runs beside this node (SG4). */
  readonly engine?: boolean
  /** This cluster signs for a foreign engine (SG1). */
  readonly signs?: boolean
}

/** A block of an undecided or unexecuted height. */
export interface KnownBody {
  readonly block: Block
  readonly facts: BlockFacts
  /** Its entry in the log; null if it has none. */
  readonly logged: LogIndex | null
}

/** An act of this cluster in the log, or the prevotes that justify a lock (GU7). */
export interface LoggedAct {
  readonly index: LogIndex
  readonly content: ActContent | PolkaContent
}

/** A decided height that is not executed yet. */
export interface DecidedHeight {
  /** Its entry in the log; null if the block was fetched. */
  readonly index: LogIndex | null
  readonly certificate: CommitCertificate
  /** The signatures of the certificate are verified (GU4). */
  readonly certified: boolean
  /** The driver has been asked to verify them. */
  readonly asked: boolean
}

/** What leaves the cluster when the log is held up to `index` (GU2). */
export interface Release {
  readonly index: LogIndex
  readonly what:
    | { readonly kind: 'act'; readonly act: UnsignedAct }
    | { readonly kind: 'height'; readonly height: Height }
    /** RC1: the acknowledgement of another cluster's recovering token. */
    | { readonly kind: 'token'; readonly cluster: ClusterId; readonly token: Token }
    /** RC3: the confirmation to `from` that its transferred log is held. */
    | { readonly kind: 'legacy'; readonly from: NodeId }
    /** SG1: the answer to an engine's request, to be signed with this date. */
    | { readonly kind: 'signature'; readonly request: number; readonly date: Uint8Array }
}

/** GU5: a running catch-up by blocks. */
export interface CatchUp {
  readonly target: Height
  /** The master's log base to continue from; null when only blocks are wanted. */
  readonly base: LogBase | null
  /** The master of that log, which has the blocks. */
  readonly master: NodeId | null
  readonly request: number
  readonly peer: NodeId
  /** The heights that were asked for, and when; null while no answer is awaited. */
  readonly asked: { readonly from: Height; readonly to: Height; readonly at: Instant } | null
  /** Peers that did not answer, or only slowly or in part. They are asked again only when no other peer is left. */
  readonly failed: ReadonlySet<NodeId>
}

export interface NodeState {
  readonly config: CoreNodeConfig
  readonly nonceSeed: string
  /** Found on disk at start (RG2, EL5). */
  readonly storedOwn: OwnToken | null
  /** The required set on disk: that of the last token under which this node led. */
  readonly required: RequiredSet | null
  readonly election: ElectionState
  readonly guard: GuardState
  readonly consensus: ConsensusState
  readonly chain: ChainState
  /** The highest mastership known of each cluster (NW1). */
  readonly masterships: ReadonlyMap<ClusterId, Mastership>
  /** Replaced masterships, kept while votes under them may still count (`superseded.ts`). */
  readonly superseded: readonly Mastership[]
  /** The cluster of each peer whose link is up. */
  readonly links: ReadonlyMap<NodeId, ClusterId>
  /** The linked peers at the site of this node. A catch-up asks them first (GU5). */
  readonly near: ReadonlySet<NodeId>
  /** Masters of other clusters whose program is too old to answer `wantActs` (RG2, PV2). */
  readonly untold: ReadonlySet<NodeId>
  /** RG2: how far this process is on its way from its disk to being current. */
  readonly restart: Restart
  /** RG2, on disk: the other nodes of this cluster. */
  readonly nodes: readonly NodeId[]
  /** SP1: set while this master keeps a silent standby. */
  readonly keeping: Keeping | null
  /** The highest height each peer is known to have decided. */
  readonly heights: ReadonlyMap<NodeId, number>
  readonly bodies: ReadonlyMap<Hash, KnownBody>
  readonly acts: readonly LoggedAct[]
  /** In log order. */
  readonly transferMarks: readonly TransferMark[]
  /** By height, all above the tip. */
  readonly decided: ReadonlyMap<number, DecidedHeight>
  /** Log indices of executed heights, oldest first: what may be compacted (GU6). */
  readonly executedAt: readonly { readonly height: Height; readonly index: LogIndex }[]
  readonly releases: readonly Release[]
  /** SG4: the foreign engine of this node is in step with its chain. True without such an engine. */
  readonly engineReady: boolean
  /** SG1: the newest held `signature` entry of the log, and those after it. */
  readonly signatures: readonly LoggedSignature[]
  /** Votes and proposals of heights that do not run here yet, bounded (LIMITS.heightsAhead). */
  readonly early: ReadonlyMap<number, readonly NodeInput[]>
  /** For which height and round, and when, each consensus timer was set. */
  readonly consensusTimers: ReadonlyMap<
    TimeoutKind,
    { readonly height: Height; readonly round: Round; readonly since: Instant }
  >
  readonly delays: Delays
  /** Clusters whose master is gone, or silent since it lost a turn. Consensus does not wait for their proposals. */
  readonly leaderless: ReadonlySet<ClusterId>
  /** The last claimant of each other cluster (GU7). */
  readonly claimants: ReadonlyMap<ClusterId, Claimant>
  readonly catchUp: CatchUp | null
  /** RG6: the last request for blocks to another cluster, while this node has no master to re-sync from. */
  readonly askedElsewhere: AskedElsewhere | null
  /** The `lag` timer is running, because a peer has decided a height that this master has not. */
  readonly lagging: boolean
  /** The highest height whose block was fetched. */
  readonly fetchedUpTo: number
  readonly counters: { readonly request: number; readonly relay: number }
  readonly dating: Dating
  /** When the current height began on this master. */
  readonly heightSince: Instant
  /**
   * Credentials from token entries in the log that are not verified yet, by grant (NW1, ID4). No height starts while there are any: a
   * master must not judge blocks or count votes by tokens older than those that its cluster has acknowledged (RC1).
   */
  readonly unverified: ReadonlyMap<Jws, Credential>
  /** EL6: why this node must re-sync before it may be elected; null when it need not. */
  readonly resync: string | null
  /**
   * GU4: `at` is the first height whose certified block does not continue this node's chain. Up to `told`, this node has reported as master
   * that it has no result. Null: no difference is known.
   */
  readonly differing: { readonly at: Height; readonly told: Height } | null
  /** The result that this cluster's master has announced for a height that this node has not executed yet (GU4). */
  readonly masterResult: { readonly height: Height; readonly result: Hash } | null
  /** RC3, on disk: the token whose recovery has ended. */
  readonly recovered: Token | null
  /** RC3, on disk: the newest token that this log has followed across a recovering grant. The log may have been cut for it. */
  readonly crossed: Token | null
  /** On disk (RG8): the newest statement about the sync set that the registry has recorded. */
  readonly reshape: RecordedReshape | null
  /** The arbiter's newest signed statement of the sync set, passed on to peers that may not reach the arbiter (RG4); null before the first. */
  readonly syncSetWord: KnownSyncSet | null
  /** RG8: the latest view of this session has this token's generation and came from a registry that is not frozen. */
  readonly registryHeard: boolean
  /** Set while this node leads in recovery and must not vote (RC2). */
  readonly recovery: Recovery | null
  /** RC3: set while this node transfers its log to a recovering master. */
  readonly outgoingTransfer: OutgoingTransfer | null
  /** RC1: recovering tokens of other clusters whose entries are held here. */
  readonly heldTokens: ReadonlyMap<ClusterId, Token>
  /** By grant: the height that this cluster was working on when the token entered its log (RC1). */
  readonly tokenHeights: ReadonlyMap<Jws, Height>
  /** RG6: when each other cluster was last heard. One that was never heard counts from `leadingSince`. */
  readonly heardAt: ReadonlyMap<ClusterId, Instant>
  readonly leadingSince: Instant
  /** EL8: nodes that left the sync set, and how long they wait before they are offered again. */
  readonly backOffs: ReadonlyMap<NodeId, BackOff>
  /** RG9: set while this node is barred and has yet to prove that its results match the network's. */
  readonly verifying: Verifying | null
}

/** True while this node leads: it writes the log and takes part in consensus for its cluster. */
export function isLeading(state: NodeState): boolean {
  return state.guard.role.kind === 'leading'
}

/** RG2: true once this process has led, or has had the whole log of a leading master. */
export function isCurrent(state: NodeState): boolean {
  return state.restart.kind === 'current'
}

/** Height of the last executed block. */
export function tipHeight(state: NodeState): Height {
  return state.chain.tip.height
}
