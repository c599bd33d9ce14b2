/** RG11: events about identities. They have the same fields as the registry's events and are in the same chain. */
import type { ErrorCode } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import type { IdentityEventKind } from '@baton/shared/wire/event-kinds'
import type { UnreadRequest } from '../../authority-api.ts'

export interface IdentityEvent {
  readonly event: IdentityEventKind
  /** A node by the name it claims, an owner, or an address. */
  readonly who: string
  readonly why: string
  readonly code: ErrorCode | null
  readonly evidence: Readonly<Record<string, unknown>> | null
}

/** The sender is unknown, because the request was refused before it was read. */
export function unreadEvent({ call, code, why }: UnreadRequest): IdentityEvent & { readonly code: ErrorCode } {
  const evidence = { call: call.slice(0, LIMITS.operatorTextCharacters) }
  return { event: 'request-refused', who: 'unknown', why, code, evidence }
}
