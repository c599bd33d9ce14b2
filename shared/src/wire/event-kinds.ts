/** The kinds of events in the log of a cluster (RG11). */
import type { RegistryEventKind } from '../core/mastership/registry/messages.ts'

/** Events about identities. They are in the same log as those of the registry. */
export type IdentityEventKind =
  | 'joined'
  | 'join-refused'
  | 'session-refused'
  | 'request-refused'
  /** The next two concern an admitted node. */
  | 'frame-refused'
  | 'shown-refused'
  | 'notice-refused'
  | 'certificate-renewed'
  | 'renewal-refused'
  | 'attempts-limited'
  | 'notice'
  | 'members-changed'
  | 'chain-continued'

/** The compiler reports a missing kind. */
const KINDS: { readonly [Kind in RegistryEventKind | IdentityEventKind | 'alert-raised']: true } = {
  created: true,
  'error-counted': true,
  'error-refused': true,
  'errors-cleared': true,
  'master-failed': true,
  'member-added': true,
  'member-changed': true,
  granted: true,
  'grant-repeated': true,
  'claim-refused': true,
  reshaped: true,
  'reshape-repeated': true,
  'reshape-refused': true,
  confirmed: true,
  'confirm-refused': true,
  'recovery-ended': true,
  'recovery-fallback': true,
  'recovery-end-repeated': true,
  'recovery-end-refused': true,
  'bar-lifted': true,
  verified: true,
  'verified-repeated': true,
  'verified-refused': true,
  ordered: true,
  'order-refused': true,
  'order-waits': true,
  evicted: true,
  'switchover-asked': true,
  'switchover-due': true,
  'switchover-done': true,
  'switchover-dropped': true,
  'switchover-cancelled': true,
  'switchover-refused': true,
  'switchover-repeated': true,
  'side-chosen': true,
  paused: true,
  resumed: true,
  'pause-expired': true,
  'fencing-confirmed': true,
  'data-loss-allowed': true,
  frozen: true,
  'generation-raised': true,
  shown: true,
  restored: true,
  'restore-accepted': true,
  'operator-repeated': true,
  'operator-refused': true,
  'report-conflict': true,
  revoked: true,
  'policy-changed': true,
  joined: true,
  'join-refused': true,
  'session-refused': true,
  'request-refused': true,
  'frame-refused': true,
  'shown-refused': true,
  'notice-refused': true,
  'certificate-renewed': true,
  'renewal-refused': true,
  'attempts-limited': true,
  notice: true,
  'members-changed': true,
  'chain-continued': true,
  'alert-raised': true,
}

export const EVENT_KINDS = Object.keys(KINDS) as readonly (keyof typeof KINDS)[]
