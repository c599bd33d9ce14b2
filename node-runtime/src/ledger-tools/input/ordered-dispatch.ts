/**
 * Runs up to `inFlightMax` tasks in parallel. Tasks that share a key run in the order in which they were added. `add` resolves when there is
 * room for the next task, so that a reader of a long file waits and memory stays bounded.
 */
export class OrderedDispatch {
  readonly #inFlightMax: number
  /** The last task of each key that has not ended. */
  readonly #last = new Map<string, Promise<void>>()
  readonly #room: (() => void)[] = []
  #waiting = 0
  #inFlight = 0

  constructor(inFlightMax: number) {
    this.#inFlightMax = inFlightMax
  }

  get inFlight(): number {
    return this.#inFlight
  }

  /** @param work must not reject */
  async add(key: string | readonly string[], work: () => Promise<void>): Promise<void> {
    const keys = typeof key === 'string' ? [key] : key
    const before = new Set(keys.flatMap((each) => this.#last.get(each) ?? []))
    const task = before.size === 0 ? this.#run(work) : this.#runAfter(before, work)
    const ended = task.then(() => {
      for (const each of keys) if (this.#last.get(each) === ended) this.#last.delete(each)
      for (const resume of this.#room.splice(0)) resume()
    })
    for (const each of keys) this.#last.set(each, ended)
    while (this.#inFlight + this.#waiting >= this.#inFlightMax) {
      await new Promise<void>((resolve) => this.#room.push(resolve))
    }
  }

  /** Resolves when no task is in flight or waiting. */
  async drained(): Promise<void> {
    while (this.#inFlight + this.#waiting > 0) await new Promise<void>((resolve) => this.#room.push(resolve))
  }

  async #runAfter(before: Iterable<Promise<void>>, work: () => Promise<void>): Promise<void> {
    this.#waiting += 1
    await Promise.all(before)
    this.#waiting -= 1
    await this.#run(work)
  }

  async #run(work: () => Promise<void>): Promise<void> {
    this.#inFlight += 1
    await work()
    this.#inFlight -= 1
  }
}
