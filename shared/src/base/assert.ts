/** A bug of our own, never bad input from a peer. The process must stop. */
export class AssertionFailure extends Error {
  override readonly name = 'AssertionFailure'
}

/** Stops on a broken invariant of our own, in production too. Input from a peer must never reach an assertion: reject it. */
export function assert(condition: unknown, message: string): asserts condition {
  if (!condition) throw new AssertionFailure(message)
}

/** Ends a `switch` over a union, so that the compiler reports a missing case. */
export function unreachable(value: never): never {
  throw new AssertionFailure(`unreachable: ${JSON.stringify(value)}`)
}
