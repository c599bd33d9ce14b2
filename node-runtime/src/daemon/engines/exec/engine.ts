/**
 * A chain that commands start and stop. Only the master takes part in it: a node that becomes master first proves that no other node does (`fence`), and
 * then starts (`promote`). Both are repeated until they succeed.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Instant } from '@baton/shared/base/ids'
import type { Log } from '@baton/shared/base/log'
import type { Node } from '../../node.ts'
import type { ChainEngine, EngineContext } from '../chain-engine.ts'
import { Commands, type Ended } from './command.ts'
import type { CommandName, ExecConfig } from './kind.ts'

export interface ExecPorts {
  readonly commands: Pick<Commands, 'run'>
  /** For messages: what a new master waits for, and what `promote` is called. */
  readonly words?: { readonly starting: string; readonly promote: string }
  /** For all commands. */
  readonly environment: () => Readonly<Record<string, string>>
  /** `behind()` may have another answer now. */
  readonly changed: () => void
  readonly now: () => Instant
  readonly log: Log
}

const AGAIN_MS = 1_000
const PROBE_MS = 2_000
/**
 * SG4: after this many failures of `promote` in a row, a node gives way to another one. It then takes no mastership for a time that grows with each
 * failure, so that a cause outside the hosts makes no quick ring of handovers.
 */
const GIVE_WAY = { after: 3, forEachMs: 10_000, mostMs: 300_000 }

export function open(config: ExecConfig, node: Node, context: EngineContext): ChainEngine {
  const commands = new Commands(config, node.config.node, node.config.dataFolder)
  return new ExecEngine({ commands, ...portsOf(node, context) })
}

export function portsOf({ config, state, clock, log }: Node, { changed }: EngineContext): Omit<ExecPorts, 'commands'> {
  const environment = () => ({
    BATON_NODE: config.node,
    BATON_CLUSTER: config.cluster,
    BATON_EPOCH: String(state().guard.token.epoch),
  })
  return { environment, changed, now: clock.now, log }
}

export class ExecEngine implements ChainEngine {
  readonly #ports: ExecPorts
  #isMaster = false
  /** A mastership has ended, and `demote` has not succeeded since. It runs also if the node is master again: another one may have been meanwhile. */
  #mustLeave = false
  /** Unknown until the first command has succeeded: an earlier process of this node may have left the chain running. */
  #takesPart: boolean | null = null
  #behind: string | null = 'it has not been probed yet'
  #failed: string | null = null
  /** The failures of `promote` since its last success. */
  #promoteFailures: { readonly failures: number; readonly at: Instant; readonly why: string } | null = null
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
    if (!this.#isMaster) return null
    const starting = this.#ports.words?.starting ?? 'fence and promote have not ended yet'
    return this.#failed ?? (this.#takesPart === true ? null : starting)
  }

  /** What `promote` has started has ended by itself, so a master runs `fence` and `promote` again. */
  ended(): void {
    if (this.#takesPart !== true) return
    this.#takesPart = null
    this.#interrupt.abort()
  }

  isIdle(): boolean {
    return !this.#isMaster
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
    if (!master && this.#takesPart !== false) this.#mustLeave = true
    this.#interrupt.abort()
  }

  /** One command runs at a time. */
  async #pursue(): Promise<void> {
    while (!this.#stopped || this.#takesPart !== false) {
      this.#interrupt = new AbortController()
      const { signal } = this.#interrupt
      if (this.#mustLeave || (!this.#isMaster && this.#takesPart !== false)) {
        if (await this.#leave()) continue
        if (this.#stopped) return
        await pause(AGAIN_MS, signal)
      } else if (this.#isMaster && this.#takesPart !== true) {
        if (!(await this.#join(signal))) await pause(AGAIN_MS, signal)
      } else {
        const { ok, said } = await this.#run('probe', signal)
        if (!signal.aborted) this.#set(ok ? this.#givesWay() : said)
        await pause(PROBE_MS, signal)
      }
    }
  }

  /** Not interrupted: a node that is no longer master must not take part. */
  async #leave(): Promise<boolean> {
    if (!(await this.#told('demote', new AbortController().signal))) {
      // No probe runs meanwhile, so its last answer says nothing.
      this.#set(this.#failed)
      return false
    }
    this.#takesPart = false
    this.#mustLeave = false
    return true
  }

  async #join(signal: AbortSignal): Promise<boolean> {
    if (!(await this.#told('fence', signal)) || signal.aborted) return false
    this.#takesPart = null
    if (await this.#told('promote', signal)) {
      this.#takesPart = true
      this.#promoteFailures = null
      return true
    }
    // A command that was interrupted has not failed.
    if (this.#failed === null) return false
    this.#promoteFailures = {
      failures: (this.#promoteFailures?.failures ?? 0) + 1,
      at: this.#ports.now(),
      why: this.#failed,
    }
    this.#set(this.#givesWay() ?? this.#behind)
    return false
  }

  /** Why this node leaves the mastership to others; null if it does not. */
  #givesWay(): string | null {
    if (this.#promoteFailures === null) return null
    const { failures, at, why } = this.#promoteFailures
    const lastsMs = Math.min(failures * GIVE_WAY.forEachMs, GIVE_WAY.mostMs)
    return failures >= GIVE_WAY.after && this.#ports.now() - at < lastsMs ? why : null
  }

  #set(behind: string | null): void {
    if (behind === this.#behind) return
    this.#behind = behind
    this.#ports.changed()
  }

  async #told(name: CommandName, signal: AbortSignal): Promise<boolean> {
    const { ok, said } = await this.#run(name, signal)
    const { log, words } = this.#ports
    const what = name === 'promote' ? (words?.promote ?? name) : name
    if (ok) log.info({ event: 'engine-command', command: name }, `${what}: ${said}`)
    else log.error({ event: 'engine-command-failed', command: name, why: said }, `${what} has failed: ${said}`)
    this.#failed = ok || signal.aborted ? null : `${what} has failed: ${said}`
    return ok
  }

  #run(name: CommandName, signal: AbortSignal): Promise<Ended> {
    const role = this.#isMaster && name !== 'demote' ? 'master' : 'standby'
    return this.#ports.commands.run(name, { ...this.#ports.environment(), BATON_ROLE: role }, signal)
  }
}

/** Ends early when `signal` is aborted. */
export function pause(ms: number, signal: AbortSignal): Promise<void> {
  return sleep(ms, undefined, { signal }).catch(() => undefined)
}
