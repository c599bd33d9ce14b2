/** The replicated log of one cluster: its entries, and the messages between a master and its followers. */
import type { Hash, LogIndex, NodeId, Token, Version } from '../../base/ids.ts'

/**
 * What an entry holds. `barrier` opens an epoch (GU3); `body` is the bytes of a block (GU7); `proposal` and `vote` are this cluster's own
 * acts, written before they leave (GU2); `polka` is the prevotes that justify a lock (GU7); `decided` is a certificate; `token` is another
 * cluster's grant (NW1); `legacy` opens and closes a transferred log (RC3); `signature` is what was signed for a foreign engine (SG1);
 * `records` is a piece of an engine's write-ahead log (WL1).
 */
export type EntryKind =
  'barrier' | 'body' | 'proposal' | 'vote' | 'decided' | 'token' | 'legacy' | 'polka' | 'signature' | 'records'

export interface LogEntry {
  readonly index: LogIndex
  readonly token: Token
  readonly kind: EntryKind
  /** Encoded content (`formats/log/content-codec.ts`). */
  readonly body: Uint8Array
  /** Hash of the entry before this one. */
  readonly previous: Hash
  /** Hash over index, token, kind, body and `previous`. */
  readonly hash: Hash
}

/** A position in the log that two nodes can compare. */
export interface LogPosition {
  readonly index: LogIndex
  readonly hash: Hash
}

/**
 * A run of entries that one process wrote under one token, from its barrier on. Two logs that share a span's barrier agree on the span as
 * far as both have it. That is enough to find where two logs diverge (GU3). The barrier's body is unique to the process, because a master
 * that restarts under its own token (RG2) may have streamed entries that it then lost.
 */
export interface TailSpan {
  readonly token: Token
  /** Hash of the barrier entry that opens the span. If that is compacted, it may be the hash of a later entry, and differ between nodes. */
  readonly barrier: Hash
  readonly last: LogPosition
}

/** Follower → master: attach me to the stream. */
export interface Attach {
  readonly t: 'attach'
  readonly token: Token
  /** The end of the compacted part, and the spans above it, oldest first. */
  readonly base: LogPosition
  readonly tail: readonly TailSpan[]
  /** Height of the last block this node has executed. */
  readonly height: number
}

/** Master → follower: entries `after` a position that the follower has. Everything up to `held` is held. */
export interface Append {
  readonly t: 'append'
  readonly token: Token
  readonly after: LogPosition
  readonly entries: readonly LogEntry[]
  readonly held: LogIndex
}

/** Follower → master: everything up to `durable` is on my stable storage at this token. */
export interface AppendAck {
  readonly t: 'appendAck'
  readonly token: Token
  readonly durable: LogPosition
}

/** Master → follower: your log ends below my base; fetch blocks up to `height`, then attach again. */
export interface Behind {
  readonly t: 'behind'
  readonly token: Token
  /** The master's base, and the token of the entry at it. */
  readonly base: LogPosition & { readonly token: Token }
  readonly height: number
}

/** Returning master → follower: show me your log above this position, which both logs have (RG2). */
export interface ShowLog {
  readonly t: 'showLog'
  readonly token: Token
  readonly after: LogPosition
}

/** Follower → returning master: the answer to `showLog`, in chunks. The master asks for each further one. */
export interface LogShown {
  readonly t: 'logShown'
  readonly token: Token
  readonly after: LogPosition
  readonly entries: readonly LogEntry[]
  /** The log ends here. */
  readonly last: boolean
}

/** The messages between the guards of one cluster. */
export type GuardMessage = Attach | Append | AppendAck | Behind | ShowLog | LogShown

/** The nodes whose disks must have an entry before it counts: sync set and pending additions (RG4, GU1). */
export interface RequiredSet {
  readonly token: Token
  readonly version: Version
  readonly syncSet: readonly NodeId[]
  /** Requested additions whose outcome no higher version has shown yet. */
  readonly pending: readonly NodeId[]
  /** RG2: `syncSet` is every node that a restarted master knows of, and not what the registry has recorded. Never changed, never stored. */
  readonly everyNode?: true
}

/** The end of the compacted part of a log: entries up to `index` are deleted, the hash and token of the last one are kept. */
export interface LogBase extends LogPosition {
  readonly token: Token
}
