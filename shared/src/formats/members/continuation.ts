/**
 * RC5: the statement "the chain continues from this block", and what it gives up. Tokens never fall along a chain. So a later block that names a lower
 * token than the first block after the continuation is not of the chain that continues.
 */
import { type ClusterId, compareTokens, formatToken, type Hash, type Height, type Token } from '../../base/ids.ts'

export type ClusterToken = Token & { readonly cluster: ClusterId }

/** Plain JSON. */
export interface Continuation {
  /** The last block that is kept. */
  readonly height: Height
  readonly block: Hash
  /** The hash and the date of the block after it. */
  readonly next: Hash
  readonly time: number
  /** The members that have voted for `next` under a token that no earlier block names, sorted. */
  readonly signers: readonly ClusterToken[]
}

/** Says of which chain a block is. */
export interface BlockMark {
  readonly height: number
  /** Its token table. */
  readonly tokens: readonly ClusterToken[]
}

type Signed = { readonly height: number } & Pick<Continuation, 'signers'>

export function givesUp({ height, signers }: Signed, block: BlockMark): boolean {
  const isLower = (named: ClusterToken) =>
    signers.some((signer) => signer.cluster === named.cluster && compareTokens(named, signer) < 0)
  return block.height > height && block.tokens.some(isLower)
}

/** The first of these continuations that gives up the block, or null. */
export function givenUpBy(continuations: readonly Continuation[], block: BlockMark): Continuation | null {
  return continuations.find((one) => givesUp(one, block)) ?? null
}

/**
 * RC6: the chain has left this block of a node of `own`. Returns whether operators have ordered that; otherwise it is a fork. A fallback makes a
 * continuation too, so only the arbiter can tell. A continuation of other members counts as ordered.
 */
export function isLeftByOrder(
  block: BlockMark,
  own: ClusterId,
  { continuations, overruled }: { readonly continuations: readonly Signed[]; readonly overruled: Token | null },
): boolean {
  const named = block.tokens.find(({ cluster }) => cluster === own)
  if (overruled && named && compareTokens(overruled, named) > 0) return true
  const by = continuations.find((one) => givesUp(one, block))
  return by?.signers.every(({ cluster }) => cluster !== own) === true
}

/**
 * A copy of the network, such as a rehearsal or a restore in a lab, can have all its keys, but grants tokens of its own. Returns which signer has a
 * token that the arbiter here has not reached, or null.
 * @param grantedTo the highest token of a cluster; null: the caller cannot know it
 */
export function whyNotGranted(
  { signers }: Continuation,
  grantedTo: (cluster: ClusterId) => Token | null,
): string | null {
  for (const signer of signers) {
    const granted = grantedTo(signer.cluster)
    if (granted === null || compareTokens(signer, granted) <= 0) continue
    return `${signer.cluster} has signed it with token ${formatToken(signer)}, but its arbiter is at ${formatToken(granted)}`
  }
  return null
}

export function describeContinuation({ height, block, signers }: Continuation): string {
  const who = signers.map(({ cluster }) => cluster).join(', ')
  return `${who} continued the chain from block ${height} (${block.slice(0, 16)}), and gave up any blocks that had followed it`
}
