/** Who belongs to the network, and whether this process is the only one with its key. */
import { Membership, type MembershipPorts } from '../membership/membership.ts'
import { TwinWatch, type TwinWatchPorts } from '../membership/twins/twin-watch.ts'
import type { Base } from './base.ts'

export interface IdentityPart {
  readonly membership: Membership
  readonly twins: TwinWatch
  start(): void
  stop(): void
}

export interface IdentityNeeds
  extends Pick<MembershipPorts, 'state' | 'enqueue' | 'links' | 'wire' | 'authority'>,
    Pick<TwinWatchPorts, 'alerts' | 'fail'> {}

/** Calls nothing of `needs` before its start. */
export async function identityPart(base: Base, needs: IdentityNeeds): Promise<IdentityPart> {
  const { config, log, clock, notices, identity, credentials, refusals } = base
  const { state, enqueue, links, wire, authority, alerts, fail } = needs
  const membership = await Membership.open({
    noteRenewal: (why) => base.work.note('renewal', why),
    noteMembers: (why) => base.work.note('members', why),
    store: base.store,
    now: clock.now,
    config,
    identity,
    renewed(next) {
      base.kept.identity = next
    },
    notices,
    state,
    links,
    wire,
    wallNow: clock.wallNow,
    verify: (certificate) => credentials.certificate(certificate),
    enqueue,
    authority,
    log,
    refusals,
  })
  const twins = new TwinWatch({ config, timing: base.timing, log, fail, membership, links, alerts })
  return {
    membership,
    twins,
    start: () => membership.start(),
    stop() {
      membership.stop()
      twins.stop()
    },
  }
}
