import type { ChainReport } from '@baton/shared/formats/engine-report'

/** A consensus engine that runs beside a node and follows its own chain. */
export interface ChainEngine {
  /** Follows the chain, and takes no part in consensus yet. */
  start(): void
  /** The node has become master: the engine takes part in consensus for the cluster. */
  promote(): void
  /** The node is master no more. What the engine still asks to sign is refused. */
  demote(): void
  /** Why the engine could not vote if the node became master now; null when it could (SG4). */
  behind(): string | null
  /** Why the engine of a master takes no part, although it is in step; null when nothing holds it back (SG3, SG5). */
  heldBack(): string | null
  /** Its last result, and what the chain shows of the member. Null when the engine does not tell. */
  chain(): ChainReport | null
  stop(): Promise<void>
}
