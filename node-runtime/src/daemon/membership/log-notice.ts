import { unreachable } from '@baton/shared/base/assert'
import { isoDate } from '@baton/shared/base/iso-date'
import type { Log } from '@baton/shared/base/log'
import { describeContinuation } from '@baton/shared/formats/members/continuation'
import { describeChange } from '@baton/shared/insight/describe-change'
import type { AnyNotice } from '@baton/shared/trust/notice-book'

/** Logs a notice of an owner or of the chain, for the operator of this host. */
export function logNotice(log: Log, notice: AnyNotice): void {
  if (notice.kind === 'change') {
    const { change, height, signers } = notice.payload
    const fields = { event: 'members-changed', number: change.number, kind: change.what.kind, height, signers }
    log.warn(fields, describeChange(notice.payload))
    return
  }
  if (notice.kind === 'continuation') {
    const { height, block, next } = notice.payload
    log.warn({ event: 'chain-continued', height, block, next }, describeContinuation(notice.payload))
    return
  }
  const { kind, payload } = notice
  const { cluster } = payload
  switch (kind) {
    case 'revocation': {
      const { subject, reason } = payload
      const what = subject.kind === 'node' ? subject.node : subject.kind === 'token' ? subject.token : subject.operator
      const fields = { event: 'revoked', of: cluster, kind: subject.kind, what, reason }
      log.warn(fields, `the owner of ${cluster} has revoked ${subject.kind} ${what}: ${reason}`)
      return
    }
    case 'authorityKeys': {
      const { sequence, keys } = payload
      const fields = { event: 'authority-keys', of: cluster, sequence, keys }
      log.warn(fields, `the owner of ${cluster} agrees to new keys of the authority (change ${sequence})`)
      return
    }
    case 'ownerRotation': {
      const { sequence, from, to, until } = payload
      const fields = { event: 'owner-key', of: cluster, sequence, from, to, until }
      const end = isoDate(until)
      log.warn(
        fields,
        `the owner of ${cluster} has replaced its key ${from} with ${to}; the old key is valid until ${end}`,
      )
      return
    }
    case 'memberKey': {
      const { node, sequence, from, to, reason } = payload
      const fields = { event: 'member-key', of: cluster, what: node, sequence, from, to, reason }
      log.warn(
        fields,
        `the owner of ${cluster} has replaced the key ${from} of its arbiter node ${node} with ${to}: ${reason}`,
      )
      return
    }
    case 'policy': {
      const { sequence, policy, reason } = payload
      const fields = { event: 'policy', of: cluster, sequence, policy, reason }
      log.info(fields, `the owner of ${cluster} has signed policy ${sequence} for its cluster: ${reason}`)
      return
    }
    default:
      unreachable(kind)
  }
}
