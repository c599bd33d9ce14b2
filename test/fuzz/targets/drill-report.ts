/** The report of a drill, as it is and signed anew by its own key, so that changes reach the checks behind the signature. */
import assert from 'node:assert/strict'
import { toUtf8 } from '@baton/shared/crypto/bytes'
import { BatonError } from '@baton/shared/errors'
import { verifyReport } from '../../../node-runtime/src/drill/report/report.ts'
import { signedJson } from '../../../node-runtime/src/drill/report/signed-file.ts'
import { describeReport } from '../../../node-runtime/src/drill/report/terminal.ts'
import { jsonIn } from '../../../node-runtime/src/text/json-in.ts'
import { sampleDrill, sampleKey } from '../../support/samples/drill.ts'

const { genesis, report: text } = sampleDrill()
const { format: _, signature: __, ...report } = JSON.parse(text)
const [record] = report.records
const pair = await sampleKey()

export const WORDS = ['null', '1.5', '"granted"', '"evidence":', '"outageMs":', '"whole"', '[]', '{}']

/** The proofs are most of a report, and no change of them is valid. */
export function seeds() {
  const { steps, results, findings } = report
  return [text, JSON.stringify({ steps, results, findings, record: { events: record.events, unanswered: null } })]
}

export async function check(input: Buffer): Promise<void> {
  if (await isValid(input)) assert.equal(input.toString(), text)
  const parts = jsonIn(input.toString()) as { record?: object } | null
  if (parts?.record === undefined) return
  await isValid(toUtf8(await signedJson({ ...report, ...parts, records: [{ ...record, ...parts.record }] }, pair)))
}

async function isValid(bytes: Uint8Array): Promise<boolean> {
  try {
    describeReport(await verifyReport(bytes, { genesis }))
    return true
  } catch (error) {
    if (error instanceof BatonError && error.code === 'PROOF_INVALID') return false
    throw error
  }
}
