import { unreachable } from '@baton/shared/base/assert'
import { isoDate } from '@baton/shared/base/iso-date'
import { describeContinuation } from '@baton/shared/formats/members/continuation'
import { describeChange } from '@baton/shared/insight/describe-change'
import type { AnyNotice } from '@baton/shared/trust/notice-book'
import type { Notice } from '@baton/shared/trust/notices'
import type { IdentityEvent } from './authority/sessions/identity-events.ts'

/** RG11: the event for a new notice of an owner, a change of the members, or a continuation. */
export function noticeEvent(notice: AnyNotice): IdentityEvent {
  if (notice.kind === 'change') {
    const { change, height, signers } = notice.payload
    const who = signers.length === 0 ? 'the chain' : `owners of ${signers.join(', ')}`
    const evidence = { ...change.what, number: change.number, height }
    return { event: 'members-changed', who, why: describeChange(notice.payload), code: null, evidence }
  }
  if (notice.kind === 'continuation') {
    const { payload } = notice
    const who = payload.signers.map(({ cluster }) => cluster).join(', ')
    return { event: 'chain-continued', who, why: describeContinuation(payload), code: null, evidence: { ...payload } }
  }
  const { kind, payload } = notice
  const why = whyOf(notice)
  return { event: 'notice', who: `owner of ${payload.cluster}`, why, code: null, evidence: { kind, ...payload } }
}

function whyOf({ kind, payload }: Notice): string {
  switch (kind) {
    case 'revocation':
      return payload.reason
    case 'authorityKeys':
      return `authority keys, change ${payload.sequence}`
    case 'ownerRotation':
      return `owner key ${payload.from} is replaced by ${payload.to} and stays valid until ${isoDate(payload.until)}`
    case 'memberKey':
      return `the key ${payload.from} of the arbiter node ${payload.node} is replaced by ${payload.to}: ${payload.reason}`
    case 'policy':
      return `policy ${payload.sequence}: ${payload.reason}`
    default:
      return unreachable(kind)
  }
}
