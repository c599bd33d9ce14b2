/** Runs `baton` commands that are expected to end by themselves. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { batonScript } from '../../../node-runtime/src/platform/program/entry.ts'

const END_MS_MAX = 30_000

/** Matches standard error that has one line for the time of each of these options (BK6), and nothing else. */
export function printedTimes(...options: readonly string[]): RegExp {
  return new RegExp(`^${options.map((option) => `${option}: .* \\(UTC\\), which is .*\\n`).join('')}$`)
}

export interface EndedCommand {
  /** Null when the command did not end and was killed. */
  readonly status: number | null
  readonly output: string
  readonly errors: string
}

/** Runs `baton …` until it ends, at most half a minute. */
export function baton(...options: string[]): Promise<EndedCommand> {
  return batonWithin(END_MS_MAX, ...options)
}

/** For a command that waits for something. */
export function batonWithin(boundMs: number, ...options: string[]): Promise<EndedCommand> {
  return commandWithin(boundMs, batonScript(), ...options)
}

/** @param program the file of a `baton` command, such as that of a released version */
export async function commandWithin(boundMs: number, program: string, ...options: string[]): Promise<EndedCommand> {
  const child = spawn(process.execPath, [program, ...options], { stdio: ['ignore', 'pipe', 'pipe'] })
  const deadline = setTimeout(() => child.kill('SIGKILL'), boundMs)
  let output = ''
  let errors = ''
  child.stdout.on('data', (chunk: Buffer) => {
    output += chunk.toString()
  })
  child.stderr.on('data', (chunk: Buffer) => {
    errors += chunk.toString()
  })
  const [status] = (await once(child, 'close')) as [number | null]
  clearTimeout(deadline)
  return { status, output, errors }
}
