/** Runs one command of a check within a time limit. */
import { spawn } from 'node:child_process'
import { constants } from 'node:os'

export interface CommandOptions {
  readonly cwd: string
  readonly env: NodeJS.ProcessEnv
  readonly limitMs: number
  /** Prints the output as it comes. */
  readonly shown: boolean
}

export interface EndedCommand {
  /** Null when the command has succeeded. */
  readonly problem: string | null
  /** The end of both outputs. */
  readonly output: string
}

export const TIMED_OUT = 'did not end within its time limit'

const OUTPUT_CHARACTERS_MAX = 20_000
/** Time between SIGTERM and SIGKILL, in which a check inside a check ends its own command. */
const GRACE_MS = 2_000
const INTERRUPTS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

/** The command has a process group of its own, which ends with it. An interrupt ends the group, then this process. */
export function runCommand(command: readonly string[], options: CommandOptions): Promise<EndedCommand> {
  const { cwd, env, limitMs, shown } = options
  const child = spawn(command[0]!, command.slice(1), { cwd, env, detached: true, stdio: ['ignore', 'pipe', 'pipe'] })
  let output = ''
  let problem: string | null = null
  let killing: NodeJS.Timeout | undefined
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => {
      if (shown) process.stdout.write(text)
      output = (output + text).slice(-OUTPUT_CHARACTERS_MAX)
    })
  }
  const signalGroup = (signal: NodeJS.Signals) => {
    try {
      if (child.pid !== undefined) process.kill(-child.pid, signal)
    } catch {
      // No process of the group is left.
    }
  }
  const endGroup = () => {
    signalGroup('SIGTERM')
    killing ??= setTimeout(() => {
      signalGroup('SIGKILL')
      // A process that has left the group may hold the pipes open.
      child.stdout.destroy()
      child.stderr.destroy()
    }, GRACE_MS)
  }
  const interrupted = (signal: NodeJS.Signals) => {
    signalGroup('SIGTERM')
    process.exit(128 + constants.signals[signal])
  }
  for (const signal of INTERRUPTS) process.on(signal, interrupted)
  const limit = setTimeout(() => {
    problem = TIMED_OUT
    endGroup()
  }, limitMs)
  child.on('error', (error) => {
    problem = `did not start: ${error.message}`
  })
  child.on('exit', (status, signal) => {
    clearTimeout(limit)
    if (status !== 0) problem ??= `ended with ${signal ?? `status ${status}`}`
    endGroup()
  })
  return new Promise((resolve) => {
    child.on('close', () => {
      clearTimeout(limit)
      clearTimeout(killing)
      signalGroup('SIGKILL')
      for (const signal of INTERRUPTS) process.off(signal, interrupted)
      resolve({ problem, output })
    })
  })
}
