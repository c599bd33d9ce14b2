/** Port of the API to an arbiter node, for operators (MJ1, ID7). The answers have the same form as those of the control plane. */

import type { ClusterId, Jws, NodeId, SiteId } from '@baton/shared/base/ids'
import type { OperatorAction, Outcome, RegistryEvent } from '@baton/shared/core/mastership/registry/messages'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import type { OperatorRole, OperatorToken } from '@baton/shared/formats/statements/types'
import type { ClusterExplanation } from '@baton/shared/insight/explain-cluster'

export interface RegistryStatus {
  readonly cluster: ClusterId
  /** Null until this node knows a decided first grant of the cluster. */
  readonly state: RegistryView | null
  /** The other nodes as this node hears them; a hint. */
  readonly heard: readonly {
    readonly node: NodeId
    readonly site: SiteId
    readonly session: 'open' | 'closed' | 'none'
    readonly reportAgeMs: number | null
  }[]
}

/** `events`: the recorded events; in a dry run, those that would be recorded. */
export type OperationAnswer = { readonly state: RegistryView | null; readonly events: readonly RegistryEvent[] } & (
  | { readonly ok: true; readonly dryRun: boolean }
  | ({ readonly ok: false } & Extract<Outcome, { readonly ok: false }>)
)

export interface OperatorService {
  /**
   * Accepts a token of this cluster with the role `needed` or a higher one.
   * @param authorization the token itself
   * @throws BatonError UNAUTHENTICATED, FORBIDDEN
   */
  admit(authorization: Jws, needed: OperatorRole): Promise<OperatorToken>
  status(): RegistryStatus
  /** Based on what this node alone hears of its cluster, so only a hint. @throws BatonError UNREACHABLE until it knows the registry */
  explain(): ClusterExplanation
  /** @throws BatonError BAD_REQUEST for an operation of a restore, or a body that does not fit the operation */
  operate(operator: OperatorToken, name: OperatorAction['act'], body: unknown): Promise<OperationAnswer>
}
