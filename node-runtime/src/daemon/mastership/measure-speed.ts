/** SP4, FL5: measures how fast this node is, for the machine. */

import { LIMITS } from '@baton/shared/base/limits'
import { explainSlow } from '@baton/shared/core/node/peers/speed'
import { PROBE_MS, ProcessorWait } from '../../platform/processor-wait.ts'
import type { Engine } from '../engines/engine.ts'
import type { Node } from '../node.ts'

/** The figure of the disk is the third fastest of the last nine commits. Large commits are slow on any disk, and old ones say nothing. */
const COMMITS = { kept: 9, counted: 2, keptMs: 120_000 }
/** A round trip is the fastest of so many pings, which take as many seconds. */
const PINGS = 6

/** The disk has taken at most `ms`, and at least `waitedMs`: in between, this thread had other work. */
interface Commit {
  readonly at: number
  readonly ms: number
  readonly waitedMs: number
}

export function measureSpeed(node: Node, engine: Pick<Engine, 'missedBlocks'>): void {
  const commits: Commit[] = []
  const processor = new ProcessorWait()
  node.on('committed', (ms, waitedMs) => {
    if (commits.push({ at: node.clock.now(), ms, waitedMs }) > COMMITS.kept) commits.shift()
  })
  node.job({ everyMs: PROBE_MS }, () => {
    processor.probe(node.clock.now())
    node.lateness.probe(node.clock.now())
  })
  node.job({ everyMs: LIMITS.measureEveryMs }, () => {
    const links = node.links()
    const roundTrips = links.open().flatMap(({ node: peer }) => {
      const ms = links.roundTripMs(peer, PINGS)
      return ms === null ? [] : [[peer, ms] as const]
    })
    node.enqueue({
      kind: 'measured',
      diskMs: diskMsOf(commits, node.clock.now()),
      processorMs: processor.takeMs(),
      lateMs: node.lateness.ms(node.clock.now()),
      roundTripsMs: new Map(roundTrips),
      missedBlocks: engine.missedBlocks(),
    })
  })
  node.alert('slow-node', () => explainSlow(node.state()))
}

/** Null if there were too few commits lately, or if a busy thread cannot tell a slow disk from a fast one. */
export function diskMsOf(commits: readonly Commit[], now: number): number | null {
  const recent = commits.filter(({ at }) => now - at < COMMITS.keptMs)
  const counted = (field: keyof Commit) => recent.map((commit) => commit[field]).sort((a, b) => a - b)[COMMITS.counted]
  const [ms, waitedMs = 0] = [counted('ms'), counted('waitedMs')]
  return ms !== undefined && (ms < LIMITS.slowLeastMs || waitedMs >= ms / 2) ? ms : null
}
