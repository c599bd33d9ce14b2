/** The report of a drill, as it is and signed anew by its own key, so that changes reach the checks behind the signature. */
import assert from 'node:assert/strict'
import { toUtf8 } from '@baton/shared/base/crypto/bytes'
import { BatonError } from '@baton/shared/base/errors'
import { verifyReport } from '../../../node-runtime/src/operator/drill/report/report.ts'
import { signedJson } from '../../../node-runtime/src/operator/drill/report/signed-file.ts'
import { describeReport } from '../../../node-runtime/src/operator/drill/report/terminal.ts'
import { jsonIn } from '../../../node-runtime/src/platform/text/json-in.ts'
import { sampleDrill, sampleKey } from '../../support/samples/drill.ts'

const HEAD_CHARACTERS = 300

const { genesis, report: text } = sampleDrill()
const { format: _, signature: __, ...report } = JSON.parse(text)
const [record] = report.records
const pair = await sampleKey()

export const WORDS = ['null', '1.5', '"granted"', '"evidence":', '"outageMs":', '"whole"', '[]', '{}']

/** A whole report is too long for the fuzzer, so an input is its beginning, or one of its parts. */
export function seeds() {
  const { steps, results, findings } = report
  const events = record.events
    .filter(({ event }: { event: { event: string } }) => event.event === 'granted')
    .slice(0, 1)
  const parts = [{ steps }, { results }, { findings }, { record: { events, unanswered: { at: 1, ms: 1 } } }]
  return [text.slice(0, HEAD_CHARACTERS), ...parts.map((part) => JSON.stringify({ record: {}, ...part }))]
}

export async function check(input: Buffer): Promise<void> {
  const file = Buffer.concat([input, toUtf8(text.slice(HEAD_CHARACTERS))])
  if (await isValid(file)) assert.equal(file.toString(), text)
  const parts = jsonIn(input.toString()) as { record?: object } | null
  if (parts?.record === undefined) return
  await isValid(toUtf8(await signedJson({ ...report, ...parts, records: [{ ...record, ...parts.record }] }, pair)))
}

async function isValid(bytes: Uint8Array): Promise<boolean> {
  try {
    describeReport((await verifyReport(bytes, { genesis })).report)
    return true
  } catch (error) {
    if (error instanceof BatonError && error.code === 'PROOF_INVALID') return false
    throw error
  }
}
