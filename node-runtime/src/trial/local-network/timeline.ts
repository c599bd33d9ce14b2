/**
 * The times of events, from the logs of the nodes: Unix ms with a fraction, all from one machine. Only this file knows the names of the
 * events.
 */
import type { NodeFiles } from '../../operator/network/init.ts'
import type { LoggedEvent } from './node-process.ts'

const SUSPICION: ReadonlySet<string> = new Set(['suspected', 'claiming'])
const GRANT: ReadonlySet<string> = new Set(['granted', 'promoted'])
const RECOVERED: ReadonlySet<string> = new Set(['recovery-ended'])
const MEMBERS_CHANGED = 'members-changed'
const DECIDED = 'decided'
/** Limit of stored events. `decided` events are not stored, only counted. */
const EVENTS_KEPT = 10_000
/** Some hours of blocks. */
export const HEIGHTS_KEPT = 100_000

export interface ClusterEpoch {
  readonly cluster: string
  readonly epoch: number
}

export interface TimedEvent {
  readonly name: string
  readonly atMs: number
  readonly node: string
  readonly cluster: string
  readonly epoch: number | undefined
  /** The master has restarted and continues with its old epoch, so this is not a switch. */
  readonly resumed: boolean
}

export class Timeline {
  readonly #events: TimedEvent[] = []
  /** Height → time at which the first node decided it. */
  readonly #decidedAt = new Map<number, number>()
  /** The same for each cluster. */
  readonly #decidedBy = new Map<number, Record<string, number>>()
  #height = 0

  record(placed: NodeFiles, logged: LoggedEvent): void {
    if (logged.event === DECIDED) {
      if (typeof logged.height === 'number') this.#decided(logged.height, placed.cluster, logged.at)
      return
    }
    this.#events.push({
      name: logged.event,
      atMs: logged.at,
      node: placed.node,
      cluster: placed.cluster,
      epoch: typeof logged.epoch === 'number' ? logged.epoch : undefined,
      resumed: logged.resumed === true,
    })
    if (this.#events.length > EVENTS_KEPT) this.#events.shift()
  }

  get height(): number {
    return this.#height
  }

  get events(): readonly TimedEvent[] {
    return this.#events
  }

  /** When the height was decided first: by any cluster, or by this one. */
  decidedAtMs(height: number, cluster?: string): number | undefined {
    return cluster === undefined ? this.#decidedAt.get(height) : this.#decidedBy.get(height)?.[cluster]
  }

  /** Time of the first suspicion or claim in the cluster after `sinceMs`. */
  detectedAtMs(cluster: string, sinceMs: number): number | undefined {
    return this.#first(cluster, SUSPICION, sinceMs)?.atMs
  }

  /** Time at which a node of the cluster received the grant of `epoch`. */
  grantedAtMs(cluster: string, epoch: number, sinceMs: number): number | undefined {
    return this.#first(cluster, GRANT, sinceMs, epoch)?.atMs
  }

  /** Time at which the recovery of the cluster ended, so that its master could vote under `epoch`. */
  recoveredAtMs(cluster: string, epoch: number): number | undefined {
    return this.#first(cluster, RECOVERED, 0, epoch)?.atMs
  }

  /** The highest epoch that a node of the cluster was granted between the two times. */
  epochAfter(cluster: string, fromMs: number, toMs: number): number | undefined {
    const epochs = this.#events
      .filter((event) => event.cluster === cluster && GRANT.has(event.name))
      .filter(({ atMs }) => atMs >= fromMs && atMs <= toMs)
      .map(({ epoch }) => epoch)
      .filter((epoch) => epoch !== undefined)
    return epochs.length === 0 ? undefined : Math.max(...epochs)
  }

  /** Whether the cluster has had a new master with a higher epoch. */
  isPromotedAbove(cluster: string, epoch: number): boolean {
    return this.promotions(0).some((event) => event.cluster === cluster && (event.epoch ?? 0) > epoch)
  }

  /** Whether a node has got the proof of a change of the members since then. */
  hasChangedMembers(sinceMs: number): boolean {
    return this.#events.some(({ name, atMs }) => name === MEMBERS_CHANGED && atMs >= sinceMs)
  }

  /** All switches, in order. */
  promotions(sinceMs: number): TimedEvent[] {
    return this.#events.filter(({ name, atMs, resumed }) => name === 'promoted' && !resumed && atMs >= sinceMs)
  }

  /** The first height whose first decision came after `sinceMs`. */
  nextDecision(sinceMs: number): { readonly height: number; readonly atMs: number } | undefined {
    let next: { height: number; atMs: number } | undefined
    for (const [height, atMs] of this.#decidedAt) {
      if (atMs > sinceMs && (next === undefined || atMs < next.atMs)) next = { height, atMs }
    }
    return next
  }

  /** The longest time between two decisions in this period. Its start and end count as decisions. */
  longestGapMs(fromMs: number, toMs: number): number {
    const times = [...this.#decidedAt.values()].filter((atMs) => atMs > fromMs && atMs < toMs).sort((a, b) => a - b)
    return [...times, toMs].reduce(
      ({ last, longest }, atMs) => ({ last: atMs, longest: Math.max(longest, atMs - last) }),
      { last: fromMs, longest: 0 },
    ).longest
  }

  #first(cluster: string, names: ReadonlySet<string>, sinceMs: number, epoch?: number): TimedEvent | undefined {
    return this.#events
      .filter((event) => event.cluster === cluster && names.has(event.name) && event.atMs >= sinceMs)
      .filter((event) => epoch === undefined || event.epoch === epoch)
      .sort((a, b) => a.atMs - b.atMs)[0]
  }

  #decided(height: number, cluster: string, atMs: number): void {
    if (height <= this.#height - HEIGHTS_KEPT) return
    this.#decidedAt.delete(height - HEIGHTS_KEPT)
    this.#decidedBy.delete(height - HEIGHTS_KEPT)
    this.#decidedBy.set(height, { [cluster]: atMs, ...this.#decidedBy.get(height) })
    const known = this.#decidedAt.get(height)
    if (known === undefined || atMs < known) this.#decidedAt.set(height, atMs)
    this.#height = Math.max(this.#height, height)
  }
}
