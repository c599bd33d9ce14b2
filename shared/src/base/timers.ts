import type { Ms } from './ids.ts'

/** Named timers. Machines request them as data (`TimerRequest` in base/step.ts). */
export interface Timers<Name extends string> {
  /** Sets the timer and replaces one of the same name; null cancels it. It fires once, never early. */
  set(name: Name, after: Ms | null): void
  /** Cancels all timers. None fires afterwards. */
  stop(): void
}
