/** The methods of a cluster's authority for the Worker and the directory. They return results and never throw. */

import type { ErrorCode } from '@baton/shared/base/errors'
import type { ClusterId, Jws, NodeId, PublicKey, SiteId, UnixMs, Version } from '@baton/shared/base/ids'
import type { Result } from '@baton/shared/base/result'
import type { ForeignSilenceOf } from '@baton/shared/core/mastership/audit/types'
import type { ChainedEvent } from '@baton/shared/core/mastership/registry/event-chain'
import type { MastersTally, OperatorAction, RegistryEvent } from '@baton/shared/core/mastership/registry/messages'
import type { OrderView, RegistryView } from '@baton/shared/formats/registry-view'
import type { AccessToken, OperatorToken } from '@baton/shared/formats/statements/types'
import type { ClusterExplanation } from '@baton/shared/insight/explain-cluster'
import type { ClusterFacts } from '@baton/shared/insight/overview'
import type { BookTrust } from '@baton/shared/trust/notice-book'
import type { EventSearch, FoundEvents } from '../adapters/event-search.ts'
import type { UsageCounts } from '../metrics/usage.ts'
import type { Running } from '../version.ts'

export type StatementKindOverHttp = 'claim' | 'reshape'

export type RequestAnswer =
  /** `state` is null until the founder has registered. */
  | { readonly ok: true; readonly state: RegistryView | null }
  | {
      readonly ok: false
      readonly code: ErrorCode
      readonly why: string
      readonly retryAfterMs: number | null
      readonly state: RegistryView | null
    }

/** A node as the authority currently hears it. A hint, kept in memory. */
export interface HeardNode {
  readonly node: NodeId
  readonly site: SiteId
  readonly session: 'open' | 'closed' | 'none'
  /** Age of the last report; null when there was none since the authority started. */
  readonly reportAgeMs: number | null
}

export interface ClusterStatus {
  readonly cluster: ClusterId
  /** Null until the founder has registered. */
  readonly state: RegistryView | null
  /** RG8: while the registry grants nothing, the lowest generation that a restore can use. */
  readonly nextGeneration?: number
  /** The nodes that a founding or a restore waits for. */
  readonly awaited?: readonly NodeId[]
  readonly heard: readonly HeardNode[]
  readonly running?: Running
}

/** A call that needs an operator role, with the result of the Worker's check (ID7). */
export interface OperatorCall {
  /** Method and path. */
  readonly call: string
  /** Null when the caller has no valid token. */
  readonly operator: OperatorToken | null
  readonly refusal: { readonly code: ErrorCode; readonly why: string } | null
}

/** A page of the event log. */
export interface EventsQuery {
  /** Return events after this number. */
  readonly after: number
  /** If given, return the last events before this number instead. */
  readonly before?: number | undefined
  readonly limit: number
  /** How long to wait when there is no such event; 0 does not wait. */
  readonly waitMs: number
}

export interface OperatorRequest {
  readonly operator: OperatorToken
  /** The signed operator token. Arbiter nodes verify it themselves (MJ1). */
  readonly authorization: Jws
  readonly why: string
  readonly action: OperatorAction
  /** RG1: the registry version that the operation is based on; null for any. */
  readonly against: Version | null
  /** Return the outcome without changing anything. */
  readonly dryRun: boolean
}

/** `events` were recorded, or would be in a dry run. */
export type OperatorAnswer = RequestAnswer & { readonly events: readonly RegistryEvent[] }

export interface SeenCluster {
  readonly facts: ClusterFacts
  /** The greatest height that a node of the cluster reports, and for how long it has; null before the first report. */
  readonly top: { readonly height: number; readonly forMs: number } | null
}

export interface JoinAnswer {
  readonly cluster: ClusterId
  readonly node: NodeId
  /** Remaining uses of the join token; null when the owner has signed the certificate directly. */
  readonly usesLeft: number | null
}

export interface RenewalAnswer {
  /** The renewed certificate. */
  readonly certificate: Jws
}

/** A node with the contents of its certificate and its connection to the authority. */
export interface KnownNode extends HeardNode {
  readonly cluster: ClusterId
  readonly key: PublicKey
  readonly peerAddress: string
  readonly apiAddress: string
  readonly expiresAt: UnixMs
  readonly revoked: boolean
  readonly barred: boolean
  readonly role: 'master' | 'standby' | 'ordinary'
  /** The id of the join token that admitted the node; null when the owner has signed its certificate directly. */
  readonly joinToken: string | null
  readonly noFailover: boolean
  /** PO6: the number of the policy that it has. Null: its program takes no change. Absent: it is not heard now. */
  readonly policyNumber?: number
}

/** A node that may open a session and has never done so. */
export interface AdmittedNode {
  readonly cluster: ClusterId
  readonly node: NodeId
  readonly key: PublicKey
  /** Null for an arbiter node, which genesis admits (MJ1). */
  readonly joinToken: string | null
  readonly joinedAt: UnixMs | null
  readonly revoked: boolean
}

export interface KnownNodes {
  /** The number of the policy that the arbiter has recorded. */
  readonly recordedPolicy: number
  readonly nodes: readonly KnownNode[]
  /** The most recent ones, at most as many as a cluster can have. */
  readonly neverStarted: readonly AdmittedNode[]
}

/** The authority's answer to an order of the directory. */
export interface OrderAnswer {
  /** The order was recorded, now or earlier. */
  readonly taken: boolean
  /** The switch has not happened yet. */
  readonly stands: boolean
  /** Why the order was refused. */
  readonly why: string | null
}

/** The members with their present owner keys, as plain data. */
export type OwnerKeys = Pick<BookTrust, 'network' | 'clusters' | 'authorityKeys' | 'ownerKeyEnds' | 'members'>

/** A request that the Worker refused before it had read the whole body. */
export interface UnreadRequest {
  /** `POST /v1/networks/…`. */
  readonly call: string
  readonly code: ErrorCode
  readonly why: string
}

export interface AuthorityApi {
  owners(cluster: ClusterId): Promise<Result<OwnerKeys>>
  /** Returns the Worker's refusal after recording it. Refuses revoked tokens. */
  admit(cluster: ClusterId, call: OperatorCall): Promise<Result<null>>
  /** ID11: verifies a token of a node or of the owner of this cluster. */
  admitReader(cluster: ClusterId, token: Jws): Promise<Result<AccessToken>>
  operate(cluster: ClusterId, request: OperatorRequest): Promise<OperatorAnswer>
  explain(cluster: ClusterId): Promise<Result<ClusterExplanation>>
  facts(cluster: ClusterId): Promise<Result<SeenCluster>>
  searchEvents(cluster: ClusterId, search: EventSearch): Promise<Result<FoundEvents>>
  nodes(cluster: ClusterId): Promise<Result<KnownNodes>>
  /** Usage of this object, including this call. */
  usage(cluster: ClusterId): Promise<Result<UsageCounts>>
  /** ID3. @param source address of the caller */
  join(cluster: ClusterId, request: Jws, source: string): Promise<Result<JoinAnswer>>
  /** ID8. */
  renew(cluster: ClusterId, request: Jws, source: string): Promise<Result<RenewalAnswer>>
  /** Owner-signed notices that the directory distributes (ID8). */
  notices(cluster: ClusterId, statements: readonly Jws[]): Promise<Result<null>>
  status(cluster: ClusterId): Promise<Result<ClusterStatus>>
  /** @param caller checked again after waiting for an event (ID7) */
  events(cluster: ClusterId, query: EventsQuery, caller: OperatorCall): Promise<Result<readonly ChainedEvent[]>>
  request(
    cluster: ClusterId,
    kind: StatementKindOverHttp,
    statement: string,
    certificate: string,
    source: string,
  ): Promise<RequestAnswer>
  /** RG11: records the refusal, unless its source already has too many. */
  unread(cluster: ClusterId, request: UnreadRequest, source: string): Promise<Result<null>>
  /** How long the masters of other clusters have seen no vote of this cluster, as combined by the directory (RG6). */
  foreignSilence(cluster: ClusterId, silence: ForeignSilenceOf): Promise<Result<null>>
  /** The errors that the directory has counted against the master (NW5, PL2). */
  tally(cluster: ClusterId, tally: MastersTally): Promise<Result<null>>
  /** A switch that the directory orders (NW5, RG9). Repeats are idempotent. */
  order(cluster: ClusterId, order: OrderView, bars: boolean): Promise<Result<OrderAnswer>>
  /** The new master table from the directory (NW2). */
  masters(version: number, table: Jws): Promise<Result<null>>
}
