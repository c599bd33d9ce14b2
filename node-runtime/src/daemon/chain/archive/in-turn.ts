/**
 * AR8: a read of a network folder can hang without an error, and then holds a thread of the pool that also syncs the database. So each thread of a node has
 * one read of a folder under way, and nobody waits for it without a limit. A second folder has its own turn, so one that hangs hides no other.
 */

const SILENT_MS = 30_000
const FOLDERS_AT_ONCE = 2

export class NoAnswer extends Error {}

const busy = new Set<string>()
/** In their order, each with its folder. */
const waiting = new Map<() => void, string>()

/** A read whose time ends before its turn never begins. @throws NoAnswer after `withinMs`; what `read` throws */
export function inTurn<Result>(folder: string, read: () => Promise<Result>, withinMs = SILENT_MS): Promise<Result> {
  const { promise, resolve, reject } = Promise.withResolvers<Result>()
  const timer = setTimeout(() => {
    waiting.delete(begin)
    reject(new NoAnswer('an archive folder does not answer'))
  }, withinMs)
  function begin(): void {
    waiting.delete(begin)
    busy.add(folder)
    void Promise.resolve()
      .then(read)
      .then(resolve, reject)
      .finally(() => {
        clearTimeout(timer)
        busy.delete(folder)
        beginNext()
      })
  }
  waiting.set(begin, folder)
  beginNext()
  return promise
}

function beginNext(): void {
  for (const [begin, folder] of waiting) if (busy.size < FOLDERS_AT_ONCE && !busy.has(folder)) begin()
}
