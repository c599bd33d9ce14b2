/**
 * Runs the registry machine over SQLite. Each change is decided in one synchronous transaction on the stored registry,
 * not on memory. So an object that was replaced but still runs fails here (RG7).
 */
import { assert } from '@baton/shared/base/assert'
import type { Clock } from '@baton/shared/base/clock'
import type { Rejection } from '@baton/shared/base/step'
import { brokenInvariants } from '@baton/shared/core/mastership/registry/invariants/invariants'
import { registryStep } from '@baton/shared/core/mastership/registry/machine'
import type {
  RegistryContext,
  RegistryEvent,
  RegistryInput,
  RegistrySend,
  RegistryStep,
} from '@baton/shared/core/mastership/registry/messages'
import { type Registry, type RegistryState, startAuthority } from '@baton/shared/core/mastership/registry/types'
import type { Sql } from '../../../adapters/sql.ts'
import type { Registrar } from './registrar.ts'
import type { RegistryLog } from './registry-log.ts'
import { applyWrite, loadRegistry, recordedVersion } from './registry-store.ts'

export interface Taken {
  readonly sends: readonly RegistrySend[]
  /** The recorded events. */
  readonly events: readonly RegistryEvent[]
  /** The registry after these inputs. */
  readonly registry: Registry
  /** The refusal of the first refused input. */
  readonly rejected: Rejection | undefined
  /** When the machine needs its next `tick`; null when it needs none. */
  readonly tickAfterMs: number | null
}

export class Decider implements Registrar {
  #state: RegistryState
  readonly #sql: Sql
  readonly #clock: Clock
  /** Must be used in the transaction that the event describes. */
  readonly #log: Pick<RegistryLog, 'record'>

  constructor(sql: Sql, clock: Clock, log: Pick<RegistryLog, 'record'>) {
    this.#log = log
    this.#sql = sql
    this.#clock = clock
    this.#state = startAuthority(loadRegistry(sql), clock.now())
  }

  /** The state after the last decision. A hint. */
  get state(): RegistryState {
    return this.#state
  }

  /** Decides all inputs in order, or none. Throws only on a broken invariant or a database error, and then changes nothing. */
  take(...inputs: readonly RegistryInput[]): Taken {
    const context = this.context()
    const heard = this.#justHear(inputs, context)
    const steps = heard ?? this.#sql.transaction(() => this.#decide(inputs, context))
    this.#state = steps.at(-1)?.state ?? this.#state
    const ticks = steps.flatMap(({ timers }) => timers.flatMap(({ after }) => (after === null ? [] : [after])))
    return {
      sends: steps.flatMap((taken) => taken.send),
      events: steps.flatMap((taken) => taken.events),
      registry: this.#state.registry,
      rejected: steps.find(({ rejected }) => rejected !== undefined)?.rejected,
      tickAfterMs: ticks.length === 0 ? null : Math.min(...ticks),
    }
  }

  /** Records an event that does not come from a decision of the registry. */
  note(event: RegistryEvent): void {
    this.#sql.transaction(() => this.#log.record(event))
  }

  /** The outcome that an input would have now. Changes and records nothing. */
  consider(input: RegistryInput): RegistryStep {
    return registryStep({ ...this.#state, registry: this.#recorded() }, input, this.context())
  }

  context(): RegistryContext {
    return { now: this.#clock.now(), wallClock: this.#clock.wallNow() }
  }

  /** Most reports write nothing. They change only memory and need no transaction. */
  #justHear(inputs: readonly RegistryInput[], context: RegistryContext): readonly RegistryStep[] | null {
    const [input, ...more] = inputs
    if (input?.kind !== 'report' || more.length > 0) return null
    const taken = registryStep(this.#state, input, context)
    return taken.write.length === 0 && taken.events.length === 0 ? [taken] : null
  }

  #decide(inputs: readonly RegistryInput[], context: RegistryContext): readonly RegistryStep[] {
    let state: RegistryState = { ...this.#state, registry: this.#recorded() }
    return inputs.map((input) => {
      const taken = registryStep(state, input, context)
      const broken = brokenInvariants(state, taken)
      assert(broken.length === 0, broken.join('; '))
      for (const write of taken.write) applyWrite(this.#sql, write)
      for (const event of taken.events) this.#log.record(event)
      state = taken.state
      return taken
    })
  }

  #recorded(): Registry {
    const { registry } = this.#state
    const version = registry.status === 'absent' ? null : registry.version
    return recordedVersion(this.#sql) === version ? registry : loadRegistry(this.#sql)
  }
}
