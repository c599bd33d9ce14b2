import { waitFor } from '../../node-runtime/src/trial/local-network/wait.ts'

/** `waitFor` for what happens within one process: it looks often enough to see a state that lasts only some milliseconds. */
export function untilTrue(what: string, condition: () => boolean, boundMs = 15_000): Promise<true> {
  return waitFor(what, boundMs, condition, 2)
}
