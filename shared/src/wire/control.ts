/**
 * Messages between a node and its cluster's authority: JSON text frames on one outbound WebSocket. Claims and reshapes
 * inside are signed statements, so the HTTP fallback and a relaying peer can send the same bytes. `control-schemas.ts`
 * checks every frame.
 */

import type { Jws, NodeId, SiteId, Version } from '../base/ids.ts'
import { LIMITS } from '../base/limits.ts'
import type { EventPage } from '../core/mastership/registry/event-chain.ts'
import type { EdgeAsk, NoticesFrame, SilenceElsewhere } from '../core/mastership/registry/node-requests.ts'
import type { RegistryView } from '../formats/registry-view.ts'
import { isChainNotice } from '../trust/continuation-notice.ts'

/** 6: Baton 0.6.0. */
export const CONTROL_PROTOCOL = { min: 6, max: 6 } as const

/** RG14: an own control plane adds this header to its answers while its disk is nearly full. The value is the number of free bytes. */
export const DISK_LOW_HEADER = 'baton-disk-low'

/**
 * RG14: marks a request for a session as a probe, and names the challenge of the session that the node has. The authority answers with one
 * `Probed`, and closes the socket. That of 0.6.0 sends a challenge instead.
 */
export const PROBE_HEADER = 'baton-probe'

export interface Probed {
  /** Whether this registry has that session. */
  readonly hasSession: boolean
}

/** From the authority to a node. */
export type FromAuthority =
  | {
      readonly t: 'challenge'
      readonly challenge: string
      readonly protocol: { readonly min: number; readonly max: number }
    }
  /** `state` is null until the cluster's founder has registered; a `state` message follows then. */
  | {
      readonly t: 'welcome'
      readonly state: RegistryView | null
      readonly masters: Jws
      readonly graceMs: number
      /** Where the control plane runs, if its operator has said so. */
      readonly site?: SiteId | undefined
    }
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
  /** Answer to every `report`: the authority has received it. `claimAfterMs` is above 0 if it has also asked the master (RG3). */
  | {
      readonly t: 'heard'
      readonly report: number
      readonly version: Version
      readonly claimAfterMs?: number | undefined
      /** RG13: why the registry grants nothing, and what it waits for. An empty registry has no view that could say so. */
      readonly frozen?: string | undefined
    }
  /** RG13: asks for `shown` again, after a promise if there is an offer. */
  | { readonly t: 'wantShown'; readonly offer: Jws | null }
  /** RG11: events for the node to keep. They replace those that it has from the first of their numbers on. */
  | { readonly t: 'events'; readonly page: EventPage }
  /** RG11: asks for the kept page that has this event. */
  | { readonly t: 'wantEvents'; readonly seq: number }
  /** RG3: asks for a report now. Sent only to nodes whose reports name their round trip. */
  | { readonly t: 'wantReport' }
  | { readonly t: 'refused'; readonly code: string; readonly why: string }
  /** MJ1: an order or operation that the control plane submits to the arbiter nodes. Answered by `asked`. */
  | { readonly t: 'ask'; readonly request: number; readonly ask: EdgeAsk }
  /** MJ1: when other clusters last saw votes of this cluster (RG6). Sent repeatedly. */
  | ({ readonly t: 'foreignSilence' } & SilenceElsewhere)
  /** Owner-signed notices (ID8): all of them after `welcome`, then each new one. */
  | NoticesFrame
  /** ID9: another process of this node asks for a session from `place`. The process answers `here` at once. */
  | { readonly t: 'twin'; readonly question: string; readonly place: string }

/** Splits notices into frames of at most `LIMITS.noticesPerFrame`. Those of the chain are left out: they are too large, and go by HTTP (MB42). */
export function noticeFrames(lines: readonly Jws[]): readonly NoticesFrame[] {
  const notices = lines.filter((line) => !isChainNotice(line))
  const frames: NoticesFrame[] = []
  for (let at = 0; at < notices.length; at += LIMITS.noticesPerFrame) {
    frames.push({ t: 'notices', notices: notices.slice(at, at + LIMITS.noticesPerFrame) })
  }
  return frames
}
