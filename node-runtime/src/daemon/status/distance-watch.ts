/** The round trips from this node to the sites and to the control plane, and whether its timings allow for them. */

import type { Instant, SiteId } from '@baton/shared/base/ids'
import { TIMING_PRESETS } from '@baton/shared/formats/genesis/genesis'
import { patienceMs } from '@baton/shared/formats/genesis/waits'
import type { RoundTrips } from '@baton/shared/insight/overview'
import type { ControlLink } from '@baton/shared/wire/control-link'
import type { PeerLinks } from '@baton/shared/wire/peer-links'
import type { MastershipFeature } from '../mastership/mastership.ts'
import type { Node } from '../node.ts'
import type { Timing } from '../policy-in-force.ts'

export interface DistanceWatchPorts {
  readonly timing: () => Timing
  readonly links: Pick<PeerLinks, 'open' | 'roundTripMs'>
  readonly control: Pick<ControlLink, 'roundTripMs'>
  /** False if the cluster is its own arbiter: then nothing waits for the control plane. */
  readonly needsControlPlane: boolean
  readonly now: () => Instant
}

/** The first answers on a new link may all be late, because nodes that start together keep their hosts busy. */
const WARN_AFTER_MS = 15_000

export function watchDistances(node: Node, { control, arbiterNode }: MastershipFeature): void {
  const { timing, clock, metrics } = node
  const needsControlPlane = arbiterNode === null
  const watch = new DistanceWatch({ timing, links: node.links(), control, needsControlPlane, now: clock.now })
  node.alert('timing-tight', () => watch.alert())
  node.status('roundTrips', () => watch.roundTrips())
  node.on('metrics', () => {
    const { sites, controlPlaneMs } = watch.roundTrips()
    metrics.clear('baton_round_trip_seconds')
    for (const { site, ms } of sites) metrics.set('baton_round_trip_seconds', ms / 1_000, { to: `site ${site}` })
    if (controlPlaneMs !== null)
      metrics.set('baton_round_trip_seconds', controlPlaneMs / 1_000, { to: 'control plane' })
  })
}

export class DistanceWatch {
  readonly #ports: DistanceWatchPorts
  #tooFarSince: Instant | null = null

  constructor(ports: DistanceWatchPorts) {
    this.#ports = ports
  }

  /** For each site, its slowest link counts. */
  roundTrips(): RoundTrips {
    const { links, control } = this.#ports
    const slowest = new Map<SiteId, number>()
    for (const { node, certificate } of links.open()) {
      const ms = links.roundTripMs(node)
      if (ms !== null) slowest.set(certificate.site, Math.max(ms, slowest.get(certificate.site) ?? 0))
    }
    const sites = [...slowest].map(([site, ms]) => ({ site, ms: rounded(ms) }))
    return {
      sites: sites.sort((a, b) => (a.site < b.site ? -1 : 1)),
      controlPlaneMs: control.roundTripMs === null ? null : rounded(control.roundTripMs),
    }
  }

  /** The reason of an alert, or null. Must be called regularly. */
  alert(): string | null {
    const { timing, needsControlPlane, now } = this.#ports
    const { sites, controlPlaneMs } = this.roundTrips()
    const needed = { sites, controlPlaneMs: needsControlPlane ? controlPlaneMs : null }
    const ways = tooFar(timing(), needed)
    this.#tooFarSince = ways.length === 0 ? null : (this.#tooFarSince ?? now())
    if (this.#tooFarSince === null || now() - this.#tooFarSince < WARN_AFTER_MS) return null
    const [preset] = fittingPresets(needed)
    const fits = preset === undefined ? 'No preset allows for that' : `The preset ${preset} fits`
    return `the round trip ${ways.join(', and ')}: expect repeated rounds and needless switches. ${fits}`
  }
}

/**
 * A pre-vote waits one heartbeat for the answers of peers (EL3). The timeouts of votes are at least two heartbeats, which must cover the way to a standby and
 * back, and then to the other masters. The answer to a master's report must come before the answer to its last one is too old (RG3).
 */
export function tooFar(timing: Timing, { sites, controlPlaneMs }: RoundTrips): readonly string[] {
  const toControlPlaneMs = Math.floor(patienceMs(timing) - timing.masterTtlMs / 3)
  const ways = [
    ...sites.map(({ site, ms }) => ({ to: `site ${site}`, ms, limitMs: timing.heartbeatMs })),
    { to: 'the control plane', ms: controlPlaneMs ?? 0, limitMs: toControlPlaneMs },
  ]
  return ways
    .filter(({ ms, limitMs }) => ms > limitMs)
    .map(({ to, ms, limitMs }) => `to ${to} takes ${Math.round(ms)} ms, but the timings allow ${limitMs} ms`)
}

/** The fastest first. */
export function fittingPresets(roundTrips: RoundTrips): readonly string[] {
  return Object.entries(TIMING_PRESETS).flatMap(([name, timing]) =>
    tooFar(timing, roundTrips).length === 0 ? name : [],
  )
}

function rounded(ms: number): number {
  return Math.round(ms * 10) / 10
}
