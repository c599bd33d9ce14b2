/** Runs the tasks of one key one after the other, also after one has failed. Different keys do not wait for each other. */
export class KeyedQueue<Key> {
  readonly #last = new Map<Key, Promise<void>>()

  async run(key: Key, task: () => Promise<void>): Promise<void> {
    const done = (this.#last.get(key) ?? Promise.resolve()).then(task, task)
    this.#last.set(key, done)
    try {
      await done
    } finally {
      if (this.#last.get(key) === done) this.#last.delete(key)
    }
  }
}
