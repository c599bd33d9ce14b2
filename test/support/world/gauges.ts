/** What one process measures. The daemon's own classes make the figures, from the commits, timers and pings of the world. */
import type { NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { Measured } from '@baton/shared/core/node/io'
import type { NodeEngine } from '@baton/shared/formats/engine-report'
import { CommitTimes } from '../../../node-runtime/src/daemon/mastership/commit-times.ts'
import { PROBE_MS, ProcessorWait } from '../../../node-runtime/src/platform/processor-wait.ts'
import { PINGS, RoundTrip } from '../../../node-runtime/src/platform/round-trip.ts'
import type { Host } from './host.ts'
import type { Links } from './links.ts'

export const NOTHING_MEASURED: Measured = {
  kind: 'measured',
  diskMs: null,
  processorMs: null,
  lateMs: 0,
  roundTripsMs: new Map(),
  usualTrips: new Map(),
  isSignerSlow: false,
  isFull: false,
  unserved: [],
  engines: [],
}

export class Gauges {
  readonly #host: Host
  readonly #links: Links
  readonly #engines: () => readonly NodeEngine[]
  readonly #commits = new CommitTimes()
  readonly #processor = new ProcessorWait()
  /** By link. */
  readonly #roundTrips = new WeakMap<object, RoundTrip>()
  #probedAt = 0

  constructor(host: Host, links: Links, engines: () => readonly NodeEngine[]) {
    this.#host = host
    this.#links = links
    this.#engines = engines
    host.onCommit = (ms) => {
      this.#commits.add({ at: host.clock.now(), ms, waitedMs: ms })
      // The daemon's thread joins a sync that takes longer.
      if (ms > LIMITS.backgroundSyncMs) this.#commits.blocked(ms - LIMITS.backgroundSyncMs)
    }
  }

  read(): Measured {
    const host = this.#host
    const peers = this.#links.peersOf(host)
    // One probe stands for those of the whole second.
    const lateMs = Math.max(host.slowness.processorMs, host.state.election.tickLateMs)
    this.#probedAt += PROBE_MS + host.slowness.processorMs
    this.#processor.probe(this.#probedAt, 0)
    const roundTrips = peers.flatMap((peer): [NodeId, RoundTrip][] => {
      const trip = this.#ping(peer)
      return trip === null ? [] : [[peer.node, trip]]
    })
    const syncSet = host.state.election.view?.syncSet ?? []
    const probed = syncSet.includes(host.node) ? peers.filter(({ node }) => syncSet.includes(node)) : []
    return {
      ...NOTHING_MEASURED,
      diskMs: this.#commits.diskMs(host.clock.now()),
      processorMs: this.#processor.takeMs(),
      lateMs,
      roundTripsMs: new Map(roundTrips.map(([node, trip]) => [node, trip.ofLast(PINGS)!])),
      usualTrips: new Map(roundTrips.map(([node, trip]) => [node, trip.usual])),
      isSignerSlow: host.isSignerSlow,
      unserved: [host, ...probed].flatMap(({ node, isApiHung }) => (isApiHung ? node : [])),
      engines: this.#engines(),
    }
  }

  #ping(peer: Host): RoundTrip | null {
    const link = this.#links.linkOf(this.#host, peer.node)
    if (link === undefined) return null
    const roundTrip = this.#roundTrips.get(link) ?? new RoundTrip()
    this.#roundTrips.set(link, roundTrip)
    do roundTrip.answered(this.#links.pingMs(this.#host, peer))
    while (roundTrip.ms === null)
    return roundTrip
  }
}
