/** RG6, RG8, RG9, RG10, EL8: checks whether the registry was allowed to make a grant, from what it had recorded and heard before. */

import type { ClusterId, NodeId } from '@baton/shared/base/ids'
import { masterLastHeard } from '@baton/shared/core/mastership/registry/eligibility/hearing'
import type { RegistryInput, RegistryStep } from '@baton/shared/core/mastership/registry/messages'
import type { FoundedRegistry, RegistryState } from '@baton/shared/core/mastership/registry/types'
import type { Grant } from '@baton/shared/formats/statements/types'
import { isFrozen, type Scene } from './scene.ts'

type Claiming = Extract<RegistryInput, { kind: 'claim' }>
type Acting = Extract<RegistryInput, { kind: 'operator' }>

interface Plan {
  readonly id: string
  /** Null: any node. */
  readonly to: NodeId | null
  readonly at: number
  /** A split or the errors of the master demand it (SP2, PL3). */
  readonly isForced?: true
}

/** Events that accept an operator's request for a switch. */
const TAKEN: ReadonlySet<string> = new Set(['switchover-asked', 'switchover-due'])

/** Earlier than any clock: a wall clock that was set back may be below 0. */
const LONG_AGO = Number.NEGATIVE_INFINITY

/** Clocks of machines differ by at most 500 ppm. */
const CLOCK_SLACK_MS = 20

export class Rulings {
  readonly #scene: Scene
  /** When each node last reported an intact log to its authority, by the authority's clock, unless it has since reported that it must re-sync. */
  readonly #reported = new Map<NodeId, number>()
  /** The last switch of each cluster: which node was replaced, and when. */
  readonly #switched = new Map<ClusterId, { readonly from: NodeId; readonly at: number }>()

  /** The planned switch that an operator, the master or the directory has requested for each cluster. */
  readonly #planned = new Map<ClusterId, Plan>()

  constructor(scene: Scene) {
    this.#scene = scene
  }

  stepped(cluster: ClusterId, before: RegistryState, input: RegistryInput, step: RegistryStep): void {
    const { registry, hearing } = before
    if (registry.status !== 'founded') return
    const { clock } = this.#scene.authorities.get(cluster)!
    if (input.kind === 'report' && step.rejected === undefined) {
      const { state, alive } = this.#scene.hosts.get(input.node)!
      if (alive && state.log.resync === null) this.#reported.set(input.node, clock.now())
      else if (input.report.complete === false) this.#reported.delete(input.node)
    }
    this.#marked(registry, input, step)
    if (input.kind === 'operator') this.#asked(cluster, input, step, clock.wall())
    if (input.kind === 'switchover' && step.rejected === undefined) {
      this.#planned.set(cluster, { id: input.id, to: input.to, at: clock.wall() })
    }
    if (step.events.some(({ event }) => event === 'side-chosen' || event === 'master-failed'))
      this.#moved(before, input, step)
    if (step.events.some(({ event }) => event === 'switchover-due')) this.#fallsDue(cluster, clock.wall())
    for (const write of step.write) {
      if (write.kind !== 'grant' || input.kind !== 'claim') continue
      this.#granted(registry, write.grant)
      const isLost = input.claim.evidence.kind === 'lost'
      if (isLost && registry.recovery === null && registry.dataLoss === null) {
        this.#silence(registry, write.grant.node, clock.now())
      }
      if (isLost && !write.grant.recovering) {
        const what = `${write.grant.node} reports that it lacks the entries of its cluster, but is granted as clean`
        this.#scene.breach('RG6 a node that lost its log is granted as recovering', what)
      }
      const left = hearing.sessions.get(registry.master)?.state === 'closed'
      const heardAt = masterLastHeard(registry, hearing)
      const heard = heardAt !== null && clock.now() - heardAt < registry.policy.masterTtlMs
      if (!left && heard) this.#settled(registry, input, clock.wall())
      this.#carriedOut(cluster, input, clock.wall())
      if (write.grant.node !== registry.master) this.#switched.set(cluster, { from: registry.master, at: clock.wall() })
    }
  }

  #granted(registry: FoundedRegistry, grant: Pick<Grant, 'node' | 'recovering'>): void {
    const wall = this.#scene.authorities.get(registry.cluster)!.clock.wall()
    const { node } = grant
    const other = node !== registry.master
    if (isFrozen(registry)) this.#scene.breach('RG8 a frozen registry makes no grant', `${node} is granted`)
    if (other && registry.bars.includes(node)) {
      this.#scene.breach('RG9 a barred node is not elected', `${node} is granted although it is quarantined`)
    }
    if (other && registry.pause !== null && wall < registry.pause.until) {
      this.#scene.breach(
        'RG10 no switch during a pause',
        `${node} is granted while ${registry.pause.by} has paused switches`,
      )
    }
    if (registry.recovery !== null && !grant.recovering) {
      this.#scene.breach('RG6 a cluster recovers until the end is recorded', `${node} is granted as clean`)
    }
  }

  /** The settle time applies only while the master runs: not after it has resigned and left, or is no longer heard as master. */
  #settled(registry: FoundedRegistry, { claim, resignation }: Claiming, wall: number): void {
    const { node, evidence } = claim
    const last = this.#switched.get(registry.cluster)
    const isForced = registry.orders.length > 0 || resignation?.unable === true
    const unforced = (evidence.kind === 'resigned' || evidence.kind === 'planned') && !isForced
    const back = unforced && last?.from === node && this.#planned.get(registry.cluster)?.isForced !== true
    if (!back || wall < last.at || wall - last.at >= registry.policy.settleTimeMs) return
    this.#scene.breach(
      'EL8 no switch back within the settle time',
      `${node} is master again after ${wall - last.at} ms`,
    )
  }

  #asked(cluster: ClusterId, { action }: Acting, { events }: RegistryStep, wall: number): void {
    if (action.act === 'switchover' && events.some(({ event }) => TAKEN.has(event))) {
      this.#planned.set(cluster, { id: action.id, to: action.to, at: Math.max(action.at, wall) })
    }
    if (action.act === 'cancel-switchover') this.#planned.delete(cluster)
  }

  /** A master is moved only if it reports that it is stranded, or to a standby that has reported its error. */
  #moved({ hearing }: RegistryState, input: RegistryInput, { state: { registry } }: RegistryStep): void {
    if (registry.status !== 'founded' || registry.switchover?.to == null) return
    const { id, to } = registry.switchover
    this.#planned.set(registry.cluster, { id, to, at: LONG_AGO, isForced: true })
    if (input.kind === 'masterError' && input.node === to && input.couldDoBetter) return
    const report = hearing.reports.get(registry.master)
    if (report?.stranded === true) return
    this.#scene.breach(
      'SP3 a master moves only on the word of its own cluster',
      `${registry.master} is to be replaced by ${to}`,
    )
  }

  /** After this, no grant is too early. Arbiter nodes (MJ1) have different clocks, and one of them has reached the time. */
  #fallsDue(cluster: ClusterId, wall: number): void {
    const planned = this.#planned.get(cluster)
    if (planned !== undefined && wall >= planned.at) this.#planned.set(cluster, { ...planned, at: LONG_AGO })
  }

  /** A planned switch replaces a running master only with the requested node and not before the requested time. Any grant ends the request. */
  #carriedOut(cluster: ClusterId, { claim: { node, evidence } }: Claiming, wall: number): void {
    const planned = this.#planned.get(cluster)
    this.#planned.delete(cluster)
    if (evidence.kind !== 'planned') return
    const named = planned?.id === evidence.switchover && (planned.to === null || planned.to === node)
    if (named && wall >= planned.at) return
    const what = named ? `${planned.at - wall} ms before its time` : 'without a request'
    this.#scene.breach('EL8 a planned switch matches its request', `${node} is granted as planned switch, ${what}`)
  }

  /** RG6: no electable node of the sync set has reported for `recoverAfter`. */
  #silence({ syncSet, policy, bars, nodes }: FoundedRegistry, granted: NodeId, now: number): void {
    for (const node of syncSet) {
      const at = this.#reported.get(node)
      const barred = bars.includes(node) || nodes.get(node)?.revoked === true
      const lost = barred || this.#scene.hosts.get(node)!.wiped
      if (at === undefined || lost || now - at >= policy.recoverAfterMs - CLOCK_SLACK_MS) continue
      const what = `${granted} recovers although ${node} reported ${Math.round(now - at)} ms ago`
      this.#scene.breach('RG6 recovery waits until the sync set is silent', what)
    }
  }

  #marked(before: FoundedRegistry, input: RegistryInput, { state: { registry } }: RegistryStep): void {
    if (before.recovery === null || registry.status !== 'founded' || registry.recovery !== null) return
    const ends = input.kind === 'recovered' || input.kind === 'shown' || input.kind === 'directoryKnows'
    const overridden = input.kind === 'operator'
    if (ends || overridden) return
    this.#scene.breach(
      'RG6 a cluster recovers until the end is recorded',
      `a ${input.kind} ends the recovery of ${before.cluster}`,
    )
  }
}
