/** `baton demo` as a process, and the processes that it starts. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { createInterface } from 'node:readline'
import { expect, onTestFinished } from 'vitest'
import { batonScript } from '../../node-runtime/src/platform/program/entry.ts'
import type { RunReport } from '../../node-runtime/src/trial/demo/report.ts'
import { makeReceivables } from '../../node-runtime/src/trial/local-network/load/receivables.ts'

/** The demo prints each step. Its longest one submits the rest of a user's input. */
const SILENCE_MS_MAX = 180_000

/** The first lines of the sample issue receivables and do not depend on each other. */
export function writeFewLines(file: string, count = 200): void {
  writeFileSync(file, `${makeReceivables().slice(0, count).join('\n')}\n`)
}

export function startDemo(...options: string[]): ChildProcess {
  return spawn(process.execPath, [batonScript(), 'demo', ...options], { stdio: ['ignore', 'pipe', 'pipe'] })
}

/** Everything that the demo printed until a line matches. Throws when the demo ends first. */
export async function printedUntil(demo: ChildProcess, pattern: RegExp): Promise<string[]> {
  const lines: string[] = []
  for await (const line of createInterface({ input: demo.stdout! })) {
    lines.push(line)
    if (pattern.test(line)) return lines
  }
  throw new Error(`the demo ended before it printed ${pattern}:\n${lines.join('\n')}`)
}

export interface FinishedDemo {
  readonly status: number | null
  readonly lines: readonly string[]
  /** The last line of the output. */
  readonly report: RunReport
}

/** Runs the demo until it ends, and throws if it stalls. With `--json`, the last line is the result. */
export async function runDemoOnce(...options: string[]): Promise<FinishedDemo> {
  const demo = startDemo('--once', '--json', ...options)
  const lines: string[] = []
  let errors = ''
  const stalled = new AbortController()
  const silence = setTimeout(() => stalled.abort(new Error(`no output for ${SILENCE_MS_MAX} ms`)), SILENCE_MS_MAX)
  onTestFinished(() => {
    clearTimeout(silence)
    if (demo.exitCode !== null || demo.signalCode !== null) return
    // Its data folder stays, for the logs of the nodes. The first line names it.
    console.error(`the demo was still running:\n${lines.join('\n')}\n${errors}`)
    killWithDescendants(demo.pid!)
  })
  createInterface({ input: demo.stdout! }).on('line', (line) => {
    lines.push(line)
    silence.refresh()
  })
  demo.stderr!.on('data', (chunk: Buffer) => {
    errors += chunk.toString()
  })
  const [status] = (await once(demo, 'close', { signal: stalled.signal })) as [number | null]
  const last = lines.at(-1) ?? ''
  if (!last.startsWith('{')) throw new Error(`no result in:\n${lines.join('\n')}\n${errors}`)
  const report = JSON.parse(last) as RunReport
  if (report.logs !== null) rmSync(dirname(report.logs), { recursive: true, force: true })
  return { status, lines, report }
}

/** Expects a clean verdict without findings: every acknowledged transaction was kept, and every switch raised the epoch by one. */
export function expectNothingWrong({ report, status, lines }: FinishedDemo): void {
  expect(report.findings, lines.join('\n')).toEqual([])
  expect(report).toMatchObject({ verdict: 'true', resultHashesEqual: true, conflictingVotes: 0 })
  expect(status).toBe(0)
  const { submitted, acknowledged, lost, duplicated } = report.transactions
  expect({ acknowledged, lost, duplicated }).toEqual({ acknowledged: submitted, lost: 0, duplicated: 0 })
  for (const { fromEpoch, toEpoch, outageMs } of report.switches) {
    expect(toEpoch).toBe(fromEpoch + 1)
    expect(outageMs).toBeGreaterThan(0)
  }
}

/** Expects that each fault came while transactions were waiting and in flight, and that clients got answers before and after it. */
export function expectUnderLoad(report: RunReport, cases: readonly string[]): void {
  for (const name of cases) {
    expect(report.loadAtFault[name]!.unsubmitted).toBeGreaterThanOrEqual(1_000)
    expect(report.loadAtFault[name]!.inFlight).toBeGreaterThan(0)
    expect(report.acknowledgedDuring[name]!.before).toBeGreaterThan(0)
    expect(report.acknowledgedDuring[name]!.after).toBeGreaterThan(0)
  }
}

/** A CometBFT engine would outlive its killed node. */
function killWithDescendants(pid: number): void {
  for (const one of [pid, ...descendants(pid)]) {
    try {
      process.kill(one, 'SIGKILL')
    } catch {
      // It has ended with its parent.
    }
  }
}

/** All descendants of a process, from /proc. */
export function descendants(pid: number): number[] {
  const parents = new Map<number, number>()
  for (const name of readdirSync('/proc')) {
    const parent = /^\d+$/.test(name) ? statOf(Number(name))?.parent : undefined
    if (parent !== undefined) parents.set(Number(name), parent)
  }
  const found = [...parents].filter(([, parent]) => parent === pid).map(([child]) => child)
  return found.flatMap((child) => [child, ...descendants(child)])
}

/** A zombie still has a process id, but is dead. */
export function isAlive(pid: number): boolean {
  const stat = statOf(pid)
  return stat !== null && stat.state !== 'Z' && stat.state !== 'X'
}

function statOf(pid: number): { readonly state: string; readonly parent: number } | null {
  try {
    // The command name is in parentheses and may contain spaces.
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)!.split(' ')
    return { state: fields[0]!, parent: Number(fields[1]) }
  } catch {
    return null
  }
}
