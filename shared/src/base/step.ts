/**
 * The output contract of every machine in `core/`. A machine is a pure function of its state, one input and a context.
 * It returns its outputs as data, and a driver executes them in this order:
 *
 *     stream → write → fsync → send → timers → events
 *
 * `stream` depends on no write that is in progress (log entries for a follower, acts that are held already), so it may leave meanwhile.
 * `send` leaves only after `write` is on stable storage. A step that writes nothing costs no fsync. A driver may run many queued inputs and
 * commit their writes together (group commit); their sends then leave after that commit.
 */
import type { ErrorCode } from './errors.ts'
import type { Hash, Instant, Ms, UnixMs } from './ids.ts'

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
export interface HashFunction {
  (...parts: readonly Uint8Array[]): Hash
  /** Writes the same hash as bytes at an offset, which saves the way through hex digits. `target` may overlap `content`. */
  readonly into?: (target: Uint8Array, at: number, prefix: Uint8Array, content: Uint8Array) => void
}

/** What a driver passes to every step. */
export interface Moment {
  /** Monotonic time at which the input is processed. */
  readonly now: Instant
}

/** For a machine that compares dates of the arbiter, such as the end of a pause. */
export interface DatedMoment extends Moment {
  readonly wallClock: UnixMs
}

/** A step that is still being built. Only its lists are changed in place; a state is replaced, never changed. */
export interface MutableStep<State, Write, Send, Timer extends string, Event> {
  state: State
  readonly stream: Send[]
  readonly write: Write[]
  readonly send: Send[]
  readonly timers: TimerRequest<Timer>[]
  readonly events: Event[]
  rejected?: Rejection
}

type Outputs<Write, Send, Timer extends string, Event> = Partial<
  Omit<Step<unknown, Write, Send, Timer, Event>, 'state' | 'rejected'>
> & { readonly rejected?: Rejection | undefined }

/** A machine names the outputs here, or adds them to the lists before it returns the step. */
export function stepOf<State, Write = never, Send = never, Timer extends string = never, Event = never>(
  state: State,
  outputs: Outputs<Write, Send, Timer, Event> = {},
): MutableStep<State, Write, Send, Timer, Event> {
  const { stream = [], write = [], send = [], timers = [], events = [], rejected } = outputs
  const step = {
    state,
    stream: [...stream],
    write: [...write],
    send: [...send],
    timers: [...timers],
    events: [...events],
  }
  return rejected === undefined ? step : { ...step, rejected }
}

export function setState<State extends object>(step: { state: State }, change: Partial<NoInfer<State>>): void {
  step.state = { ...step.state, ...change }
}

/** The driver carries the requests out in order, so the last one for a timer counts. */
export function setTimer<Timer extends string>(
  { timers }: { readonly timers: TimerRequest<Timer>[] },
  name: NoInfer<Timer>,
  after: Ms | null,
): void {
  timers.push({ name, after })
}

/** A step reports its first rejection. */
export function reject(step: { rejected?: Rejection }, rejection: Rejection | undefined): void {
  if (rejection !== undefined) step.rejected ??= rejection
}

/** A step without outputs: the unchanged state and an optional rejection. */
export function unchanged<State>(state: State, rejected?: Rejection): Step<State, never, never, never, never> {
  return stepOf(state, { rejected })
}
