/**
 * AR8: a read of a network folder can hang without an error, and then holds one of the four threads that also sync the database. So each thread of a
 * node has one read of an archive under way, and nobody waits for it without a limit.
 */

const SILENT_MS = 30_000

let isBusy = false
const waiting = new Set<() => void>()

/** A read whose time ends before its turn never begins. @throws Error after `withinMs`; what `read` throws */
export function inTurn<Result>(read: () => Promise<Result>, withinMs = SILENT_MS): Promise<Result> {
  const { promise, resolve, reject } = Promise.withResolvers<Result>()
  const timer = setTimeout(() => {
    waiting.delete(begin)
    reject(new Error('an archive folder does not answer'))
  }, withinMs)
  function begin(): void {
    waiting.delete(begin)
    isBusy = true
    void Promise.resolve()
      .then(read)
      .then(resolve, reject)
      .finally(() => {
        clearTimeout(timer)
        isBusy = false
        waiting.values().next().value?.()
      })
  }
  if (isBusy) waiting.add(begin)
  else begin()
  return promise
}
