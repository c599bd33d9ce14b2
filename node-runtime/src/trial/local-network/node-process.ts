/** One node or relay of the demo as a child process that can be started, killed and frozen. Its events come from its log. */

import { type ChildProcess, spawn } from 'node:child_process'
import { createWriteStream } from 'node:fs'
import { createInterface } from 'node:readline'
import type { BatonError } from '@baton/shared/base/errors'
import type { NodeFiles } from '../../operator/network/init.ts'
import { batonScript } from '../../platform/program/entry.ts'
import { EXIT_WITH_PARENT } from '../../platform/program/exit-with-parent.ts'
import { HEAP_OPTIONS } from '../../platform/program/heap-options.ts'
import { ListingError } from '../../platform/program/listing-error.ts'
import type { Watchdog } from '../../platform/program/watchdog.ts'
import { nowMs } from './now.ts'

const LAST_LINES = 20

/** A line with an event in the JSON log of a node. `at` is Unix time in ms, with a fraction. */
export interface LoggedEvent {
  readonly event: string
  readonly at: number
  readonly [field: string]: unknown
}

export interface NodeProcessOptions {
  readonly logFile: string
  readonly environment?: Readonly<Record<string, string>>
  readonly watchdog: Watchdog
  /** The program for the next start. Default: this version. */
  readonly program?: () => string | undefined
  readonly onEvent: (event: LoggedEvent) => void
  /** Called when the process ends unexpectedly. */
  readonly onDeath: (why: string) => void
}

export class BatonProcess {
  /** For messages. */
  readonly #name: string
  readonly #command: readonly string[]
  readonly #options: NodeProcessOptions
  #child: ChildProcess | undefined
  #exited: Promise<void> = Promise.resolve()
  #expected = false
  #frozen = false
  #thawedAtMs = 0
  #lastLines: string[] = []

  constructor(name: string, command: readonly string[], options: NodeProcessOptions) {
    this.#name = name
    this.#command = command
    this.#options = options
  }

  get running(): boolean {
    return this.#child !== undefined
  }

  get frozen(): boolean {
    return this.#frozen
  }

  /** Whether the process was frozen at any time. */
  get wasFrozen(): boolean {
    return this.#frozen || this.#thawedAtMs > 0
  }

  /** When its last freeze has ended; 0 if there was none. */
  get thawedAtMs(): number {
    return this.#thawedAtMs
  }

  /** Its last warnings and errors. */
  get lastLines(): readonly string[] {
    return this.#lastLines
  }

  get pid(): number | undefined {
    return this.#child?.pid
  }

  start(): void {
    if (this.#child !== undefined) return
    this.#expected = false
    const child = spawn(
      process.execPath,
      [...HEAP_OPTIONS, this.#options.program?.() ?? batonScript(), ...this.#command],
      {
        stdio: ['pipe', 'pipe', 'pipe'],
        // A separate session, so that Ctrl-C reaches only the demo, which then stops its nodes.
        detached: true,
        env: { ...process.env, ...this.#options.environment, [EXIT_WITH_PARENT]: '1' },
      },
    )
    // A log on a full disk must not end the demo, and with it all nodes.
    const log = createWriteStream(this.#options.logFile, { flags: 'a' }).on('error', () => undefined)
    this.#child = child
    this.#exited = new Promise((resolve) => {
      child.once('error', (error) => {
        this.#remember(error.message)
        if (child.pid === undefined) this.#ended(child, error.message, resolve)
      })
      child.once('close', (code, signal) => {
        log.end()
        this.#ended(child, signal ?? `exit status ${code}`, resolve)
      })
    })
    child.stdin!.on('error', () => undefined)
    if (child.pid !== undefined) this.#options.watchdog.watch(child.pid)
    createInterface({ input: child.stdout! }).on('line', (line) => {
      log.write(`${line}\n`)
      this.#hear(line)
    })
    createInterface({ input: child.stderr! }).on('line', (line) => {
      log.write(`${line}\n`)
      this.#remember(line)
    })
  }

  /** Sends SIGKILL, and resolves when the process has ended. */
  async kill(): Promise<void> {
    this.#signal('SIGKILL')
    await this.#exited
  }

  freeze(): void {
    this.#signal('SIGSTOP')
    this.#frozen = true
  }

  thaw(): void {
    this.#signal('SIGCONT')
    this.#endFreeze()
  }

  /** The error for a process that failed to start, with its last log lines. */
  startFailure(): BatonError {
    return new ListingError('INTERNAL', [`${this.#name} did not start:`, ...this.#lastLines], {
      remedy: `read its log: ${this.#options.logFile}`,
    })
  }

  #endFreeze(): void {
    if (this.#frozen) this.#thawedAtMs = nowMs()
    this.#frozen = false
  }

  #signal(signal: NodeJS.Signals): void {
    if (this.#child === undefined) return
    if (signal === 'SIGKILL') this.#expected = true
    this.#child.kill(signal)
  }

  #hear(line: string): void {
    const event = parseEvent(line)
    if (event === null) return void this.#remember(line)
    if (['warn', 'error', 'fatal'].includes(String(event.level))) this.#remember(String(event.msg))
    this.#options.onEvent(event)
  }

  #remember(line: string): void {
    this.#lastLines.push(line)
    if (this.#lastLines.length > LAST_LINES) this.#lastLines.shift()
  }

  #ended(child: ChildProcess, why: string, resolve: () => void): void {
    if (child.pid !== undefined) this.#options.watchdog.forget(child.pid)
    if (this.#child === child) this.#child = undefined
    this.#endFreeze()
    if (!this.#expected) this.#options.onDeath(why)
    resolve()
  }
}

export class NodeProcess extends BatonProcess {
  readonly files: NodeFiles

  constructor(files: NodeFiles, options: NodeProcessOptions) {
    super(`node ${files.node}`, ['run', '--config', files.configFile], options)
    this.files = files
  }
}

function parseEvent(line: string): LoggedEvent | null {
  if (!line.startsWith('{')) return null
  try {
    const value = JSON.parse(line) as Record<string, unknown>
    return typeof value.event === 'string' && typeof value.at === 'number' ? (value as LoggedEvent) : null
  } catch {
    return null
  }
}
