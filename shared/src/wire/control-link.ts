/** The link of a node to its cluster's authority: one outbound WebSocket, with HTTP as fallback. */

import type { ErrorCode } from '../base/errors.ts'
import type { ClusterId, Instant, Jws, NodeId, SiteId, Version } from '../base/ids.ts'
import type { SilenceElsewhere, ToAuthority, UnsignedRequest } from '../core/mastership/registry/node-requests.ts'
import type { RegistryView } from '../formats/registry-view.ts'
import type { FromAuthority } from './control.ts'

/** Requests with an answer. Signed statements are sent unchanged, so every path carries the same bytes. */
export type ControlRequest =
  { readonly t: 'claim'; readonly claim: Jws } | { readonly t: 'reshape'; readonly reshape: Jws } | UnsignedRequest

/** Messages without an answer, or answered only by an event. */
export type ControlNotice = Extract<
  ToAuthority,
  { readonly t: 'report' | 'results' | 'findings' | 'shown' | 'notices' | 'mirror' | 'asked' | 'getEvents' | 'events' }
>

/**
 * The registry after the request, or the reason of a refusal. `UNREACHABLE` means that the outcome is unknown: the
 * request may have been decided, and only a later state shows it (RG4).
 */
export type ControlReply =
  | { readonly ok: true; readonly state: RegistryView }
  | {
      readonly ok: false
      readonly code: ErrorCode
      readonly why: string
      readonly retryAfterMs: number | null
      readonly state: RegistryView | null
    }

/** The statements that the authority also takes over HTTP. */
export type SignedKind = 'claim' | 'reshape'

export interface SignedRequest {
  readonly statement: Jws
  readonly certificate: Jws
  /** RG12: asks for a signed answer that repeats this number. */
  readonly nonce?: number | undefined
}

/** `signed`: the authority's `answer`, if it has given one. Not verified. */
export type CarriedReply = ControlReply & { readonly signed?: Jws | undefined }

type Welcome = Extract<FromAuthority, { readonly t: 'welcome' }>

export interface ControlLinkHandler {
  /** The authority asks for a proof of identity. The link answers when this resolves: the node may have to store the challenge first (EL5). */
  onChallenge(challenge: string): Promise<void>
  /** A session is open. `state` is null until the founder has registered; `protocol` is the agreed version. */
  onUp(welcome: Omit<Welcome, 't'> & { readonly protocol: number }): void
  /** The session is closed, or the first one could not be opened. The link keeps trying. Called once until the next `onUp`. */
  onDown(why: string): void
  onState(state: RegistryView): void
  /** A signed master table, not yet verified (NW2). */
  onMasters(table: Jws): void
  onSessionClosed(node: NodeId): void
  /** RG11. */
  onEvents?(frame: Extract<FromAuthority, { readonly t: 'events' | 'wantEvents' }>): void
  /** Owner-signed notices, not yet verified (ID8). */
  onNotices(notices: readonly Jws[]): void
  /** The authority has received the report that was sent at `sentAt`. Later timeouts are measured from `sentAt`. */
  onHeard(heard: {
    readonly report: number
    readonly version: Version
    readonly sentAt: Instant
    readonly claimAfterMs?: number | undefined
    readonly frozen?: string | undefined
  }): void
  /** RG13. The offer is not yet verified. */
  onWantShown?(offer: Jws | null): void
  /** RG3: the authority asks for a report now. */
  onWantReport(): void
  /** MJ1: the control plane submits an order or request to the arbiter nodes. The answer is `asked`. */
  onAsk(ask: Extract<FromAuthority, { readonly t: 'ask' }>): void
  /** MJ1: how long other clusters have seen no vote of this cluster (RG6). */
  onForeignSilence(silence: SilenceElsewhere): void
  /** ID9: another process with this node's key has connected from `place`. The link has already answered that this process runs. */
  onTwin?(place: string): void
  /** The authority refuses this node's certificate, challenge or protocol. The link keeps trying, slowly. */
  onRefused(code: string, why: string): void
}

export interface ControlLink {
  start(): void
  stop(): Promise<void>
  /** True between `onUp` and `onDown`. */
  readonly connected: boolean
  /** RG14: where the open session was requested, and the challenge that it has answered. */
  readonly session?: { readonly url: string; readonly challenge: string } | undefined
  /** From a report to its answer, without the time in queues. Null without a session, and until its first reports are answered. */
  readonly roundTripMs: number | null
  /** Why the last session, or the last attempt to open one, has ended. Missing while connected. */
  readonly whyDown?: string | undefined
  /** The control plane has refused the last session or attempt, so it runs and is reached. */
  readonly isRefused?: boolean
  /** Where the control plane runs, as it said in the last session. */
  readonly site?: SiteId | undefined
  /** False when there is no session: the notice is dropped. */
  send(notice: ControlNotice): boolean
  /** Never rejects. Ends within the timeout, measured from the sending. Never sent twice. */
  request(request: ControlRequest): Promise<ControlReply>
  /** Requests the master table, over HTTP when there is no session. News arrives through `onMasters` (NW2). */
  pollMasters(): void
  /** RG12: sends another node's statement to the authority of its cluster over HTTP; for another cluster, only during a session. Never rejects. */
  carry(cluster: ClusterId, kind: SignedKind, request: SignedRequest): Promise<CarriedReply>
}
