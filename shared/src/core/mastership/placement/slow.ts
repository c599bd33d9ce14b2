/** SP4: whether a node is clearly slower than another node of its cluster. */
import type { NodeId, SiteId } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { SPEED_PARTS, type Speed, type SpeedPart } from '../../../formats/speed.ts'

export interface MeasuredNode {
  readonly node: NodeId
  /** Null: unknown. */
  readonly site: SiteId | null
  readonly speed: Speed
}

export interface Slowness {
  readonly part: SpeedPart
  readonly figure: number
  /** The fastest node in this part, and its figure. */
  readonly than: NodeId
  readonly thanFigure: number
  /** Worse than a standby at the site of its master, with which the cluster would not survive the loss of that site. */
  readonly isSevere: boolean
}

export interface Yardstick {
  readonly heartbeatMs: number
  readonly master: NodeId | null
  readonly mastersSite: SiteId | null
  /** The network has other members. Otherwise `members` is the round trip to the nearest node of this cluster. */
  readonly hasOthers: boolean
}

/** Null if the node is not slow. */
export function slownessOf(one: MeasuredNode, nodes: readonly MeasuredNode[], by: Yardstick): Slowness | null {
  const found = SPEED_PARTS.flatMap((part): readonly Slowness[] => {
    const faster = nodes.filter((other) => isSlower(one, other, part, by) && !isOnlyFarther(one, other, part, by))
    const [than] = faster.sort((a, b) => a.speed[part]! - b.speed[part]!)
    if (than === undefined) return []
    const figure = one.speed[part]!
    // No write waits for the way from a standby to the other members.
    const isSevere =
      part === 'engine' ||
      (figure >= Math.max(LIMITS.slowSevereMs, by.heartbeatMs) && (part !== 'members' || one.node === by.master))
    return [{ part, figure, than: than.node, thanFigure: than.speed[part]!, isSevere }]
  })
  return found.find(({ isSevere }) => isSevere) ?? found[0] ?? null
}

function isSlower(one: MeasuredNode, other: MeasuredNode, part: SpeedPart, { heartbeatMs }: Yardstick): boolean {
  const [figure, otherFigure] = [one.speed[part], other.speed[part]]
  if (figure === null || otherFigure === null) return false
  return figure >= leastFigure(part, heartbeatMs) && figure >= LIMITS.slowFactor * otherFigure
}

/** Below this, a difference does not matter beside the round trips for which the timings allow. */
function leastFigure(part: SpeedPart, heartbeatMs: number): number {
  if (part === 'engine') return LIMITS.missedBlocks
  return Math.max(LIMITS.slowLeastMs, part === 'members' || part === 'master' ? heartbeatMs : 0.4 * heartbeatMs)
}

/** A standby is at another site than its master on purpose. */
function isOnlyFarther(one: MeasuredNode, other: MeasuredNode, part: SpeedPart, by: Yardstick): boolean {
  if (part !== 'master' || other.site !== by.mastersSite || one.site === by.mastersSite) return false
  return !by.hasOthers || !isSlower(one, other, 'members', by)
}

export function describeSlowness(node: NodeId, { part, figure, than, thanFigure }: Slowness): string {
  if (part === 'engine')
    return `the chain of the engine has decided ${figure} blocks in a row without the votes from ${node}`
  const what = {
    disk: `a commit to its disk takes ${figure} ms`,
    processor: `it waits ${figure} ms for a processor`,
    members: `its round trip to other nodes takes ${figure} ms`,
    master: `its round trip to the master takes ${figure} ms`,
  }[part]
  return `${node} is slow: ${what}, against ${thanFigure} ms on ${than}`
}
