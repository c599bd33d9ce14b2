import { expect, test } from 'vitest'
import { expectNothingWrong, runDemoOnce } from '../demo-process.ts'

test('[PO1, PO3] an owner changes its policy and changes it back, and no master changes', async () => {
  const demo = await runDemoOnce('--case', 'policy-changes')
  expectNothingWrong(demo)
  expect(demo.report.loadAtFault['policy-changes']!.inFlight).toBeGreaterThan(0)
  expect(demo.lines.join('\n')).toContain('every node of c2 has policy 2; c2-n1 is master under epoch 1')
})
