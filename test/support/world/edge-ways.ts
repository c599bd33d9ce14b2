/** The two directions between each host and the control plane. */
import type { NodeId } from '@baton/shared/base/ids'

export type EdgeWay = 'requests' | 'answers'

export class EdgeWays {
  readonly #down: Readonly<Record<EdgeWay, Set<NodeId>>> = { requests: new Set(), answers: new Set() }

  takeDown(node: NodeId, way: EdgeWay): void {
    this.#down[way].add(node)
  }

  mend(node: NodeId): void {
    this.#down.requests.delete(node)
    this.#down.answers.delete(node)
  }

  carries(node: NodeId, way: EdgeWay): boolean {
    return !this.#down[way].has(node)
  }

  /** A connection needs both directions: its first packet must arrive, and the answer to it. */
  isWhole(node: NodeId): boolean {
    return this.carries(node, 'requests') && this.carries(node, 'answers')
  }
}
