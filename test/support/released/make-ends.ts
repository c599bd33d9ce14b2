/** The part of `make-data.ts` with the notes that a process leaves for the next one. */
import { mkdirSync } from 'node:fs'
import {
  noteCleanStop,
  noteFailedStart,
  noteHang,
  noteLongCall,
  takeDeaths,
} from '../../../node-runtime/src/daemon/host/last-ends.ts'
import type { FaultAnswers } from './answers.ts'

export async function keepEnds(out: string): Promise<FaultAnswers['ends']> {
  const at = Date.now()
  const call = { module: 'a'.repeat(64), sender: 'A'.repeat(43), entry: 'execute', at }
  const deaths = ['b', 'c'].map((digit) => ({ ...call, id: digit.repeat(64) }))
  const hang = { at, afterMs: 60_000, where: 'the main thread' }
  const failedStart = { at, code: 'STORAGE_FAILED', what: 'the disk is full', remedy: 'make room' }
  mkdirSync(out, { recursive: true })
  for (const death of deaths) {
    takeDeaths(out)
    noteLongCall(out, death)
  }
  await noteHang(out, hang)
  noteFailedStart(out, failedStart)
  const cleanStop = { at, failing: ['/mnt/archive'] }
  noteCleanStop(out, cleanStop)
  return { deaths, hang, failedStart, cleanStop }
}
