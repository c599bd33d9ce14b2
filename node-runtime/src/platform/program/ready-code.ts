/**
 * V8 compiles a function at its first call, and discards code that has not run for a while. A standby would then compile several hundred functions while its
 * clients wait. So a node compiles the code of a takeover soon after its start, and keeps all code.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'

/** `scripts/takeover-code.ts` writes this list into the bundle. A node that runs from the sources has none. */
declare const TAKEOVER_CODE: readonly (new () => unknown)[] | undefined

/** About two milliseconds of work, so that no heartbeat is late. */
const SLICE_FUNCTIONS = 25

/** Compiles one slice for each heartbeat, so a slower preset leaves more time to the start. Call it when all threads have started: see `limitHeapGrowth`. */
export async function keepCodeReady(
  heartbeatMs: number,
  code = typeof TAKEOVER_CODE === 'undefined' ? [] : TAKEOVER_CODE,
): Promise<void> {
  // V8 counts the age of code in 16 bits. `--no-flush-bytecode` must not change while a collection runs.
  setFlagsFromString(`--bytecode-old-age=${2 ** 16}`)
  for (let at = 0; at < code.length; at += SLICE_FUNCTIONS) {
    await sleep(heartbeatMs, null, { ref: false })
    // This does not call the function. V8 compiles it to learn how many fields its objects would have.
    for (const one of code.slice(at, at + SLICE_FUNCTIONS)) Reflect.construct(Object, [], one)
  }
}
