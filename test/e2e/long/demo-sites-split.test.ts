import { expect, test } from 'vitest'
import { expectNothingWrong, runDemoOnce } from '../demo-process.ts'

test('[SP1, SP2] when the sites lose each other, the masters move to one of them, and the other rejoins', async () => {
  const demo = await runDemoOnce('--case', 'sites-split')
  expectNothingWrong(demo)
  const { loadAtFault, switches } = demo.report
  expect(loadAtFault['sites-split']!.inFlight).toBeGreaterThan(0)
  expect(switches.map(({ cluster }) => cluster)).toEqual(['c3', 'c4'])
  expect(demo.lines.join('\n')).toContain('the chain continues at site x, without site y')
})
