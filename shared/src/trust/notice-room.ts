/**
 * LM3, ID8: the places for notices. Half of them are divided among the clusters, so that no owner can keep another from revoking a key. Whether a set of
 * notices fits does not depend on their order, so a node has room for all that the directory has taken. No clock decides which are obsolete.
 */
import type { ClusterId, Jws } from '../base/ids.ts'
import { LIMITS } from '../base/limits.ts'
import { expiryInId } from './dated-id.ts'
import type { Notice } from './notices.ts'

/**
 * @param held the cluster of each notice that is stored
 * @param clusters how many the network has
 */
function hasRoomForNotice(held: readonly ClusterId[], cluster: ClusterId, clusters: number): boolean {
  const own = Math.floor(LIMITS.notices / 2 / clusters)
  const counts = new Map<ClusterId, number>()
  for (const each of held) counts.set(each, (counts.get(each) ?? 0) + 1)
  const common = [...counts.values()].reduce((sum, count) => sum + Math.max(0, count - own), 0)
  return held.length < LIMITS.notices && ((counts.get(cluster) ?? 0) < own || common < LIMITS.notices - clusters * own)
}

/** A policy that frees places stays for good: a process that was away needs each of them, to have room for what came next. */
function frees({ kind, payload: by }: Notice, other: Notice): boolean {
  if (kind !== 'policy' || by.frees === undefined || by.cluster !== other.payload.cluster) return false
  if (other.kind === 'policy') return other.payload.frees === undefined && other.payload.sequence < by.sequence
  if (other.kind !== 'revocation' || other.payload.subject.kind !== 'operator') return false
  return expiryInId(other.payload.subject.operator) <= by.frees
}

/** The verified notices of owners that a process keeps, in the order of their arrival. */
export class NoticePlaces {
  readonly held: Map<Jws, Notice>

  constructor(held: Iterable<readonly [Jws, Notice]> = []) {
    this.held = new Map(held)
  }

  /** Rises with each notice that is taken, also with one that frees places. Until then it is their number, as in earlier versions. */
  get tally(): number {
    const freeing = [...this.held.values()].filter(
      ({ kind, payload }) => kind === 'policy' && payload.frees !== undefined,
    )
    return this.held.size + freeing.length * LIMITS.notices
  }

  isObsolete(notice: Notice): boolean {
    return [...this.held.values()].some((one) => frees(one, notice))
  }

  freedBy(notice: Notice): readonly Jws[] {
    return [...this.held].flatMap(([statement, one]) => (frees(notice, one) ? statement : []))
  }

  /** @param spare places that must be left for its cluster */
  fits(notice: Notice, clusters: number, spare = 0): boolean {
    const { cluster } = notice.payload
    const held = [...this.held.values()].flatMap((one) => (frees(notice, one) ? [] : one.payload.cluster))
    return hasRoomForNotice([...held, ...Array<ClusterId>(spare).fill(cluster)], cluster, clusters)
  }

  wants(statement: Jws, notice: Notice, clusters: number): boolean {
    return !this.held.has(statement) && !this.isObsolete(notice) && this.fits(notice, clusters)
  }

  add(statement: Jws, notice: Notice): void {
    for (const freed of this.freedBy(notice)) this.held.delete(freed)
    if (!this.isObsolete(notice)) this.held.set(statement, notice)
  }
}
