/** Runs one command of a check within a time limit. */
import { spawn } from 'node:child_process'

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
  /** When the time limit or an interrupt began to end the command, in Unix ms; null if it ended by itself. */
  readonly cutAt: number | null
}

const OUTPUT_CHARACTERS_MAX = 20_000
/** Time between SIGTERM and SIGKILL, in which a check inside a check ends its own command. */
const GRACE_MS = 2_000
const INTERRUPTS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

let interrupt: NodeJS.Signals | null = null

/** The signal that has interrupted a command. The caller then starts no more, and ends the process. */
export function interruptedBy(): NodeJS.Signals | null {
  return interrupt
}

/** The command has a process group of its own, which ends with it, also after an interrupt. */
export function runCommand(command: readonly string[], options: CommandOptions): Promise<EndedCommand> {
  const { cwd, env, limitMs, shown } = options
  if (interrupt !== null) return Promise.resolve({ problem: 'was interrupted', output: '', cutAt: Date.now() })
  const child = spawn(command[0]!, command.slice(1), { cwd, env, detached: true, stdio: ['ignore', 'pipe', 'pipe'] })
  let output = ''
  let problem: string | null = null
  let cutAt: number | null = null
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
  const cut = (why: string) => {
    if (child.exitCode !== null || child.signalCode !== null) return
    problem ??= why
    cutAt ??= Date.now()
    endGroup()
  }
  const interrupted = (signal: NodeJS.Signals) => {
    interrupt = signal
    cut('was interrupted')
  }
  for (const signal of INTERRUPTS) process.on(signal, interrupted)
  const limit = setTimeout(() => cut('did not end within its time limit'), limitMs)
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
      resolve({ problem, output, cutAt })
    })
  })
}
