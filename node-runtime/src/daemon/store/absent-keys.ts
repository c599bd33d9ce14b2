/**
 * Remembers keys that a table does not have. On its way into a block a transaction is looked up five times, and so are settings that nobody has set.
 * Only this connection writes, so it knows when an answer ends.
 */
import { LIMITS } from '@baton/shared/base/limits'

export class AbsentKeys<Key extends string> {
  readonly #keys = new Set<Key>()

  /** Calls `read` unless the key is known to be absent. */
  find<Value>(key: Key, read: (key: Key) => Value | null): Value | null {
    if (this.#keys.has(key)) return null
    const value = read(key)
    // SQLite reads a lone surrogate as U+FFFD, so such a key can be written under another name.
    if (value !== null || key.length > LIMITS.absentKeyCharacters || !key.isWellFormed()) return value
    if (this.#keys.size >= LIMITS.absentKeys) this.#keys.clear()
    this.#keys.add(key)
    return null
  }

  written(key: Key): void {
    this.#keys.delete(key)
  }
}
