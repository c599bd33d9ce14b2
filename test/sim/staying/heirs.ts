/** SP1: which nodes the judge counts as able to take over. A node that was dropped from its sync set for nothing still counts. */
import type { ClusterId, NodeId } from '@baton/shared/base/ids'
import type { FoundedRegistry } from '@baton/shared/core/mastership/registry/types'
import type { Wreck } from './faults.ts'

/** A removal may be right, and a new fault may come before its first block. */
const BEFORE_A_FAULT_MS = 2_000
/** A request that is on its way when the fault comes. */
const AFTER_A_FAULT_MS = 200

interface Dropped {
  readonly at: number
  readonly height: number
}

export class Heirs {
  readonly #wreck: Wreck
  /** Null: the node is in its sync set. */
  readonly #nodes = new Map<NodeId, Dropped | null>()
  /** The last fault that each node could not know of. */
  readonly #faultAt = new Map<NodeId, number>()
  #stalledLinks = 0

  constructor(wreck: Wreck) {
    this.#wreck = wreck
    this.look()
  }

  of(cluster: ClusterId): readonly NodeId[] {
    return [...this.#nodes.keys()].filter((node) => this.#wreck.world.host(node).cluster === cluster)
  }

  /** Call it just before a fault. */
  beforeFault(): void {
    this.look()
    this.#noteFault(this.#wreck.hosts.map(({ node }) => node))
  }

  #noteFault(nodes: readonly NodeId[]): void {
    const { now } = this.#wreck.world
    for (const node of nodes) {
      this.#faultAt.set(node, now)
      if (now - (this.#nodes.get(node)?.at ?? Number.NEGATIVE_INFINITY) < BEFORE_A_FAULT_MS) this.#nodes.delete(node)
    }
  }

  look(): void {
    const { world } = this.#wreck
    // No node can know that a link passes only small frames before it has held up a large one. That excuses the removals in the clusters at its ends.
    const { stalledLinks } = world
    const ends = stalledLinks.slice(this.#stalledLinks).flat()
    this.#noteFault(ends.flatMap(({ cluster }) => this.of(cluster)))
    this.#stalledLinks = stalledLinks.length
    for (const { node, cluster } of this.#wreck.hosts) {
      const { syncSet, master, recovery } = world.authorities.get(cluster)!.state.registry as FoundedRegistry
      const { height } = world.host(master).state.chain.tip
      const dropped = this.#nodes.get(node)
      if (syncSet.includes(node)) this.#nodes.set(node, null)
      else if (dropped === null) {
        // A node that its master reaches can be added again.
        const faultAt = this.#faultAt.get(node) ?? Number.NEGATIVE_INFINITY
        const isHarmless = this.#wreck.areLinked(master, node) || world.now - faultAt <= AFTER_A_FAULT_MS
        if (isHarmless || recovery !== null) this.#nodes.delete(node)
        else this.#nodes.set(node, { at: world.now, height })
      } else if (dropped !== undefined && height > dropped.height) this.#nodes.delete(node)
    }
  }
}
