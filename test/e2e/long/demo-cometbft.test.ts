import { expect, test } from 'vitest'
import { expectNothingWrong, runDemoOnce } from '../demo-process.ts'

test('[SG1, SG2] the demo runs a CometBFT chain whose validators are the clusters, and after the loss of masters and of a site finds nothing lost and nothing signed twice', {
  timeout: 300_000,
}, async () => {
  const cases = ['master-killed', 'master-frozen', 'site-lost']
  const demo = await runDemoOnce('--engine', 'cometbft', ...cases.flatMap((name) => ['--case', name]))
  expectNothingWrong(demo)
  expect(demo.report).toMatchObject({ engine: 'cometbft', clusters: 4, nodes: 8, cometbft: { signedTwice: 0 } })
  const { written, votes, height, signed } = demo.report.cometbft!
  expect(written.lost).toBe(0)
  expect(written.confirmed).toBeGreaterThan(20)
  expect(height).toBeGreaterThan(20)
  // Most votes of all four validators must have been compared.
  expect(signed).toBeGreaterThan(4 * height)
  expect(new Set(votes.map((vote) => vote.case))).toEqual(new Set(cases))
  expect(votes.filter((vote) => vote.case === 'site-lost').length).toBeGreaterThan(1)
  for (const vote of votes) expect(vote).toMatchObject({ silentMs: expect.any(Number) })
})
