/** Whether the chain moves, from the answers of several nodes. */
import type { ChainProgress, NodeStatus } from '../../api/node-service.ts'

export interface Chain extends ChainProgress {
  /** The highest height of all nodes that answer. */
  readonly height: number
}

/**
 * Only nodes at the highest height can tell. The masters among them notice first that a block is late, and see who does not vote. One master alone may
 * be cut off, so the others decide.
 *
 * @returns null when no node answers, or none that says so (older versions)
 */
export function chainOf(statuses: readonly NodeStatus[]): Chain | null {
  const height = Math.max(...statuses.map((status) => status.height))
  const top = statuses.filter((status) => status.height === height && status.chain !== undefined)
  const masters = top.filter(({ role }) => role === 'master')
  const telling = (masters.length === 0 ? top : masters).map(({ chain }) => chain!)
  if (telling.length === 0) return null
  const ages = top.flatMap(({ chain }) => chain?.lastBlockMsAgo ?? [])
  const lastBlockMsAgo = ages.length === 0 ? null : Math.max(0, Math.min(...ages))
  const stalled = telling.flatMap(({ stands }) => stands ?? [])
  // The one that misses the fewest members sees most.
  const [best] = stalled.sort((a, b) => a.missing.length - b.missing.length)
  return { height, lastBlockMsAgo, stands: best === undefined || stalled.length * 2 < telling.length ? null : best }
}

/** @param isBeside the chain of an engine is shown too */
export function chainLine(chain: Chain | null, now: number, isBeside = false): string {
  const name = isBeside ? 'Baton’s own chain' : 'the chain'
  const subject = isBeside ? name : 'The chain'
  if (chain === null) return `It is unknown whether ${name} moves: no node that answers can tell.`
  const { height, lastBlockMsAgo, stands } = chain
  if (stands !== null) {
    return `${name.toUpperCase()} HAS STALLED since ${timeOf(stands.since, now)} (${age(now - stands.since)}) at height ${height}: ${stands.why}.`
  }
  if (lastBlockMsAgo === null) return `${subject} has no block yet.`
  return `${subject} moves: height ${height}, last block ${age(lastBlockMsAgo)} ago.`
}

const DAY_MS = 86_400_000

function timeOf(at: number, now: number): string {
  const [day, time] = new Date(at).toISOString().split(/[T.]/)
  return now - at < DAY_MS ? `${time} UTC` : `${day} ${time} UTC`
}

function age(ms: number): string {
  if (ms < 10_000) return `${(Math.max(0, ms) / 1_000).toFixed(1)} s`
  if (ms < 180_000) return `${Math.round(ms / 1_000)} s`
  if (ms < 3 * 3_600_000) return `${Math.round(ms / 60_000)} min`
  return ms < 3 * DAY_MS ? `${Math.round(ms / 3_600_000)} h` : `${Math.round(ms / DAY_MS)} days`
}
