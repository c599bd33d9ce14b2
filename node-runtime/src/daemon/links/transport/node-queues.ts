/** Handles connections in the name of one node one after the other: once a process is accepted, it counts as the earlier one for the next. */
import type { NodeId } from '@baton/shared/base/ids'

export class NodeQueues<Name = NodeId> {
  readonly #last = new Map<Name, Promise<void>>()

  /** `work` must not reject. */
  take(node: Name, work: () => Promise<void>): void {
    const done = (this.#last.get(node) ?? Promise.resolve()).then(work).then(() => {
      if (this.#last.get(node) === done) this.#last.delete(node)
    })
    this.#last.set(node, done)
  }
}
