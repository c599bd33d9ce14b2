/** SG4: a daemon that is cut off from its chain takes the chain for stalled, and itself for in step. Only the other daemons of its cluster show it. */
import { BLOCKS_BEHIND } from '@baton/shared/core/node/delivery/faults'
import type { NodeEngine } from '@baton/shared/formats/engine-report'

interface Daemon {
  readonly chain: string
  readonly height: number
  readonly peers: number
  readonly isMaster: boolean
}

/** Why this daemon is not in step, although no peer of it is ahead; null if it is. */
export function cutOffBeside({ chain, height, peers, isMaster }: Daemon, others: readonly NodeEngine[]): string | null {
  const inStep = others.filter((other) => other.problem === null && other.chain?.standing?.id === chain)
  const linked = inStep.find((other) => (other.chain!.peers ?? 0) > 0 && other.chain!.height >= height)
  if (peers === 0 && linked !== undefined) return `it has no peers, and that of ${linked.node} has`
  // Connections that a firewall drops stay open for up to two minutes. A master is judged by its standby meanwhile (PL1).
  const withPeers = inStep.filter((other) => other.chain!.peers !== 0)
  // One daemon that reports a wrong height must not disable two that agree.
  const isBehindAll = withPeers.every((other) => other.chain!.height >= height + BLOCKS_BEHIND)
  const ahead = !isMaster && isBehindAll ? withPeers[0] : undefined
  return ahead === undefined
    ? null
    : `it is at height ${height} and gets no blocks from its peers, while that of ${ahead.node} does`
}
