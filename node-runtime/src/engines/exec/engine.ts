/**
 * A chain that commands start and stop. Only the master takes part in it: a node that becomes master first proves that no other node does (`fence`), and
 * then starts (`promote`). Both are repeated until they succeed.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { ChainEngine } from '@baton/shared/ports/chain-engine'
import type { Log } from '@baton/shared/ports/log'
import type { ExecConfig } from '../../config/types.ts'
import { type Ended, runCommand } from './command.ts'

export interface ExecPorts {
  readonly config: ExecConfig
  /** For all commands. */
  readonly environment: () => Readonly<Record<string, string>>
  /** `behind()` may have another answer now. */
  readonly changed: () => void
  readonly log: Log
}

type CommandName = 'fence' | 'promote' | 'demote' | 'probe'

const AGAIN_MS = 1_000
const PROBE_MS = 2_000

export class ExecEngine implements ChainEngine {
  readonly #ports: ExecPorts
  #isMaster = false
  /** Unknown until the first command has succeeded: an earlier process of this node may have left the chain running. */
  #takesPart: boolean | null = null
  #behind: string | null = 'it has not been probed yet'
  #failed: string | null = null
  #stopped = false
  /** Ends the running command or pause, because something else is to be done. */
  #interrupt = new AbortController()
  #work: Promise<void> = Promise.resolve()

  constructor(ports: ExecPorts) {
    this.#ports = ports
  }

  start(): void {
    this.#work = this.#pursue()
  }

  promote(): void {
    if (!this.#isMaster) this.#become(true)
  }

  demote(): void {
    this.#become(false)
  }

  heldBack(): string | null {
    return this.#isMaster ? this.#failed : null
  }

  chain(): null {
    return null
  }

  behind(): string | null {
    return this.#behind
  }

  /** The node stops, so another one may become master. */
  async stop(): Promise<void> {
    this.#stopped = true
    this.#become(false)
    await this.#work
  }

  #become(master: boolean): void {
    this.#isMaster = master
    this.#interrupt.abort()
  }

  /** One command runs at a time. */
  async #pursue(): Promise<void> {
    while (!this.#stopped || this.#takesPart !== false) {
      this.#interrupt = new AbortController()
      const { signal } = this.#interrupt
      if (this.#isMaster !== this.#takesPart) {
        if (!(await this.#change(this.#isMaster, signal))) {
          if (this.#stopped) return
          await pause(AGAIN_MS, signal)
        }
        continue
      }
      const { ok, said } = await this.#run('probe', signal)
      if (signal.aborted) continue
      const behind = ok ? null : said
      if (behind !== this.#behind) {
        this.#behind = behind
        this.#ports.changed()
      }
      await pause(PROBE_MS, signal)
    }
  }

  /** Returns whether the node takes part now as it should. */
  async #change(takesPart: boolean, signal: AbortSignal): Promise<boolean> {
    if (!takesPart) {
      // Not interrupted: a node that is no longer master must not take part.
      if (!(await this.#told('demote', new AbortController().signal))) return false
      this.#takesPart = false
      return true
    }
    if (!(await this.#told('fence', signal)) || signal.aborted) return false
    this.#takesPart = null
    if (!(await this.#told('promote', signal))) return false
    this.#takesPart = true
    return true
  }

  async #told(name: CommandName, signal: AbortSignal): Promise<boolean> {
    const { ok, said } = await this.#run(name, signal)
    const { log } = this.#ports
    if (ok) log.info({ event: 'engine-command', command: name }, `${name}: ${said}`)
    else log.error({ event: 'engine-command-failed', command: name, why: said }, `${name} has failed: ${said}`)
    this.#failed = ok || signal.aborted ? null : `${name} has failed: ${said}`
    return ok
  }

  #run(name: CommandName, signal: AbortSignal): Promise<Ended> {
    const { config, environment } = this.#ports
    const role = this.#isMaster ? 'master' : 'standby'
    return runCommand(config[name], { ...environment(), BATON_ROLE: role }, config.commandMs, signal)
  }
}

/** Ends early when `signal` is aborted. */
function pause(ms: number, signal: AbortSignal): Promise<void> {
  return sleep(ms, undefined, { signal }).catch(() => undefined)
}
