import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { expectNothingWrong, runDemoOnce, writeFewLines } from '../demo-process.ts'

/** The shortest input that the demo takes for this case. */
const LINES = 900

test('[EL1, API9] the other site takes over from a silent site, and the site rejoins; also the shortest input is a load', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'baton-input-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFewLines(join(folder, 'input.jsonl'), LINES)
  const demo = await runDemoOnce('--case', 'site-silent', '--input', join(folder, 'input.jsonl'))
  expectNothingWrong(demo)
  const { loadAtFault, switches } = demo.report
  expect(loadAtFault['site-silent']!.inFlight).toBeGreaterThan(0)
  expect(loadAtFault['site-silent']!.unsubmitted).toBeGreaterThan(LINES / 3)
  expect(switches.map(({ cluster }) => cluster)).toEqual(['c1', 'c2'])
})
