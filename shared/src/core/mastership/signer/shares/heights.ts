/**
 * SH2: the heights at which a holder helps to sign. An entry for a far height would silence the validator until then. A
 * vote for a long decided height is of no use to the chain, and may contradict one that this holder has no record of.
 */

import type { Instant, NodeId } from '../../../../base/ids.ts'
import type { ShareMessageOf } from '../../../../formats/share-messages.ts'
import type { SharePorts } from './ports.ts'

/** The ceiling is `heights` above the last known height, plus one for each `blockMsLeast` since that was known. */
const AHEAD = { heights: 100, blockMsLeast: 100 } as const
/** A signature may take seconds while a holder is slow, and the chain goes on meanwhile. */
const HEIGHTS_BEHIND = 10
/** For this long after its start, a node does not know yet which holders are reachable. */
export const LINKS_OPEN_MS = 3_000

type Tip = ShareMessageOf<'offer'>['tip']

export class Heights {
  readonly #ports: SharePorts
  readonly #startedAt: Instant
  /** For each chain, the last height that this holder knows, and when the chain had it. */
  readonly #known = new Map<string, { readonly height: number; readonly at: number }>()
  /** For each chain, the last height that this node's own engine has had while it was caught up. */
  readonly #decided = new Map<string, number>()
  readonly #claims = new Map<NodeId, Tip>()

  constructor(ports: SharePorts) {
    this.#ports = ports
    this.#startedAt = ports.now()
  }

  /** Reads the height of the node's engine, and remembers it for a time when the engine is not caught up. */
  readTip(chain: string): Tip {
    const height = this.#ports.decided(chain)
    if (height === null) return undefined
    this.#decided.set(chain, height)
    this.#known.set(chain, { height, at: this.#ports.now() })
    return { chain, height }
  }

  onClaim(from: NodeId, tip: Tip): void {
    this.#claims.set(from, tip)
  }

  floor(chain: string): number {
    this.readTip(chain)
    return (this.#decided.get(chain) ?? 0) - HEIGHTS_BEHIND
  }

  ceiling(chain: string): number {
    const { disk, now } = this.#ports
    // A chain without blocks may begin at any height, so no limit applies yet.
    if (this.readTip(chain)?.height === 0) return Number.POSITIVE_INFINITY
    const last = disk.read(chain)?.last
    if (!this.#known.has(chain) && last)
      this.#known.set(chain, { height: last.entry.height, at: this.#startedAt - disk.ageMs(chain) })
    const known = this.#known.get(chain)
    if (known === undefined) return this.#claimedCeiling(chain)
    return known.height + AHEAD.heights + (now() - known.at) / AHEAD.blockMsLeast
  }

  /**
   * A new holder whose engine still fetches blocks has only the word of the others, until it stores its first entry. It
   * takes the lowest, so that one honest holder whose engine is caught up is enough to stop a liar.
   */
  #claimedCeiling(chain: string): number {
    const { hears, now } = this.#ports
    const claimed = [...this.#claims].flatMap(([node, tip]) => (tip?.chain === chain && hears(node) ? tip.height : []))
    if (claimed.length === 0 || now() - this.#startedAt < LINKS_OPEN_MS) return 0
    return Math.min(...claimed) + AHEAD.heights
  }
}
