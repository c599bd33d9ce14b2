/** SP4, FL5, PL1: measures how fast this node is and what its cluster delivers, for the machine. */

import type { NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { explainSlow } from '@baton/shared/core/node/peers/speed'
import { onDiskWait } from '../../platform/disk-wait.ts'
import { PROBE_MS, ProcessorWait } from '../../platform/processor-wait.ts'
import { PINGS } from '../../platform/round-trip.ts'
import type { Engine } from '../engines/engine.ts'
import type { Node } from '../node.ts'
import { probeApis } from './api-probes.ts'
import { CommitTimes } from './commit-times.ts'

export function measureSpeed(
  node: Node,
  engine: Pick<Engine, 'isSignerSlow' | 'reports'>,
  isFull: (node: NodeId) => boolean,
): void {
  const commits = new CommitTimes()
  const processor = new ProcessorWait()
  const unserved = probeApis(node)
  node.on('committed', (ms, waitedMs) => commits.add({ at: node.clock.now(), ms, waitedMs }))
  onDiskWait((ms) => commits.blocked(ms))
  node.job({ everyMs: PROBE_MS }, () => {
    // Stalls of the disk count here too, so that they are found while no other node has a figure for its disk. Otherwise the disk is named first.
    processor.probe(node.clock.now())
    node.lateness.probe(node.clock.now())
  })
  node.job({ everyMs: LIMITS.measureEveryMs }, () => {
    const links = node.links()
    const peers = links.open()
    const roundTrips = peers.flatMap(({ node: peer }) => {
      const ms = links.roundTripMs(peer, PINGS)
      return ms === null ? [] : [[peer, ms] as const]
    })
    const usual = roundTrips.map(([peer, ms]) => [peer, Math.max(ms, links.usualTrip(peer).meanMs)] as const)
    node.enqueue({ kind: 'roundTrips', ms: new Map(usual) })
    node.enqueue({
      kind: 'measured',
      diskMs: commits.diskMs(node.clock.now()),
      processorMs: processor.takeMs(),
      lateMs: node.lateness.ms(node.clock.now()),
      roundTripsMs: new Map(roundTrips),
      usualTrips: new Map(peers.map((peer) => [peer.node, links.usualTrip(peer.node)])),
      isSignerSlow: engine.isSignerSlow(),
      isFull: isFull(node.config.node),
      unserved: unserved(),
      engines: engine.reports(),
    })
  })
  node.alerts.watchAll(() => {
    const slow = explainSlow(node.state())
    return slow === null ? [] : [{ code: 'slow-node', ...slow }]
  })
}
