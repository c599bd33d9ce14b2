/**
 * Messages between a node and its cluster's authority: JSON text frames on one outbound WebSocket. Claims and reshapes
 * inside are signed statements, so the HTTP fallback and a relaying peer can send the same bytes. `control-schemas.ts`
 * checks every frame.
 */

import type { OperatorInput, Outcome, RegistryEvent } from '../core/registry/messages.ts'
import type { ForeignSilence } from '../core/registry/types.ts'
import type { Credential } from '../crypto/statement-types.ts'
import type {
  ClusterId,
  Epoch,
  Generation,
  Jws,
  LogIndex,
  NetworkId,
  NodeId,
  SiteId,
  Token,
  UnixMs,
  Version,
} from '../ids.ts'
import { LIMITS } from '../limits.ts'
import type { EngineReport } from './engine-report.ts'

/**
 * 3: the first release.
 * 4: adds `switchover`.
 */
export const CONTROL_PROTOCOL = { min: 3, max: 4 } as const
/** The first version with `switchover` (EL8). */
export const SWITCHOVER_SINCE = 4

/** A node as the authority knows it. */
export interface MemberView {
  readonly node: NodeId
  readonly site: SiteId
  readonly certificate: Jws
  readonly peerAddress: string
  readonly apiAddress: string
  readonly priority: number
  readonly noFailover: boolean
}

/** A standing order against a master. It ends with the next grant (RG9). */
export interface OrderView {
  readonly id: string
  readonly node: NodeId
  readonly cause: 'threshold' | 'operator'
  readonly why: string
}

/** Why a node is barred, for people (RG9). */
export interface QuarantineView {
  readonly node: NodeId
  readonly order: string
  readonly cause: OrderView['cause']
  readonly why: string
  readonly at: UnixMs
  /** Only an operator lifts this bar; a re-sync does not. */
  readonly evicted: boolean
  /** Up to this height the node has verified its chain against the network; null if it has not yet. */
  readonly verified: number | null
}

/** A planned change of master. It bars no node and ends with the next grant (EL8). */
export interface SwitchoverView {
  readonly id: string
  /** The next master. Named by the operator, or else chosen when the switchover is due; null until then. */
  readonly to: NodeId | null
  readonly by: string
  readonly why: string
  /** When the switchover is due, and when it is dropped if it has not happened. */
  readonly at: UnixMs
  readonly until: UnixMs
  /** The authority has checked that the switchover is possible: node `to` can claim. */
  readonly due: boolean
}

/** During a pause no other node is granted the mastership (RG10). */
export interface PauseView {
  readonly by: string
  readonly why: string
  readonly until: UnixMs
}

/** The last epoch whose master had complete vote records, and its last sync set (RG6, RC3). */
export interface LastClean {
  readonly token: Token
  readonly syncSet: readonly NodeId[]
}

/** The registry of one cluster as nodes and operators see it. */
export interface RegistryView {
  readonly network: NetworkId
  readonly cluster: ClusterId
  readonly generation: Generation
  readonly epoch: Epoch
  readonly version: Version
  readonly master: NodeId
  readonly syncSet: readonly NodeId[]
  readonly coming: NodeId | null
  readonly recovering: boolean
  readonly members: readonly MemberView[]
  /** Set while the cluster is recovering: the log of a node of this sync set ends recovery early (RC3). */
  readonly lastClean: LastClean | null
  /** Nodes that cannot be elected (RG9). */
  readonly bars: readonly NodeId[]
  /** The reasons of bars set by orders. Older authorities do not send it. */
  readonly quarantine?: readonly QuarantineView[] | undefined
  /** Oldest first. */
  readonly orders: readonly OrderView[]
  readonly pause: PauseView | null
  /** Older authorities do not send it. */
  readonly switchover?: SwitchoverView | null | undefined
  /** Why the registry refuses all grants and changes until an operator raises the generation (RG8); null when it is not frozen. */
  readonly frozen: string | null
  /** The master's statement of the sync set; null while the sync set is the one of the grant. */
  readonly reshape?: Jws | null | undefined
  /**
   * The authority's signed statement of the sync set at this version, for peers to pass on (RG4). Null while the registry
   * is frozen or being restored. Older authorities do not send it.
   */
  readonly recorded?: Jws | null | undefined
  /** The recorded master's grant and certificate. */
  readonly credential: Credential
}

/** From the authority to a node. */
export type FromAuthority =
  | {
      readonly t: 'challenge'
      readonly challenge: string
      readonly protocol: { readonly min: number; readonly max: number }
    }
  /** `state` is null until the cluster's founder has registered; a `state` message follows then. */
  | { readonly t: 'welcome'; readonly state: RegistryView | null; readonly masters: Jws; readonly graceMs: number }
  /** Sent after every change of the registry. */
  | { readonly t: 'state'; readonly state: RegistryView }
  /** Answer to a request. `state` is the registry after it, also when the request was refused (RG1). */
  | {
      readonly t: 'reply'
      readonly request: number
      readonly ok: true
      readonly state: RegistryView
    }
  | {
      readonly t: 'reply'
      readonly request: number
      readonly ok: false
      readonly code: string
      readonly why: string
      /** Retry after this time; null: retry only when something has changed. */
      readonly retryAfterMs: number | null
      readonly state: RegistryView | null
    }
  /** A hint that the session of `node` has closed. */
  | { readonly t: 'sessionClosed'; readonly node: NodeId }
  /** The signed master table (NW2). */
  | { readonly t: 'masters'; readonly table: Jws }
  /** Answer to every `report`: the authority has received it. */
  | { readonly t: 'heard'; readonly report: number; readonly version: Version }
  | { readonly t: 'refused'; readonly code: string; readonly why: string }
  /** MJ1: an order or operator act that the control plane submits to the arbiter nodes. Answered by `asked`. */
  | { readonly t: 'ask'; readonly request: number; readonly ask: EdgeAsk }
  /** MJ1: when other clusters last saw votes of this cluster (RG6). Sent repeatedly. */
  | ({ readonly t: 'foreignSilence' } & SilenceElsewhere)
  /** Owner-signed notices (ID8): all of them after `welcome`, then each new one. */
  | NoticesFrame
  /** ID9: another process of this node asks for a session from `place`. Sent only to processes with an instance id, which answer `here` at once. */
  | { readonly t: 'twin'; readonly question: string; readonly place: string }

/** From a node to the authority. */
export type ToAuthority =
  | { readonly t: 'hello'; readonly certificate: Jws; readonly proof: Jws }
  | {
      readonly t: 'report'
      readonly report: number
      readonly token: Token
      readonly role: 'master' | 'follower'
      readonly stalled: boolean
      readonly durableIndex: LogIndex
      readonly height: number
      /** Milliseconds since this node last heard the master as master at `token`; null if never. */
      readonly heardMasterMs: number | null
      /** Milliseconds since this node last heard any *other* node of the sync set that it knows; null if never (RG6). */
      readonly heardSyncSetMs: number | null
      /** EL6: false while this node must re-sync before it can be elected. Default: true. */
      readonly complete?: boolean | undefined
      /**
       * EL6: the greatest length of the log since this process started. A log that is shorter now was truncated, not
       * lost. Older nodes do not send it.
       */
      readonly longest?: LogIndex | undefined
      /** Only from a node with a foreign engine. Older authorities ignore it. */
      readonly engine?: EngineReport | undefined
    }
  | { readonly t: 'claim'; readonly request: number; readonly claim: Jws }
  | { readonly t: 'reshape'; readonly request: number; readonly reshape: Jws }
  /** Asks whether this node is still master. The authority decides it with a write (RG7). */
  | { readonly t: 'confirm'; readonly request: number; readonly token: Token }
  /** The master's recovery has ended (RC3). The authority records it and answers. */
  | {
      readonly t: 'recovered'
      readonly request: number
      readonly token: Token
      readonly by:
        | { readonly kind: 'height'; readonly height: number }
        | { readonly kind: 'log'; readonly from: NodeId }
    }
  /** A barred node has re-synced, and every block matches its certificate (RG9). */
  | { readonly t: 'verified'; readonly request: number; readonly token: Token; readonly height: number }
  /** The master of `token` asks for a planned switchover to `to`, under an `id` of its own (EL8). */
  | {
      readonly t: 'switchover'
      readonly request: number
      readonly token: Token
      readonly id: string
      readonly to: NodeId
      readonly why: string
    }
  /**
   * RG8: sent once at the start of a session. The node's highest verified grant of the cluster, and the newest sync-set
   * statement under it that the registry has recorded.
   */
  | { readonly t: 'shown'; readonly credential: Credential | null; readonly reshape: Jws | null }
  /** Results of decided heights (a signed `ResultReport`). */
  | { readonly t: 'results'; readonly report: Jws }
  /** Errors that a master has found in others (signed `Findings`, NW4). */
  | { readonly t: 'findings'; readonly findings: Jws }
  /** Asks for the master table (NW2). */
  | { readonly t: 'getMasters' }
  /**
   * MJ1: the newest decided registry value that this arbiter node knows, written by `writeValue`, and the registry's
   * events since the last one. Sent after `welcome` and after every change.
   */
  | { readonly t: 'mirror'; readonly value: string; readonly events: readonly RegistryEvent[] }
  /** MJ1: the outcome of an `ask`. A `mirror` with the resulting value is sent first. */
  | {
      readonly t: 'asked'
      readonly request: number
      readonly outcome: Outcome
      readonly events: readonly RegistryEvent[]
    }
  /** Notices that this node knows, because a restored control plane may have lost them (RG8). */
  | NoticesFrame
  /** ID9: answers `twin`: this process runs. */
  | { readonly t: 'here'; readonly question: string }

/**
 * An order of the directory (NW5), or an operator's act with the operator's own token: the arbiter nodes do not accept
 * the word of the control plane alone (ID7).
 */
export type EdgeAsk =
  | { readonly kind: 'order'; readonly order: OrderView; readonly bars: boolean }
  | ({ readonly kind: 'operator'; readonly authorization: Jws } & Pick<OperatorInput, 'why' | 'action' | 'against'>)

export type SilenceElsewhere = Omit<ForeignSilence, 'at'>

export interface NoticesFrame {
  readonly t: 'notices'
  readonly notices: readonly Jws[]
}

/** Splits notices into frames of at most `LIMITS.noticesPerFrame`. */
export function noticeFrames(notices: readonly Jws[]): readonly NoticesFrame[] {
  const frames: NoticesFrame[] = []
  for (let at = 0; at < notices.length; at += LIMITS.noticesPerFrame) {
    frames.push({ t: 'notices', notices: notices.slice(at, at + LIMITS.noticesPerFrame) })
  }
  return frames
}
