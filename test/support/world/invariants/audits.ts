/** NW4, NW5: checks who is charged with errors and ordered out, against what was reported to the directory and what the nodes really did. */

import { type ClusterId, compareTokens, formatToken, type Token } from '@baton/shared/base/ids'
import { faultsTolerated } from '@baton/shared/base/quorum'
import type {
  ActiveOrder,
  AuditEvent,
  AuditInput,
  AuditStep,
  Reporter,
} from '@baton/shared/core/mastership/audit/types'
import { AUDIT_DEFAULTS } from '@baton/shared/formats/genesis/audit-policy'
import type { ResultReport } from '@baton/shared/formats/statements/types'
import type { Host } from '../host.ts'
import { ErrorCount } from './error-count.ts'
import type { Scene } from './scene.ts'

export class Audits {
  readonly #scene: Scene
  #errors: ErrorCount | null = null
  #activeOrder: { readonly id: string; readonly by: Reporter } | null = null
  /** When each cluster last reached the threshold. */
  readonly #passed = new Map<ClusterId, number>()
  /** Masterships with an order to be replaced. If an operator or the registry has ended that order, it is not given again. */
  readonly #orderedOut = new Set<string>()
  /** Masterships that reported while their node computed wrong results. */
  readonly #mistaken = new Set<string>()

  constructor(scene: Scene) {
    this.#scene = scene
  }

  /** Records what a host really computed when it reports. */
  reports({ miscounts }: Host, report: ResultReport): void {
    if (miscounts) this.#mistaken.add(nameOf(report))
  }

  /** The audit has lost everything but the active order. */
  restarted(activeOrder: ActiveOrder | null): void {
    this.#errors = null
    this.#passed.clear()
    this.#orderedOut.clear()
    this.#activeOrder = activeOrder === null ? null : { id: activeOrder.order.id, by: activeOrder.by }
  }

  stepped(input: AuditInput, step: AuditStep): void {
    const { policy } = step.state
    this.#errors ??= new ErrorCount({ ...AUDIT_DEFAULTS, ...policy })
    const errors = this.#errors
    errors.follow(this.#scene.voters.series.slice(0, step.state.members.changes.length + 1))
    const clusters = errors.voters
    for (const cluster of this.#passed.keys()) if (!clusters.includes(cluster)) this.#passed.delete(cluster)
    if (this.#activeOrder !== null && !clusters.includes(this.#activeOrder.by.cluster)) this.#activeOrder = null
    const now = this.#scene.now()
    const below = clusters.filter((cluster) => errors.score(cluster, now) < policy.threshold)
    errors.take(input, now)
    for (const cluster of below) if (errors.score(cluster, now) >= policy.threshold) this.#passed.set(cluster, now)
    for (const [cluster, at] of this.#passed) if (now - at >= policy.windowMs) this.#passed.delete(cluster)
    this.#endActiveOrder(input, step)
    for (const event of step.events) this.#found(event)
    this.#ordered(step)
    this.#orderedAtOnce(step)
  }

  /** A charge needs a proof or reports of more than f other clusters. One of these is correct, so a healthy master is never charged. */
  #found(event: AuditEvent): void {
    if (!('by' in event) || event.event === 'threshold-passed' || event.event === 'missed-votes') return
    const { by } = event
    const host = this.#scene.hosts.get(by.node)!
    if (host.traitor || this.#mistaken.has(nameOf(by))) return
    const what = `${by.node} is charged with ${event.event}, but did nothing wrong`
    this.#scene.breach('NW4 a healthy master is not charged', what)
  }

  #ordered({ state, send }: AuditStep): void {
    const errors = this.#errors!
    const now = this.#scene.now()
    for (const each of send) {
      if (each.kind !== 'order' || each.order.id === this.#activeOrder?.id) continue
      const { cluster, order, bars } = each
      const by = errors.master(cluster)
      const score = errors.score(cluster, now)
      const rests = by?.node === order.node && score >= state.policy.threshold
      const barsRightly = !bars || errors.score(cluster, now, 'missed-votes') >= state.policy.threshold
      if (!rests || !barsRightly) {
        const what = `${order.node} is ordered out${bars ? ' and quarantined' : ''} for "${order.why}" at ${score} of ${state.policy.threshold}`
        this.#scene.breach('NW5 an order needs the threshold', what)
      }
      if (this.#activeOrder !== null) {
        this.#scene.breach(
          'NW5 only one order is active',
          `${order.id} is given while ${this.#activeOrder.id} is active`,
        )
      }
      if (by === undefined) continue
      this.#activeOrder = { id: order.id, by }
      this.#orderedOut.add(nameOf(by))
    }
  }

  /** Unless something prevents it, the error that reaches the threshold also causes the order. */
  #orderedAtOnce({ state }: AuditStep): void {
    const errors = this.#errors!
    const now = this.#scene.now()
    if (this.#activeOrder !== null || this.#passed.size > faultsTolerated(errors.voters.length)) return
    for (const cluster of this.#passed.keys()) {
      const score = errors.score(cluster, now)
      const by = errors.master(cluster)
      if (score < state.policy.threshold || by === undefined || this.#orderedOut.has(nameOf(by))) continue
      const what = `${by.node} has ${score} of ${state.policy.threshold} and no order is given`
      this.#scene.breach('NW5 reaching the threshold gives an order at once', what)
    }
  }

  #endActiveOrder(input: AuditInput, { state }: AuditStep): void {
    const activeOrder = this.#activeOrder
    if (activeOrder === null) return
    if (input.kind === 'orderEnded' && input.id === activeOrder.id) this.#activeOrder = null
    if (input.kind !== 'master' || !isAfter(input.by, activeOrder.by)) return
    this.#activeOrder = null
    if (state.activeOrder?.order.id !== activeOrder.id) return
    const what = `${activeOrder.id} is still active although ${input.by.node} has epoch ${formatToken(input.by)}`
    this.#scene.breach('NW5 an order ends with the switch', what)
  }
}

function nameOf(by: Pick<Reporter, 'node'> & Token): string {
  return `${by.node} ${formatToken(by)}`
}

function isAfter(by: Reporter, before: Reporter & Token): boolean {
  return by.cluster === before.cluster && compareTokens(by, before) > 0
}
