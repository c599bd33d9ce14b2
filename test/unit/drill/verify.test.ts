import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { reportOf, verifyReport } from '../../../node-runtime/src/operator/drill/report/report.ts'
import { signedJson } from '../../../node-runtime/src/operator/drill/report/signed-file.ts'
import { sampleDrill, sampleKey } from '../../support/samples/drill.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'
import { runBaton } from '../cli/run-baton.ts'

test('[DR6] `baton verify` fails for the genuine report of a drill that has not passed', async () => {
  const [{ genesis, report: text }, cwd] = [sampleDrill(), temporaryFolder()]
  const { report } = await verifyReport(Buffer.from(text), { genesis })
  Object.assign(report.records[0]!.proofs, { away: null })
  writeFileSync(join(cwd, 'genesis.json'), JSON.stringify(genesis))
  writeFileSync(join(cwd, 'report.json'), await signedJson(await reportOf(report, { genesis }), await sampleKey()))
  const { status, stderr } = await runBaton(['verify', 'report.json', '--genesis', 'genesis.json', '--json'], { cwd })
  expect([status === 0, stderr]).toEqual([false, expect.stringContaining('DRILL_FAILED')])
})
