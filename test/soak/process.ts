/** Commands, HTTP and waiting, as an operator has them. */
import { execFileSync, spawn } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'

const COMMAND_MS_MAX = 330_000
const ANSWER_MS_MAX = 2_000
const POLL_MS = 300

export interface Ran {
  /** Null: a signal has ended it. */
  readonly status: number | null
  readonly output: string
  /** Both outputs. */
  readonly text: string
}

export interface RunOptions {
  readonly cwd: string
  readonly uid?: number
  readonly gid?: number
  /** Kills the command. */
  readonly signal?: AbortSignal
}

export function run([program, ...words]: readonly string[], options: RunOptions): Promise<Ran> {
  const child = spawn(program!, words, { ...options, stdio: 'pipe', timeout: COMMAND_MS_MAX, killSignal: 'SIGKILL' })
  child.stdin.end()
  let [output, text] = ['', '']
  child.stdout.setEncoding('utf8').on('data', (more: string) => {
    output += more
    text += more
  })
  child.stderr.setEncoding('utf8').on('data', (more: string) => (text += more))
  child.on('error', (error) => (text += error.message))
  return new Promise((resolve) => child.once('close', (status) => resolve({ status, output, text: text.trim() })))
}

/** A program of the system, such as `mount`. @throws Error if it fails */
export function system(program: string, ...words: readonly string[]): void {
  execFileSync(program, words, { stdio: 'pipe' })
}

/** Null without an answer. */
export async function get<T>(url: string): Promise<{ readonly status: number; readonly body: T } | null> {
  try {
    const answer = await fetch(url, { signal: AbortSignal.timeout(ANSWER_MS_MAX) })
    return { status: answer.status, body: (await answer.json()) as T }
  } catch {
    return null
  }
}

/** Whether the condition has held in time. */
export async function within(ms: number, holds: () => unknown): Promise<boolean> {
  for (const end = performance.now() + ms; !(await holds()); await sleep(POLL_MS)) {
    if (performance.now() > end) return false
  }
  return true
}

export function say(text: string): void {
  console.log(`${(performance.now() / 1_000).toFixed(0).padStart(5)} s  ${text}`)
}
