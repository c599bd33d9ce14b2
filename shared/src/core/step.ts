/**
 * The output contract of every machine in `core/`. A machine is a pure function `step(state, input, now)`. It returns its outputs as data,
 * and a driver executes them in this order:
 *
 *     stream → write → fsync → send → timers → events
 *
 * `stream` depends on no write that is in progress (log entries for a follower, acts that are held already), so it may leave meanwhile.
 * `send` leaves only after `write` is on stable storage. A step that writes nothing costs no fsync. A driver may run many queued inputs and
 * commit their writes together (group commit); their sends then leave after that commit.
 */
import type { ErrorCode } from '../errors.ts'
import type { Hash, Instant, Ms } from '../ids.ts'

/** Why an input was rejected. Input from a peer never makes the core throw. */
export interface Rejection {
  readonly code: ErrorCode
  readonly why: string
}

/** Starts the named timer, or replaces it. `after: null` cancels it. */
export interface TimerRequest<Name extends string = string> {
  readonly name: Name
  readonly after: Ms | null
}

export interface Step<State, Write, Send, Timer extends string, Event> {
  readonly state: State
  readonly stream?: readonly Send[]
  readonly write: readonly Write[]
  readonly send: readonly Send[]
  readonly timers: readonly TimerRequest<Timer>[]
  readonly events: readonly Event[]
  readonly rejected?: Rejection
}

/** SHA-256 over the concatenated parts. The driver passes it in, because `core` contains no cryptography. */
export type HashFunction = (...parts: readonly Uint8Array[]) => Hash

/** What a driver passes to every step. */
export interface Moment {
  /** Monotonic time at which the input is processed. */
  readonly now: Instant
}

/** The outputs of a step while it runs. Only these lists are changed in place, never the state. */
export interface Outputs<Write, Send, Timer extends string, Event> {
  readonly stream: Send[]
  readonly write: Write[]
  readonly send: Send[]
  readonly timers: TimerRequest<Timer>[]
  readonly events: Event[]
  rejected: Rejection | undefined
}

export function noOutputs<Write, Send, Timer extends string, Event>(): Outputs<Write, Send, Timer, Event> {
  return { stream: [], write: [], send: [], timers: [], events: [], rejected: undefined }
}

type Parts<Write, Send, Timer extends string, Event> = Partial<
  Omit<Step<unknown, Write, Send, Timer, Event>, 'state' | 'rejected'>
> & { readonly rejected?: Rejection | undefined }

/** A step with this state and these outputs. Omitted outputs are empty. */
export function stepOf<State, Write = never, Send = never, Timer extends string = never, Event = never>(
  state: State,
  parts: Parts<Write, Send, Timer, Event> = {},
): Step<State, Write, Send, Timer, Event> {
  const { stream = [], write = [], send = [], timers = [], events = [], rejected } = parts
  const step = { state, stream, write, send, timers, events }
  return rejected === undefined ? step : { ...step, rejected }
}

/** A step without outputs: the unchanged state and an optional rejection. */
export function unchanged<State>(state: State, rejected?: Rejection): Step<State, never, never, never, never> {
  return stepOf(state, { rejected })
}
