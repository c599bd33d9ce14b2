import { expect, test } from 'vitest'
import { expectNothingWrong, expectUnderLoad, runDemoOnce } from '../demo-process.ts'

/** Ends a run that prints without end. `runDemoOnce` notices a stall sooner, and `npm run bench` measures the speed of nodes. */
const RUN_MS_MAX = 720_000
const CASES = [
  'master-killed',
  'site-lost',
  'edge-lost',
  'wrong-results',
  'master-and-standby-killed',
  'planned',
  'site-silent',
  'join',
]
/** As in `operators.test.ts`: blocks that are missed while processes wait for processor time. */
const GAP_BLOCKS_MAX = 5
/** The demo's policy: after the loss of a whole sync set, no node takes over sooner. */
const RECOVER_AFTER_MS = 5_000

test('[GU2, NW3, NW5, RG1, RG6, RC3, EL8, ID3, MJ1] the whole scripted run: faults, a recovery, a planned switch and a joining node', {
  timeout: RUN_MS_MAX,
}, async () => {
  const demo = await runDemoOnce()
  const { report } = demo
  expectNothingWrong(demo)
  // The node that joined is checked like the others.
  expect(report).toMatchObject({ engine: 'embedded', clusters: 4, nodes: 13, sites: 2 })
  // The load follows the machine. The waves at each fault and after the planned switch come on any machine.
  expect(report.transactions.submitted).toBeGreaterThanOrEqual(250)
  expect(demo.lines.slice(0, 6).join('\n')).toMatch(/about \d+ s.*^console http/ms)
  expect(report.tookMs).toBeGreaterThan(report.startMs)
  expectUnderLoad(report, CASES)
  const clustersOf = (name: string) => report.switches.filter((s) => s.case === name).map(({ cluster }) => cluster)
  expect(CASES.map(clustersOf)).toEqual([['c3'], ['c1', 'c2', 'c3'], ['c4'], ['c4'], ['c1'], ['c2'], ['c1', 'c2'], []])

  const [recovery] = report.switches.filter((s) => s.case === 'master-and-standby-killed')
  expect(recovery!.grantMs).toBeGreaterThan(RECOVER_AFTER_MS)
  expect(recovery!.outageMs).toBeGreaterThan(recovery!.grantMs!)

  const [planned] = report.switches.filter((s) => s.case === 'planned')
  expect(planned).toMatchObject({ failedRequests: 0 })
  expect(planned!.missedBlocks).toBeLessThanOrEqual(GAP_BLOCKS_MAX)
  expect(report.requestsDuring.planned!.ended).toBeGreaterThan(report.nodes)
  // The same counter sees the requests to nodes of a lost site, so a zero elsewhere means that there were no failures.
  expect(report.requestsDuring['site-lost']!.failed).toBeGreaterThan(0)

  expect(report.joins).toEqual([expect.objectContaining({ case: 'join', cluster: 'c3', node: 'c3-n4' })])
  const { joinMs, eligibleMs } = report.joins[0]!
  expect(joinMs).toBeGreaterThan(0)
  expect(eligibleMs).toBeGreaterThan(joinMs)
})
