/** Keeps a CometBFT process running. It is started again when it ends, unless an operator has stopped it. */
import { type ChildProcess, spawn } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { notePid } from '../../../platform/program/pid-file.ts'
import { commandLine, processesWhere } from '../../../platform/program/process-of.ts'
import { watchLastLine } from '../last-line.ts'
import { withoutEnv } from './env-prefix.ts'
import type { StopFile } from './stop-file.ts'

export interface ProcessPorts {
  readonly program: string
  /** Of the program, in messages. */
  readonly name: string
  readonly args: readonly string[]
  /** Returns a command that runs the words after it, or none. Called before each start. */
  readonly launcher?: () => Promise<readonly string[]>
  /** Holds the process id, for the commands of an operator. */
  readonly pidFile: string
  /** One of `args`, which only the daemon of this node has. A supervisor such as Cosmovisor passes it on to its child. */
  readonly mark: string
  readonly stopFile: Pick<StopFile, 'exists' | 'confirm'>
  readonly environment: NodeJS.ProcessEnv
  /** Called before each start. */
  readonly prepare: () => void
  readonly started: (pid: number) => void
  readonly ended: (why: string) => void
}

const AGAIN_MS = { first: 100, most: 5_000 } as const
/** A process that has run for this long is started again without a pause. */
const STEADY_MS = 10_000
const STOP_MS = 10_000
const LOOK_MS = 20
const STOP_FILE_LOOK_MS = 250

export class EngineProcess {
  readonly #ports: ProcessPorts
  #child: ChildProcess | null = null
  #again: NodeJS.Timeout | null = null
  #looks: NodeJS.Timeout | null = null
  /** By an operator. */
  #isStopped = false
  #pauseMs: number = AGAIN_MS.first
  #begun = 0
  #stopping = false
  #ending: Promise<void> | null = null

  constructor(ports: ProcessPorts) {
    this.#ports = ports
  }

  /** An operator keeps the process stopped. */
  get isStopped(): boolean {
    return this.#isStopped
  }

  /** First ends a daemon that has outlived its node or its supervisor: it still has the ports and the database. */
  async start(): Promise<void> {
    await this.#end()
    const launcher = (await this.#ports.launcher?.().catch((error: Error) => error)) ?? []
    if (this.#stopping) return
    const { stopFile } = this.#ports
    this.#isStopped = stopFile.exists()
    if (this.#isStopped) return this.#stayStopped()
    this.#looks ??= setInterval(() => stopFile.exists() && this.#stopForOperator(), STOP_FILE_LOOK_MS)
    this.#begun = performance.now()
    if (launcher instanceof Error) return this.#startLater(this.#cannotStart(launcher))
    const child = this.#spawn(launcher)
    if (child !== null) this.#watch(child)
  }

  /** Ends the process, which is then started again. */
  restart(): void {
    if (this.#child !== null) void this.#end()
  }

  async stop(): Promise<void> {
    this.#stopping = true
    if (this.#again !== null) clearTimeout(this.#again)
    if (this.#looks !== null) clearInterval(this.#looks)
    await this.#end()
    notePid(this.#ports.pidFile, null)
  }

  #stopForOperator(): void {
    this.#isStopped = true
    this.restart()
  }

  #stayStopped(): void {
    const { stopFile, pidFile } = this.#ports
    notePid(pidFile, null)
    const look = () => {
      if (!stopFile.exists()) return void this.start()
      stopFile.confirm()
      this.#again = setTimeout(look, STOP_FILE_LOOK_MS)
    }
    look()
  }

  #end(): Promise<void> {
    this.#ending ??= this.#endAll().finally(() => {
      this.#ending = null
    })
    return this.#ending
  }

  async #endAll(): Promise<void> {
    const child = this.#child
    await Promise.all([
      child?.pid !== undefined && endProcess(child.pid, () => child.exitCode !== null || child.signalCode !== null),
      endProcessesWith(this.#ports.mark, child?.pid),
    ])
  }

  /** `spawn` throws some errors itself, such as that for a program which is just being written. */
  #spawn(launcher: readonly string[]): ChildProcess | null {
    const { program, args, environment, prepare } = this.#ports
    try {
      prepare()
      const [first, ...words] = [...launcher, program, ...args]
      const command = withoutEnv(first!, words)
      return spawn(command.program, command.args, {
        env: { ...environment, ...command.variables },
        stdio: ['ignore', 'pipe', 'pipe'],
      })
    } catch (error) {
      this.#startLater(this.#cannotStart(error as Error))
      return null
    }
  }

  #watch(child: ChildProcess): void {
    const { name, pidFile, started } = this.#ports
    // The log of the engine goes where the errors of this process go, so that it does not mix with the log of Baton. It is passed on, because a process
    // that inherits the stream would keep it open after this one has ended.
    for (const output of [child.stdout, child.stderr]) output?.on('data', (text) => process.stderr.write(text))
    this.#child = child
    const over = (why: string) => {
      if (this.#child !== child) return
      this.#child = null
      if (!this.#stopping) this.#startLater(why)
    }
    child.once('error', (error) => over(this.#cannotStart(error)))
    const lastLine = watchLastLine(child)
    child.once('exit', async (code, signal) => {
      const said = code ? await lastLine() : ''
      over(`${name} has ended with ${signal ?? `status ${code}`}${said && `: ${said}`}`)
    })
    if (child.pid === undefined) return
    notePid(pidFile, child.pid)
    started(child.pid)
  }

  #startLater(why: string): void {
    if (this.#isStopped) return void this.start()
    this.#ports.ended(why)
    const wasSteady = performance.now() - this.#begun >= STEADY_MS
    this.#pauseMs = wasSteady ? AGAIN_MS.first : Math.min(this.#pauseMs * 2, AGAIN_MS.most)
    this.#again = setTimeout(() => void this.start(), this.#pauseMs)
  }

  #cannotStart({ message }: Error): string {
    return `${this.#ports.name} cannot be started: ${message}`
  }
}

/** Ends the processes with this argument. */
export async function endProcessesWith(mark: string, except?: number): Promise<void> {
  const hasMark = (pid: number) => commandLine(pid).includes(mark)
  const found = await processesWhere(({ pid }) => pid !== except && hasMark(pid))
  await Promise.all(found.map(({ pid }) => endProcess(pid, () => !hasMark(pid))))
}

export async function endProcess(pid: number, hasEnded: () => boolean): Promise<void> {
  for (const [signal, ms] of [
    ['SIGTERM', STOP_MS],
    ['SIGKILL', STOP_MS],
  ] as const) {
    if (hasEnded()) return
    try {
      process.kill(pid, signal)
      // A stopped process handles no signal until it continues.
      process.kill(pid, 'SIGCONT')
    } catch {
      return
    }
    for (let waited = 0; waited < ms && !hasEnded(); waited += LOOK_MS) await sleep(LOOK_MS)
  }
}
