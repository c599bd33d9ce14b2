/**
 * Messages between a node and its cluster's authority: JSON text frames on one outbound WebSocket. Claims and reshapes
 * inside are signed statements, so the HTTP fallback and a relaying peer can send the same bytes. `control-schemas.ts`
 * checks every frame.
 */

import type { OperatorInput, Outcome, RecoveredBy, RegistryEvent, Report } from '../core/registry/messages.ts'
import type { ForeignSilence } from '../core/registry/types.ts'
import { isChangeNotice } from '../crypto/change-notice.ts'
import type { Credential } from '../crypto/statement-types.ts'
import type { Jws, NodeId, Token, Version } from '../ids.ts'
import { LIMITS } from '../limits.ts'
import type { OrderView, RegistryView } from './registry-view.ts'

/**
 * 3: Baton 0.1.0.
 * 4: adds `switchover`.
 */
export const CONTROL_PROTOCOL = { min: 3, max: 4 } as const
/** The first version with `switchover` (EL8). */
export const SWITCHOVER_SINCE = 4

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
  /** RG3: asks for a report now. Sent only to nodes whose reports name their round trip. */
  | { readonly t: 'wantReport' }
  | { readonly t: 'refused'; readonly code: string; readonly why: string }
  /** MJ1: an order or operation that the control plane submits to the arbiter nodes. Answered by `asked`. */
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
  | ({ readonly t: 'report' } & Report)
  | { readonly t: 'claim'; readonly request: number; readonly claim: Jws }
  | { readonly t: 'reshape'; readonly request: number; readonly reshape: Jws }
  /** Asks whether this node is still master. The authority decides it with a write (RG7). */
  | { readonly t: 'confirm'; readonly request: number; readonly token: Token }
  /** The master's recovery has ended (RC3). The authority records it and answers. */
  | {
      readonly t: 'recovered'
      readonly request: number
      readonly token: Token
      readonly by: RecoveredBy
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
 * An order of the directory (NW5), or an operation with the operator's own token: the arbiter nodes do not accept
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

/** Splits notices into frames of at most `LIMITS.noticesPerFrame`. Changes of the members are left out: they are too large, and go by HTTP (MB42). */
export function noticeFrames(lines: readonly Jws[]): readonly NoticesFrame[] {
  const notices = lines.filter((line) => !isChangeNotice(line))
  const frames: NoticesFrame[] = []
  for (let at = 0; at < notices.length; at += LIMITS.noticesPerFrame) {
    frames.push({ t: 'notices', notices: notices.slice(at, at + LIMITS.noticesPerFrame) })
  }
  return frames
}
