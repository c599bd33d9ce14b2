import { expect, test } from 'vitest'
import { expectNothingWrong, runDemoOnce } from '../demo-process.ts'

test('a fifth member joins and a founder leaves under load, without a switch', async () => {
  const demo = await runDemoOnce('--case', 'member-joins', '--case', 'member-leaves')
  expectNothingWrong(demo)
  const { loadAtFault, switches } = demo.report
  for (const name of ['member-joins', 'member-leaves']) expect(loadAtFault[name]!.inFlight).toBeGreaterThan(0)
  expect(switches).toEqual([])
  expect(demo.lines.join('\n')).toMatch(/c5 votes from height \d+ on[\s\S]*c4 is a former member from height \d+ on/)
})
