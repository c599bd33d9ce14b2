/** A process under the rules of the shipped systemd unit. */
import { type ChildProcess, spawn } from 'node:child_process'
import { closeSync, openSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { type RunOptions, say, within } from './process.ts'

const RESTART_MS = 1_000
const STOP_MS_MAX = 30_000
const START_MS_MAX = 30_000
/** `RestartPreventExitStatus`, and a clean end. */
const STAYS_DOWN: readonly (number | null)[] = [0, 64, 75, 78]
const BUG = 70

export abstract class Service {
  readonly name: string
  readonly log: string
  /** When its process last began, ended or froze. */
  changedAt = 0
  startedAt = 0
  isFrozen = false
  hasHadBug = false
  #child: ChildProcess | null = null
  #ended: Promise<void> = Promise.resolve()
  #isWanted = false

  constructor(name: string, log: string) {
    this.name = name
    this.log = log
  }

  /** Called at each start. Returns the command. */
  protected abstract begin(): readonly string[]
  protected abstract get user(): RunOptions
  abstract answers(): Promise<boolean>

  get runs(): boolean {
    return this.#child !== null
  }

  /** Whether it has come up, and has not ended meanwhile. */
  async start(): Promise<boolean> {
    this.#isWanted = true
    const child = this.#child ?? this.#spawn()
    const isOver = () => this.#child !== child
    return (await within(START_MS_MAX, async () => isOver() || this.isFrozen || (await this.answers()))) && !isOver()
  }

  async stop(): Promise<void> {
    this.#isWanted = false
    this.#child?.kill('SIGTERM')
    const timer = setTimeout(() => this.crash(), this.isFrozen ? 0 : STOP_MS_MAX)
    await this.#ended
    clearTimeout(timer)
  }

  async restart(): Promise<boolean> {
    await this.stop()
    return this.start()
  }

  /** The service starts again by itself. */
  crash(): void {
    this.#signalAll('SIGKILL')
  }

  async powerOff(): Promise<void> {
    this.#isWanted = false
    this.crash()
    await this.#ended
  }

  freeze(): void {
    this.isFrozen = this.runs
    this.changedAt = performance.now()
    this.#signalAll('SIGSTOP')
  }

  /** For a copy of its files as of one moment. */
  whilePaused(work: () => void): void {
    this.#signalAll('SIGSTOP')
    try {
      work()
    } finally {
      if (!this.isFrozen) this.#signalAll('SIGCONT')
    }
  }

  #spawn(): ChildProcess {
    const log = openSync(this.log, 'a')
    const [program, ...words] = this.begin()
    const env = { ...process.env, BATON_WAIT: '1' }
    const child = spawn(program!, words, { ...this.user, env, stdio: ['ignore', log, log], detached: true })
    closeSync(log)
    this.#child = child
    this.changedAt = this.startedAt = performance.now()
    this.#ended = new Promise((resolve) => {
      child.once('exit', (status) => {
        // As systemd does, end what the main process has left.
        this.crash()
        this.#child = null
        this.isFrozen = false
        this.changedAt = performance.now()
        this.hasHadBug ||= status === BUG
        if (this.#isWanted && status !== null) say(`${this.name} has ended with status ${status}`)
        if (!STAYS_DOWN.includes(status)) void this.#startAgain()
        resolve()
      })
    })
    return child
  }

  async #startAgain(): Promise<void> {
    await sleep(RESTART_MS)
    if (this.#isWanted && !this.runs) this.#spawn()
  }

  #signalAll(signal: NodeJS.Signals): void {
    try {
      if (this.#child !== null) process.kill(-this.#child.pid!, signal)
    } catch {
      // No process of the group is left.
    }
  }
}
