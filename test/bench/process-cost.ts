/** Time, memory and writes of a process. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { processorMs } from './processor-time.ts'
import { round } from './statistics.ts'

export interface ProcessCost {
  readonly seconds: number
  readonly processorSeconds: number
  readonly peakMB: number
}

const LOOK_MS = 50

export async function costOf(...command: string[]): Promise<ProcessCost> {
  const began = performance.now()
  const child = spawn(process.execPath, command, { stdio: ['ignore', 'ignore', 'inherit'] })
  let processorSeconds = 0
  const peak = await peakDuring(once(child, 'exit'), () => {
    processorSeconds = round(processorMs(child.pid!) / 1_000)
    return peakMB(child.pid!)
  })
  if (child.exitCode !== 0) throw new Error(`${command.join(' ')} has failed`)
  return { seconds: round((performance.now() - began) / 1_000), processorSeconds, peakMB: peak }
}

export async function peakDuring(work: Promise<unknown>, look: () => number): Promise<number> {
  let peak = 0
  const timer = setInterval(() => {
    peak = Math.max(peak, look())
  }, LOOK_MS)
  await work.finally(() => clearInterval(timer))
  return peak
}

/** The most resident memory since the start of the process. NaN on other systems than Linux. */
export function peakMB(pid: number): number {
  if (process.platform !== 'linux') return Number.NaN
  return round(Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0) / 1_000, 0)
}

/** NaN on other systems than Linux. */
export function writtenBytes(pid: number): number {
  if (process.platform !== 'linux') return Number.NaN
  return Number(/^write_bytes: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))![1])
}
