/** What a feature registers with its node: jobs, messages of peers, fields of the status, and listeners. */

import { EventEmitter } from 'node:events'
import { assert } from '@baton/shared/base/assert'
import type { Clock } from '@baton/shared/base/clock'
import type { NodeId } from '@baton/shared/base/ids'
import { FEATURE_MESSAGES, type FeatureMessage, type HeardMessage } from '@baton/shared/core/node/inbox/inbox'
import type { NodeEvent, NodeSend } from '@baton/shared/core/node/io'
import type { AlertMessage } from '@baton/shared/formats/alert'
import type { Lane, PeerMessage } from '@baton/shared/formats/peer-messages'
import type { LinkedPeer, RefusedLink } from '@baton/shared/wire/peer-links'
import type { NodeStatus } from '../api/node-service.ts'
import { type Job, type JobOptions, Jobs, type Run } from '../platform/jobs.ts'

type Message<Type> = Extract<PeerMessage, { readonly t: Type }>
/** Later messages on that link wait for a promise that it returns. */
type Handler<Handled> = (from: NodeId, message: Handled) => unknown

/** What happens in a node. Listeners are called at once, in the order in which they were added. */
interface Signals {
  /** An event of the machine, after the outputs of its step. */
  event: [event: NodeEvent]
  /** An output of the machine, after the outbox has carried it out. */
  output: [send: NodeSend]
  /** A message for the machine has arrived. A vote has a verified signature. */
  heard: [from: NodeId, message: HeardMessage]
  /** After the greeting, and before the machine can send anything on the link. */
  linkOpened: [peer: LinkedPeer]
  /** `said` is the reason that the peer gave; empty if none. */
  linkClosed: [peer: NodeId, said: string]
  linkRefused: [link: RefusedLink]
  /** FL3: a large message is on its way. */
  arriving: [peer: NodeId, lane: Lane]
  /** The machine has taken some steps, whose writes no file has yet. If a listener stops the node, they are discarded. */
  stepped: []
  /** A commit with an fsync took `ms`, of which this thread was idle or blocked by the disk for `waitedMs`. */
  committed: [ms: number, waitedMs: number]
  /** A client has got its receipt after this time, or has waited for it in vain. */
  clientWaited: [ms: number]
  /** EL2: this process has not run for this long. */
  stalled: [ms: number]
  /** An alert has begun or ended. */
  alert: [message: AlertMessage]
  /** HI3: a read of the store has failed, perhaps because of damage. */
  readFailed: [error: unknown]
  /** The metrics are about to be read: set the gauges. */
  metrics: []
}

export interface Hooks {
  /** Repeats `run` while the node runs. An error that it throws ends the node. */
  readonly job: (options: JobOptions, run: Run) => Job
  readonly jobs: Pick<Jobs, 'start' | 'stop' | 'isStopped'>
  /** Each type has exactly one handler. */
  readonly onPeer: <Type extends FeatureMessage['t']>(type: Type, handler: Handler<Message<Type>>) => void
  readonly deliver: (from: NodeId, message: FeatureMessage) => Promise<void> | undefined
  /** The types of messages that lack a handler. */
  readonly unhandled: () => readonly string[]
  /** Each field of `GET /v1/status` has one reader. */
  readonly status: <Field extends keyof NodeStatus>(field: Field, read: () => NodeStatus[Field]) => void
  readonly readStatus: <Field extends keyof NodeStatus>(field: Field) => NodeStatus[Field]
  /** All fields that features have registered. */
  readonly featureStatus: () => Partial<NodeStatus>
  readonly on: <Name extends keyof Signals>(name: Name, listener: (...values: Signals[Name]) => void) => void
  readonly emit: <Name extends keyof Signals>(name: Name, ...values: Signals[Name]) => void
  readonly onEvent: <Kind extends NodeEvent['kind']>(
    kind: Kind,
    listener: (event: Extract<NodeEvent, { readonly kind: Kind }>) => void,
  ) => void
}

export function createHooks(clock: Pick<Clock, 'now'>, fail: (error: unknown) => void): Hooks {
  const jobs = new Jobs(clock, fail)
  const handlers = new Map<string, Handler<never>>()
  const readers = new Map<string, () => unknown>()
  const signals = new EventEmitter().setMaxListeners(0)
  const registerOnce = <Value>(map: Map<string, Value>, name: string, value: Value) => {
    assert(!map.has(name), `two features have registered ${name}`)
    map.set(name, value)
  }
  return {
    job: (options, run) => jobs.add(options, run),
    jobs,
    onPeer: (type, handler) => registerOnce(handlers, type, handler),
    deliver(from, message) {
      const handled = handlers.get(message.t)!(from, message as never)
      return handled instanceof Promise ? handled : undefined
    },
    unhandled: () => FEATURE_MESSAGES.filter((type) => !handlers.has(type)),
    status: (field, read) => registerOnce(readers, field, read),
    readStatus: (field) => readers.get(field)!() as never,
    featureStatus: () => Object.fromEntries([...readers].map(([field, read]) => [field, read()])),
    on: (name, listener) => void signals.on(name, listener as never),
    emit: (name, ...values) => void signals.emit(name, ...values),
    onEvent: (kind, listener) =>
      void signals.on('event', (event: NodeEvent) => event.kind === kind && listener(event as never)),
  }
}
