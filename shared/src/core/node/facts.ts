/** What the driver has verified about a block before the core sees it. */
import type { Mastership } from '../../formats/statements/types.ts'
import type { MastershipLookup } from '../chain/blocks/check-certificate.ts'
import type { Block, SignedTransaction } from '../chain/types.ts'

export interface BlockFacts {
  /**
   * Decoded; in a proposal, their signatures are verified too. Null if the driver did not look at them, because a certificate decided the
   * block (GU4).
   */
  readonly transactions: readonly SignedTransaction[] | null
  /** One for each of the block's credentials, verified. */
  readonly masterships: readonly Mastership[]
  /** True if the signatures of the block's `lastCommit` are valid, or if it has none. */
  readonly commitVerified: boolean
  /** The lookup with which `lastCommit` was checked. */
  readonly mastershipOf: MastershipLookup
}

/**
 * Whether the facts are enough to execute the block. They are not if the body came through the log of this cluster and carries credentials
 * that this node has not verified itself.
 */
export function coversCredentials(block: Block, facts: BlockFacts): boolean {
  return facts.masterships.length === block.credentials.length
}

/**
 * Adds the masterships that the block's credentials name, if this node knows all of them. Their grants were verified when it learned of
 * them.
 */
export function withKnown(block: Block, facts: BlockFacts, known: Iterable<Mastership>): BlockFacts {
  if (coversCredentials(block, facts)) return facts
  const byGrant = new Map([...known].map((mastership) => [mastership.credential.grant, mastership]))
  const masterships = block.credentials.map(({ grant }) => byGrant.get(grant)).filter((found) => found !== undefined)
  return masterships.length === block.credentials.length ? { ...facts, masterships } : facts
}

/** Nothing is known yet. */
export const NO_FACTS: BlockFacts = {
  transactions: null,
  masterships: [],
  commitVerified: false,
  mastershipOf: () => undefined,
}
