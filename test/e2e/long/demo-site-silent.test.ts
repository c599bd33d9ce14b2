import { expect, test } from 'vitest'
import { expectNothingWrong, expectUnderLoad, runDemoOnce } from '../demo-process.ts'

test('[EL1, API9] the other site takes over from a silent site and gives up its links, and the site rejoins', async () => {
  const demo = await runDemoOnce('--case', 'site-silent')
  expectNothingWrong(demo)
  expectUnderLoad(demo.report, ['site-silent'])
  expect(demo.report.switches.map(({ cluster }) => cluster)).toEqual(['c1', 'c2'])
})
