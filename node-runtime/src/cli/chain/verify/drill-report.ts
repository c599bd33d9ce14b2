import { readFile } from 'node:fs/promises'
import { getHeapStatistics } from 'node:v8'
import { BatonError } from '@baton/shared/base/errors'
import { en } from '../../../operator/drill/report/en.ts'
import { invalid } from '../../../operator/drill/report/proven.ts'
import { verifyReport } from '../../../operator/drill/report/report.ts'
import { scenarioLine, untestedLines } from '../../../operator/drill/report/sentences.ts'
import { REPORT_START } from '../../../operator/drill/report/signed-file.ts'
import { describeProven, describeReport } from '../../../operator/drill/report/terminal.ts'
import { print, printJson, printLines } from '../../../platform/program/command-io.ts'
import { laterChangesLine, trustedBy, type Verifiable } from './verifiable.ts'

/** Above a drill of the largest network, with all its bounds used up. */
const REPORT_BYTES_MAX = 256 * 1024 * 1024
/** The most heap that a byte of a report takes, as text and as values. */
const HEAP_PER_BYTE = 24

export const DRILL_REPORT: Verifiable = {
  name: 'a report of `baton drill`, as HTML or JSON',
  fits: ({ start }) => REPORT_START.test(start),
  async verify({ path, bytes }, options) {
    if (bytes > REPORT_BYTES_MAX) throw invalid(`it has ${bytes} bytes, and a report at most ${REPORT_BYTES_MAX}`)
    requireHeapFor(path, bytes)
    const trust = await trustedBy(options)
    const { report, proven, hasUncheckedText } = await verifyReport(await readFile(path), trust)
    const { plan, key, findings } = report
    const facts = describeProven(report, proven)
    const notChecked = [
      'the steps, waits, events and result hashes, and what the commands of the plan did. The verdict rests on them',
      ...(hasUncheckedText
        ? ['the text of the page, which another version of Baton has written. Rely on this output']
        : []),
      'whether other drills were run',
      ...laterChangesLine(options),
    ]
    if (options.json)
      printJson({ kind: 'drill', network: plan.network, key, plan, findings, proven: facts, notChecked })
    else {
      print(`valid: report of drill ${plan.id} in network ${plan.network}`)
      for (const line of facts) printLines(`proven: ${line}`)
      for (const line of notChecked) printLines(`not checked: ${line}`)
      print(`\nThe signer says: ${scenarioLine(plan, en)}`)
      print(describeReport(report))
      for (const line of untestedLines(report, en)) printLines(`not tested: ${line}`)
    }
    if (findings.verdict === 'passed') return
    throw new BatonError('DRILL_FAILED', `the report is genuine, and says that drill ${plan.id} has not passed`, {
      remedy: 'read in the report what went wrong, correct it, and repeat the drill',
    })
  },
}

function requireHeapFor(path: string, bytes: number): void {
  if (bytes * HEAP_PER_BYTE <= getHeapStatistics().total_available_size) return
  const mebibytes = Math.ceil((bytes * HEAP_PER_BYTE) / 2 ** 20) + 64
  throw new BatonError('BAD_REQUEST', `${path} has ${bytes} bytes, which is too much for the memory of this process`, {
    why: 'a report is checked in memory',
    remedy: `on a host with that much memory, repeat the command with NODE_OPTIONS=--max-old-space-size=${mebibytes}`,
  })
}
