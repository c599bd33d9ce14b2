/**
 * MJ1: keeps the control plane informed about a registry that arbiter nodes keep. It sends the newest decided value, the events of the registry
 * (RG11), and the outcome of requests that the control plane has submitted. Without a session, events wait in a bounded queue.
 */

import { LIMITS } from '@baton/shared/base/limits'
import type { Log } from '@baton/shared/base/log'
import { isNewer } from '@baton/shared/core/mastership/arbiter/newer'
import type { RegisterValue } from '@baton/shared/core/mastership/arbiter/types'
import type { Outcome, RegistryEvent } from '@baton/shared/core/mastership/registry/messages'
import { writeValue } from '@baton/shared/wire/arbiter/messages'
import type { ControlNotice } from '@baton/shared/wire/control-link'

export interface EdgeMirrorPorts {
  /** False when there is no session. */
  readonly send: (notice: ControlNotice) => boolean
  readonly log: Log
}

export class EdgeMirror {
  readonly #ports: EdgeMirrorPorts
  #value: RegisterValue | null = null
  /** The control plane does not have this value yet. */
  #news = false
  /** Events that were not sent yet, oldest first, and how many were dropped. */
  readonly #events: RegistryEvent[] = []
  #dropped = 0
  /** Submitted orders by id, with the number of each request. */
  readonly #orders = new Map<string, number>()
  /** From the current step of the registry: its events, and the answers to send with them. */
  #said: RegistryEvent[] = []
  #answers: ((events: readonly RegistryEvent[]) => void)[] = []
  #due = false

  constructor(ports: EdgeMirrorPorts) {
    this.#ports = ports
  }

  /** A session has begun. The control plane may have an older value, or none. */
  up(value: RegisterValue | null): void {
    this.#value = value
    this.#news = true
    this.#soon()
  }

  report(report: Extract<ControlNotice, { readonly t: 'report' }>): void {
    this.#ports.send(report)
  }

  /** A newer decided value. */
  show(value: RegisterValue): void {
    const before = this.#value
    this.#value = value
    if (before !== null && !isNews(value, before)) return
    this.#news = true
    this.#soon()
  }

  /** Takes an event of the registry. An event about an order also answers the request for it. */
  tell(event: RegistryEvent): void {
    this.#said.push(event)
    this.#events.push(event)
    if (this.#events.length > LIMITS.arbiterEvents) {
      this.#events.shift()
      this.#dropped += 1
    }
    this.#soon()
    if (event.evidence?.kind !== 'order' || (event.event !== 'ordered' && event.event !== 'order-refused')) return
    const { id } = event.evidence.order
    const request = this.#orders.get(id)
    if (request === undefined) return
    this.#orders.delete(id)
    const { code, why } = event
    this.answer(request, code === null ? { ok: true } : { ok: false, code, why, retryAfterMs: null })
  }

  awaitOrder(request: number, id: string): void {
    this.#orders.set(id, request)
    // The oldest is dropped: the control plane asks again for an order without an answer.
    if (this.#orders.size > LIMITS.activeOrders) this.#orders.delete(this.#orders.keys().next().value as string)
  }

  answer(request: number, outcome: Outcome): void {
    this.afterStep((events) => this.#ports.send({ t: 'asked', request, outcome, events }))
  }

  /** Calls `leave` when the current step is over, with the events of that step. */
  afterStep(leave: (events: readonly RegistryEvent[]) => void): void {
    this.#answers.push(leave)
    this.#soon()
  }

  /** Schedules one run for everything in one step. */
  #soon(): void {
    if (this.#due) return
    this.#due = true
    queueMicrotask(() => this.#leave())
  }

  /** Sends the new value before the answers that belong to it. */
  #leave(): void {
    this.#due = false
    const events = this.#said.splice(0).slice(-LIMITS.eventsPerFrame)
    this.#mirror()
    for (const leave of this.#answers.splice(0)) leave(events)
  }

  #mirror(): void {
    if (!this.#news && this.#events.length === 0) return
    if (!isFounded(this.#value)) return
    const value = writeValue(this.#value)
    while (this.#news || this.#events.length > 0) {
      const events = this.#events.slice(0, LIMITS.eventsPerFrame)
      if (!this.#ports.send({ t: 'mirror', value, events })) return
      this.#news = false
      this.#events.splice(0, events.length)
    }
    if (this.#dropped === 0) return
    const sentence = `${this.#dropped} events of the registry were dropped while the control plane was out of reach: only the logs of the arbiter nodes have them`
    this.#ports.log.warn({ event: 'mirror-events-dropped', dropped: this.#dropped }, sentence)
    this.#dropped = 0
  }
}

/** A registry without a grant is not shown. */
function isFounded(value: RegisterValue | null): value is RegisterValue {
  return value !== null && value.registry.status === 'founded' && value.proof !== null
}

function isNews({ registry }: RegisterValue, { registry: known }: RegisterValue): boolean {
  if (registry.status !== 'founded' || known.status !== 'founded') return registry.status !== known.status
  return isNewer(registry, known)
}
