import { expect, test } from 'vitest'
import { expectNothingWrong, runDemoOnce } from '../demo-process.ts'

test('[RL2, RL5] when a relay between two members without inbound ports is killed, their links move, and no master does', async () => {
  const demo = await runDemoOnce('--case', 'relay-lost')
  expectNothingWrong(demo)
  const { loadAtFault, switches } = demo.report
  expect(loadAtFault['relay-lost']!.inFlight).toBeGreaterThan(0)
  expect(switches).toEqual([])
  expect(demo.lines.join('\n')).toMatch(/carries [5-9] of the 9 links/)
})
