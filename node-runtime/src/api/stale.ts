/** API25: how a node says with each answer that it cannot know the present state of the chain. */

/**
 * - `behind`: the node lacks blocks that other members have decided;
 * - `cut-off`: it hears no master of its cluster, or too few masters for a block;
 * - `other-chain`: it has blocks or results that the network has not, such as blocks that were given up;
 * - `former-member`: its member has left, so its chain has ended.
 *
 * Later versions may have more reasons.
 */
export type Stale = 'behind' | 'cut-off' | 'other-chain' | 'former-member' | (string & {})

export const STALE_HEADER = 'x-baton-stale'
/** ID10: the hash of the node's genesis. */
export const GENESIS_HEADER = 'x-baton-genesis'
/** API9: the name of the node, by which a client notices several nodes behind one address. */
export const NODE_HEADER = 'x-baton-node'

/** Lower is better. A node that is cut off may still have the newest state, as when the chain has stalled. */
export function rankOf(stale: Stale | null): number {
  return stale === null ? 0 : stale === 'cut-off' ? 1 : stale === 'behind' ? 2 : 3
}
