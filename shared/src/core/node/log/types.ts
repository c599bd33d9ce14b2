/** The types of the state that a node keeps about its log. */

import type { ClusterId, Credential, Hash, Height, Instant, Jws, LogIndex, NodeId, Token } from '../../../base/ids.ts'
import type { EntryContent, PolkaContent } from '../../../formats/log/entry-content.ts'
import type { SignState } from '../../../formats/log/sign-state.ts'
import type { AppendAck, LogBase, LogPosition, RequiredSet } from '../../../formats/log/types.ts'
import type { KnownSyncSet, RecordedReshape } from '../../../formats/statements/recorded-sync-set.ts'
import type { ActContent } from '../../chain/consensus/resume.ts'
import type { Span } from '../../chain/retention/inventory.ts'
import type { Block, CommitCertificate } from '../../chain/types.ts'
import type { BlockFacts } from '../facts.ts'
import type { UnsignedAct } from '../io.ts'
import type { CopiedRecords, RecordsState } from './records/types.ts'

/** A `legacy` entry: the beginning or end of a transferred log (RC3). */
export interface TransferMark {
  /** The reach of the log up to this mark. */
  readonly reach: number
  readonly part: 'begin' | 'end'
  readonly from: NodeId
  readonly height: Height
  readonly index: LogIndex
  /** The token it was written under. */
  readonly token: Token
}

/** How far a log shows the chain (`recovery/reach.ts`). */
export interface Reach {
  /** The highest height with a precommit or a decision. */
  readonly height: number
  readonly decided: number
}

export interface BackOff {
  readonly leftAt: Instant
  readonly waitMs: number
}

export interface OutgoingTransfer {
  readonly token: Token
  readonly master: NodeId
}

export interface LoggedSignature {
  readonly index: LogIndex
  readonly state: SignState
}

/** What has arrived of one log: its end so far, and its entries above this master's tip. */
export interface IncomingTransfer {
  readonly reach: Reach | null
  readonly marks?: readonly TransferMark[]
  readonly end: LogPosition
  readonly contents: readonly EntryContent[]
  readonly records: CopiedRecords
}

/** SP1: a node that may go on without a silent one asks the other masters whether they are in reach. */
export interface Keeping {
  readonly asMaster: boolean
  /** Since when the node is in doubt. Time without the arbiter does not count. */
  readonly since: Instant
  readonly masters: ReadonlyMap<NodeId, AskedMaster>
  /** Since when the masters of a quorum answer; null: they do not. */
  readonly quorumSince: Instant | null
  /** They also say that they can vote, and are not stranded. */
  readonly isFirm: boolean
  /** When the hosts of the silent nodes were last probed. */
  readonly probedAt: Instant
  /** No node is removed before this time because of the answers. */
  readonly notBefore: Instant
  /** The event `standby-kept` was raised. */
  readonly isTold: boolean
}

export interface AskedMaster {
  readonly askedAt: Instant
  readonly answeredAt: Instant
  /** Since when an answer is due. A new master has not had as long. */
  readonly dueSince: Instant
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
    /** WL1: the answer to an engine's read or append. */
    | { readonly kind: 'records'; readonly request: number; readonly series: LogIndex; readonly total: number }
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

export interface LogState {
  readonly bodies: ReadonlyMap<Hash, KnownBody>
  readonly acts: readonly LoggedAct[]
  /** In log order. */
  readonly transferMarks: readonly TransferMark[]
  /** By height, all above the tip. */
  readonly decided: ReadonlyMap<number, DecidedHeight>
  /** GU4: decided heights whose blocks are in the log, and not in memory. */
  readonly onDisk: Span | null
  /** Log indices of executed heights, oldest first: what may be compacted (GU6). */
  readonly executedAt: readonly { readonly height: Height; readonly index: LogIndex }[]
  /** After each entry that shows a height, in log order. */
  readonly reach: readonly (Reach & { readonly index: LogIndex })[]
  /** SG1: the newest held `signature` entry of the log, and those after it. */
  readonly signatures: readonly LoggedSignature[]
  readonly records: RecordsState
  /**
   * Credentials from token entries in the log that are not verified yet, by grant (NW1, ID4). No height starts while there are any: a
   * master must not judge blocks or count votes by tokens older than those that its cluster has acknowledged (RC1).
   */
  readonly unverified: ReadonlyMap<Jws, Credential>
  /** By grant: the height that this cluster was working on when the token entered its log (RC1). */
  readonly tokenHeights: ReadonlyMap<Jws, Height>
  readonly releases: readonly Release[]
  /** RC1: recovering tokens of other clusters whose entries are held here. */
  readonly heldTokens: ReadonlyMap<ClusterId, Token>
  /** The required set on disk: that of the last token under which this node led. */
  readonly required: RequiredSet | null
  /** On disk (RG8): the newest statement about the sync set that the registry has recorded. */
  readonly reshape: RecordedReshape | null
  /** The arbiter's newest signed statement of the sync set, passed on to peers that may not reach the arbiter (RG4); null before the first. */
  readonly syncSetWord: KnownSyncSet | null
  /** RG8: the latest view of this session has this token's generation and came from a registry that is not frozen. */
  readonly registryHeard: boolean
  /** SP1: set while this master keeps a silent standby. */
  readonly keeping: Keeping | null
  /** GU2: the votes of the newest height that a standby was asked to pass on. */
  readonly offered: { readonly height: number; readonly votes: readonly string[] }
  /** GU2: up to which height this master sends those votes itself too, and for how many heights it has decided that. */
  readonly ownCopies: { readonly until: number; readonly heights: number }
  /** EL8: nodes that left the sync set, and how long they wait before they are offered again. */
  readonly backOffs: ReadonlyMap<NodeId, BackOff>
  /** EL6: why this node must re-sync before it may be elected; null when it need not. */
  readonly resync: string | null
  /** RG13: that reason is no lost write, so the node still has its highest grant. */
  readonly isDiskIntact: boolean
  readonly catchUp: CatchUp | null
  /** The highest height whose block was fetched. */
  readonly fetchedUpTo: number
  /** EL11: the newest acknowledgement, while it waits for the end of a block. */
  readonly withheldAck: AppendAck | null
  /** The number of the last request for blocks. */
  readonly requests: number
  /** RC3, on disk: the token whose recovery has ended. */
  readonly recovered: Token | null
  /** RC3, on disk: the newest token that this log has followed across a recovering grant. The log may have been cut for it. */
  readonly crossed: Token | null
  /** RC3: becomes `crossed` with the next change of the log. */
  readonly crossing: Token | null
  /** RC3: set while this node transfers its log to a recovering master. */
  readonly outgoingTransfer: OutgoingTransfer | null
}

/** What a process does not find on its disk. */
export const BLANK_LOG = {
  releases: [],
  heldTokens: new Map(),
  syncSetWord: null,
  registryHeard: false,
  keeping: null,
  offered: { height: 0, votes: [] },
  ownCopies: { until: 0, heights: 0 },
  backOffs: new Map(),
  catchUp: null,
  fetchedUpTo: 0,
  withheldAck: null,
  requests: 0,
  crossing: null,
  outgoingTransfer: null,
} satisfies Partial<LogState>
