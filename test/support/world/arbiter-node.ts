/**
 * The arbiter process of one arbiter node (MJ1): the real machine, its seat on the host's disk, and the order of the
 * driver's work in virtual time.
 */

import type { UnixMs } from '@baton/shared/base/ids'
import { majorityOf } from '@baton/shared/core/mastership/arbiter/ballot'
import { arbiterStep, NO_SEAT, startArbiter } from '@baton/shared/core/mastership/arbiter/machine'
import type { ArbiterInput, ArbiterSend, ArbiterStep } from '@baton/shared/core/mastership/arbiter/messages'
import type { ArbiterConfig, ArbiterState, Seat } from '@baton/shared/core/mastership/arbiter/types'
import type { Host } from './host.ts'
import type { Schedule } from './schedule.ts'
import { proveGrant } from './statements.ts'

export interface ArbiterNodePorts {
  readonly schedule: Schedule
  readonly commitMs: () => number
  readonly stepped: (arbiterNode: ArbiterNode, before: ArbiterState, input: ArbiterInput, step: ArbiterStep) => void
  /** The seat is on disk. */
  readonly kept: (arbiterNode: ArbiterNode) => void
  readonly perform: (arbiterNode: ArbiterNode, send: ArbiterSend) => void
  /** The node would vote again after a majority answered, although that majority may know no more than its old copy of the seat. */
  readonly unsure: (arbiterNode: ArbiterNode) => void
  readonly failed: (host: Host, error: unknown) => void
  readonly stopped: (host: Host, why: string) => void
}

export class ArbiterNode {
  readonly host: Host
  readonly config: ArbiterConfig
  /** Null while the process is dead. */
  state: ArbiterState | null = null
  /** The seat on disk. While the process is dead, it may be replaced by an older copy or by an empty seat. */
  seat: Seat = NO_SEAT
  /** The last seat that was written to this disk. */
  written: Seat = NO_SEAT
  /** The seat that an older copy has replaced. Kept until all other nodes have reported what they hold, because they may lack it too. */
  replaced: Seat | null = null
  readonly #ports: ArbiterNodePorts
  #life = 0
  #leavesAt = 0
  /** While the process is frozen: steps whose output waits, and inputs that have arrived. */
  #held: ArbiterStep[] = []
  #paused: ArbiterInput[] = []
  readonly #timers = new Map<string, number>()
  #timerId = 0

  constructor(host: Host, config: ArbiterConfig, ports: ArbiterNodePorts) {
    this.host = host
    this.config = config
    this.#ports = ports
  }

  start(): void {
    if (this.state !== null) return
    this.#life += 1
    const { host } = this
    this.state = startArbiter(this.config, this.seat, `${host.node}/${host.life}`, host.clock.now())
  }

  end(): void {
    this.state = null
    this.#life += 1
    this.#leavesAt = 0
    this.#paused = []
    this.#held = []
    this.#timers.clear()
  }

  feed(input: ArbiterInput): void {
    if (this.host.frozen) this.#paused.push(input)
    else this.#step(input)
  }

  thaw(): void {
    for (const step of this.#held.splice(0)) this.#leave(step)
    for (const input of this.#paused.splice(0)) this.feed(input)
  }

  #step(input: ArbiterInput): void {
    const before = this.state
    if (before === null) return
    const { clock } = this.host
    let step: ArbiterStep
    try {
      const prove = proveGrant.bind(null, this.config.cluster, this.config.nodes)
      step = arbiterStep(before, input, { now: clock.now(), wallClock: clock.wall() as UnixMs, prove })
    } catch (error) {
      this.#ports.failed(this.host, error)
      return
    }
    this.state = step.state
    if (step.state.votingStatus.kind !== 'asking') this.replaced = null
    this.#ports.stepped(this, before, input, step)
    const { schedule, commitMs } = this.#ports
    const ms = step.write.length > 0 ? commitMs() * this.host.diskSlowness : 0
    this.host.commitsUntil = Math.max(this.host.commitsUntil, schedule.now + ms)
    this.#leavesAt = Math.max(this.#leavesAt, schedule.now + ms)
    if (this.#leavesAt <= schedule.now) this.#leave(step)
    else this.#inLife(this.#leavesAt - schedule.now, () => this.#leave(step))
  }

  /** The writes of a step are on disk before its output, or that of a later step, leaves. */
  #leave(step: ArbiterStep): void {
    if (this.host.frozen) {
      this.#held.push(step)
      return
    }
    const life = this.#life
    for (const { seat } of step.write) {
      if (this.host.diskFault !== 'none') {
        this.#commitFails()
        return
      }
      this.seat = seat
      this.written = seat
      this.#ports.kept(this)
    }
    for (const send of step.send) if (this.#life === life) this.#ports.perform(this, send)
    for (const { name, after } of step.timers) if (this.#life === life) this.#setTimer(name, after)
  }

  #commitFails(): void {
    const { host } = this
    const why = host.diskFault === 'full' ? 'no space left' : 'fsync failed'
    if (host.diskFault === 'syncFails') host.diskFault = 'none'
    this.#ports.stopped(host, why)
  }

  #setTimer(name: 'proposal' | 'recall', after: number | null): void {
    if (after === null) {
      this.#timers.delete(name)
      return
    }
    this.#timerId += 1
    const id = this.#timerId
    this.#timers.set(name, id)
    this.#inLife(this.host.clock.inTrueMs(after), () => {
      if (this.#timers.get(name) !== id) return
      this.#timers.delete(name)
      if (name === 'recall' && this.replaced !== null && this.#hasHeardMajority()) this.#ports.unsure(this)
      else this.feed({ kind: 'timer', name })
    })
  }

  #hasHeardMajority(): boolean {
    const { votingStatus, config } = this.state ?? {}
    return votingStatus?.kind === 'asking' && votingStatus.told.size + 1 >= majorityOf(config!.nodes)
  }

  #inLife(ms: number, run: () => void): void {
    const life = this.#life
    this.#ports.schedule.after(ms, () => {
      if (this.#life === life) run()
    })
  }
}
