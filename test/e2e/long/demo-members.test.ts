import { expect, test } from 'vitest'
import { expectNothingWrong, runDemoOnce } from '../demo-process.ts'

test('[PO1, PO3] under load and without a switch, an owner changes its policy and changes it back, a fifth member joins, and a founder leaves', async () => {
  const cases = ['policy-changes', 'member-joins', 'member-leaves']
  const demo = await runDemoOnce(...cases.flatMap((name) => ['--case', name]))
  expectNothingWrong(demo)
  const { loadAtFault, switches } = demo.report
  for (const name of cases) expect(loadAtFault[name]!.inFlight).toBeGreaterThan(0)
  expect(switches).toEqual([])
  expect(demo.lines.join('\n')).toContain('every node of c2 has policy 2; c2-n1 is master under epoch 1')
  expect(demo.lines.join('\n')).toMatch(/c5 votes from height \d+ on[\s\S]*c4 is a former member from height \d+ on/)
})
