/** What people want to know from the reports of nodes, and the registry does not keep: heights, lag, and how long a master was missing. In memory only. */

import type { Clock } from '@baton/shared/base/clock'
import type { Instant, NodeId } from '@baton/shared/base/ids'
import { hasRestarted, logIsShort } from '@baton/shared/core/mastership/registry/eligibility/electable'
import { masterLastHeard } from '@baton/shared/core/mastership/registry/eligibility/hearing'
import type { RegistryEvent } from '@baton/shared/core/mastership/registry/messages'
import { freshReport } from '@baton/shared/core/mastership/registry/nodes/cut'
import {
  heardInSessionAt,
  reportedWait,
  silentAfterMs,
  standbyLastHeard,
} from '@baton/shared/core/mastership/registry/operators/presence'
import type { FoundedRegistry, Hearing, RegistryState } from '@baton/shared/core/mastership/registry/types'
import type { EngineReport, NodeEngine } from '@baton/shared/formats/engine-report'
import { patienceMs } from '@baton/shared/formats/genesis/waits'
import type { HealthReason } from '@baton/shared/formats/health'
import { LINKING_MS, namesOf, type SeenNode, type Takeover } from '@baton/shared/insight/overview'
import type { MeasuredEvent } from '@baton/shared/insight/switches'
import type { SeenCluster } from '../../authority-api.ts'

export class Sightings {
  readonly #state: () => RegistryState
  readonly #clock: Clock
  /** One entry for each node of the registry at most. `since`: when it first reported this height. */
  readonly #heights = new Map<
    NodeId,
    { readonly height: number; readonly lag: number; readonly since: Instant; readonly at: Instant }
  >()
  readonly #engines = new Map<NodeId, { readonly report: EngineReport; readonly at: Instant }>()
  /** The states at the last report of this epoch and of the one before: arbiter nodes may tell of a grant after its registry (MJ1). */
  #states: readonly RegistryState[] = []
  #takeover: (Omit<Takeover, 'msAgo'> & { readonly epoch: number | null; readonly at: Instant }) | null = null

  constructor(state: () => RegistryState, clock: Clock) {
    this.#state = state
    this.#clock = clock
  }

  /** Nodes report at different times. So the lag is taken now, against heights that others had before, and is never too high. */
  reported(node: NodeId, height: number, engine: EngineReport | undefined): void {
    const before = this.#heights.get(node)
    const since = before?.height === height ? before.since : this.#clock.now()
    this.#heights.set(node, {
      height,
      lag: Math.max(0, (this.top()?.height ?? 0) - height),
      since,
      at: this.#clock.now(),
    })
    if (engine === undefined) this.#engines.delete(node)
    else this.#engines.set(node, { report: engine, at: this.#clock.now() })
    const state = this.#state()
    this.#states = [state, ...this.#states.filter((other) => epochOf(other) !== epochOf(state))].slice(0, 2)
  }

  /** SG8: the reports that are fresh. */
  engines(): readonly NodeEngine[] {
    return [...this.#engines.keys()].flatMap((node) => {
      const report = this.#engineOf(node)
      return report === undefined ? [] : [{ node, ...report }]
    })
  }

  #engineOf(node: NodeId): EngineReport | undefined {
    const { registry, hearing } = this.#state()
    const told = this.#engines.get(node)
    if (told === undefined || registry.status !== 'founded' || heardInSessionAt(hearing, node) === null)
      return undefined
    return this.#clock.now() - told.at < silentAfterMs(registry) ? told.report : undefined
  }

  top(): SeenCluster['top'] {
    const [top] = [...this.#heights.values()].sort((a, b) => b.height - a.height || a.since - b.since)
    return top === undefined ? null : { height: top.height, forMs: Math.round(this.#clock.now() - top.since) }
  }

  see(registry: FoundedRegistry, node: NodeId): SeenNode {
    const { hearing } = this.#state()
    const session = hearing.sessions.get(node)
    const registered = registry.nodes.get(node)
    // RG8: the registry ignores a report that contradicts it, and yet that node runs.
    const reportedAt = session?.state === 'open' ? this.#heights.get(node)?.at : undefined
    const itself = Math.max(heardInSessionAt(hearing, node) ?? -Infinity, reportedAt ?? -Infinity)
    // A master that only its standby hears still votes, and a standby that only its master hears can take over (RG12).
    const byOthers =
      (node === registry.master ? masterLastHeard : standbyLastHeard)(registry, hearing, node) ?? -Infinity
    const now = this.#clock.now()
    const up = now - Math.max(itself, byOthers) < silentAfterMs(registry)
    const { height = null, lag = null } = this.#heights.get(node) ?? {}
    const engine = this.#engineOf(node)
    const obstacles = namesOf({
      revoked: registered?.revoked === true,
      expired: registered !== undefined && this.#clock.wallNow() >= registered.expiresAt,
      'log-incomplete': logIsShort(hearing, node),
      restarted: node !== registry.master && hasRestarted(hearing, node),
      'no-session': session?.state !== 'open',
      unelectable: (this.#engines.get(node)?.report.problem ?? null) !== null,
    })
    const lastSign = Math.max(byOthers, hearing.reports.get(node)?.at ?? -Infinity, session?.at ?? hearing.startedAt)
    const report = freshReport(registry, hearing, node, now)
    const health: HealthReason[] = []
    if (engine !== undefined && engine.problem !== null) {
      const code = engine.kind === 'missing' ? 'engine-missing' : 'engine-behind'
      health.push({ code, why: engine.problem, cause: engine.cause })
    }
    if (isDeafStandby(registry, hearing, node, now))
      health.push({ code: 'not-following', why: 'this node does not hear its master' })
    // The first report of a session names no round trip, and its links may still be opening.
    const told = report === null || (report.links ?? report.roundTripMs) === null ? {} : { links: report.links ?? null }
    const waits = reportedWait(registry, hearing, node, now) ?? undefined
    return {
      up,
      unheardMs: Math.round(now - lastSign),
      ...told,
      ...(session?.state === 'open' && now - session.at < LINKING_MS && { isLinking: true }),
      ...(report === null ? {} : { policyNumber: report.policy }),
      waits,
      ...(node === registry.master && this.#takeoverIn(registry)),
      height,
      lag: up ? lag : null,
      obstacles,
      engine,
      health,
    }
  }

  #takeoverIn(registry: FoundedRegistry): Pick<SeenNode, 'takeover'> {
    if (this.#takeover?.epoch !== registry.epoch) return {}
    const { from, cause, withinMs, at } = this.#takeover
    return { takeover: { from, cause, withinMs, msAgo: Math.round(this.#clock.now() - at) } }
  }

  /** Adds to a grant the time since the last sign of life of the old master. Other events stay as they are. */
  measured(event: RegistryEvent): MeasuredEvent {
    if (event.event !== 'granted' || event.evidence?.kind !== 'claim') return event
    const { epoch } = event.after
    const before = [this.#state(), ...this.#states].find((state) => epochOf(state) + 1 === epoch)
    if (before?.registry.status !== 'founded') return event
    const [from, cause] = [before.registry.master, event.evidence.given?.kind]
    const outageMs = this.#outageMs(before.registry, before.hearing, event.who as NodeId, cause)
    if (cause !== 'own' && from !== event.who)
      this.#takeover = { from, cause, withinMs: outageMs, epoch, at: this.#clock.now() }
    return { ...event, outageMs }
  }

  #outageMs(registry: FoundedRegistry, hearing: Hearing, to: NodeId, kind: string): number | null {
    // A restarted master has reported again before its claim, so its last sign of life says nothing.
    if (kind === 'own') return null
    const now = this.#clock.now()
    const heard = masterLastHeard(registry, hearing)
    // If the claimant has not reported either, it was the control plane that heard nothing.
    const claimant = hearing.reports.get(to)
    if (heard === null || claimant === undefined || now - claimant.at > silentAfterMs(registry)) return null
    const { master, policy } = registry
    // SP2: a stranded master is heard until the grant, but has completed nothing since it lost its standby.
    if (kind === 'planned' && hearing.reports.get(master)?.stranded === true && claimant.heardMasterMs !== null)
      return Math.round(now - claimant.at + claimant.heardMasterMs)
    if ((kind === 'planned' || kind === 'ordered') && now - heard < policy.masterTtlMs) return 0
    // The socket of a process closes when it dies, which is more exact than its last report.
    const session = this.#state().hearing.sessions.get(master)
    const died = session?.state === 'closed' && session.at - heard < policy.masterTtlMs / 2 ? session.at : heard
    return Math.max(1, Math.round(now - Math.max(heard, died)))
  }
}

/** Both report, but the standby does not hear the master. */
function isDeafStandby(registry: FoundedRegistry, hearing: Hearing, node: NodeId, now: Instant): boolean {
  const { master, syncSet, policy } = registry
  if (node === master || !syncSet.includes(node) || freshReport(registry, hearing, master, now) === null) return false
  return (freshReport(registry, hearing, node, now)?.heardMasterMs ?? 0) >= patienceMs(policy)
}

function epochOf({ registry }: RegistryState): number {
  return registry.status === 'founded' ? registry.epoch : 0
}
