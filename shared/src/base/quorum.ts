/** How many clusters decide, and how many may be faulty. */

/** The number of votes that decides: more than two thirds of `clusters`. */
export function quorum(clusters: number): number {
  return Math.floor((clusters * 2) / 3) + 1
}

/** f: how many of `clusters` may be faulty at the same time. */
export function faultsTolerated(clusters: number): number {
  return Math.floor((clusters - 1) / 3)
}

/** How many clusters two quorums have in common at least. So many must forget their votes before a height can have a second block. */
export function quorumOverlap(clusters: number): number {
  return 2 * quorum(clusters) - clusters
}
