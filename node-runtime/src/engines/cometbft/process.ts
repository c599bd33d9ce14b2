/** Keeps a CometBFT process running. It is started again when it ends. */
import { type ChildProcess, spawn } from 'node:child_process'
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'

export interface ProcessPorts {
  readonly program: string
  readonly args: readonly string[]
  /** Holds the process id, for the next process of this node. */
  readonly pidFile: string
  /** One of `args`, which no other node uses. */
  readonly mark: string
  /** One of `args`, which only the daemon of this node has. A supervisor such as Cosmovisor passes it on to its child. */
  readonly passedOn: string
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

export class EngineProcess {
  readonly #ports: ProcessPorts
  #child: ChildProcess | null = null
  #again: NodeJS.Timeout | null = null
  #pauseMs: number = AGAIN_MS.first
  #stopping = false
  #ending: Promise<void> | null = null

  constructor(ports: ProcessPorts) {
    this.#ports = ports
  }

  async start(): Promise<void> {
    await endOrphan(this.#ports.pidFile, this.#ports.mark)
    await this.#startAnew()
  }

  /** Ends the process, which is then started again. */
  restart(): void {
    if (this.#child !== null) void this.#end()
  }

  async stop(): Promise<void> {
    this.#stopping = true
    if (this.#again !== null) clearTimeout(this.#again)
    await this.#end()
    rmSync(this.#ports.pidFile, { force: true })
  }

  /** A daemon that has outlived its supervisor still has the ports and the database. */
  async #startAnew(): Promise<void> {
    await this.#end()
    if (!this.#stopping) this.#spawn()
  }

  #end(): Promise<void> {
    this.#ending ??= this.#endAll().finally(() => {
      this.#ending = null
    })
    return this.#ending
  }

  async #endAll(): Promise<void> {
    const { passedOn } = this.#ports
    const child = this.#child
    const others = (await processesWith(passedOn)).filter((pid) => pid !== child?.pid)
    await Promise.all([
      child?.pid !== undefined && endProcess(child.pid, () => child.exitCode !== null || child.signalCode !== null),
      ...others.map((pid) => endProcess(pid, () => !commandLine(pid).includes(passedOn))),
    ])
  }

  #spawn(): void {
    const { program, args, environment, pidFile, prepare, started, ended } = this.#ports
    prepare()
    const begun = performance.now()
    const child = spawn(program, args, { env: environment, stdio: ['ignore', 'pipe', 'pipe'] })
    // The log of the engine goes where the errors of this process go, so that it does not mix with the log of Baton. It is passed on, because a process
    // that inherits the stream would keep it open after this one has ended.
    for (const output of [child.stdout, child.stderr]) output?.on('data', (text) => process.stderr.write(text))
    this.#child = child
    const over = (why: string) => {
      if (this.#child !== child) return
      this.#child = null
      if (this.#stopping) return
      ended(why)
      this.#pauseMs =
        performance.now() - begun >= STEADY_MS ? AGAIN_MS.first : Math.min(this.#pauseMs * 2, AGAIN_MS.most)
      this.#again = setTimeout(() => void this.#startAnew(), this.#pauseMs)
    }
    child.once('error', (error) => over(`${program} cannot be started: ${error.message}`))
    child.once('exit', (code, signal) => over(`${program} has ended with ${signal ?? `status ${code}`}`))
    if (child.pid === undefined) return
    writeFileSync(pidFile, String(child.pid))
    started(child.pid)
  }
}

/**
 * Ends the process that a killed node has left behind, with its ports and its database open.
 * @param mark an argument that only processes of this node have: another program may have the process id by now
 */
export async function endOrphan(pidFile: string, mark: string): Promise<void> {
  const pid = pidIn(pidFile)
  if (pid === null) return
  const isOurs = () => commandLine(pid).includes(mark)
  if (isOurs()) await endProcess(pid, () => !isOurs())
}

export function pidIn(pidFile: string): number | null {
  const pid = existsSync(pidFile) ? Number(readFileSync(pidFile, 'utf8')) : Number.NaN
  return Number.isSafeInteger(pid) && pid > 1 ? pid : null
}

export async function endProcess(pid: number, hasEnded: () => boolean): Promise<void> {
  for (const [signal, ms] of [
    ['SIGTERM', STOP_MS],
    ['SIGKILL', STOP_MS],
  ] as const) {
    if (hasEnded()) return
    try {
      process.kill(pid, signal)
    } catch {
      return
    }
    for (let waited = 0; waited < ms && !hasEnded(); waited += LOOK_MS) await sleep(LOOK_MS)
  }
}

/** None where the system does not tell. */
async function processesWith(argument: string): Promise<readonly number[]> {
  const found: number[] = []
  for (const pid of (await readdir('/proc').catch(() => [])).map(Number).filter(Number.isInteger)) {
    const line = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')
    if (line.split('\0').includes(argument)) found.push(pid)
  }
  return found
}

/** Arguments of a running process; none when it has ended, or where the system does not tell. */
export function commandLine(pid: number): readonly string[] {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0')
  } catch {
    return []
  }
}
