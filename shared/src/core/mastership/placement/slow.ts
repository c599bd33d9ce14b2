/** SP4: whether a node is clearly slower than another node of its cluster. */
import type { NodeId, SiteId } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { SPEED_PARTS, type Speed, type SpeedPart } from '../../../formats/speed.ts'

/** The master measures `log`: the ms that a follower takes to acknowledge entries, beyond its round trip. */
type Part = SpeedPart | 'log'
const ALL_PARTS: readonly Part[] = [...SPEED_PARTS, 'log']

export interface MeasuredNode {
  readonly node: NodeId
  /** Null: unknown. */
  readonly site: SiteId | null
  readonly speed: Speed & { readonly log?: number | null }
}

export interface Slowness {
  readonly part: Part
  readonly figure: number
  /** The fastest node in this part, and its figure. */
  readonly than: NodeId
  readonly thanFigure: number
  /** So slow that even a node at the master's own site is the better standby, although the cluster must then recover if that site is lost. */
  readonly isSevere: boolean
}

export interface Yardstick {
  readonly heartbeatMs: number
  readonly master: NodeId | null
  readonly mastersSite: SiteId | null
  /** The network has other members. Otherwise `members` is the round trip to the nearest node of this cluster. */
  readonly hasOthers: boolean
  /** PL1: the other members say that the votes of this one stand out. */
  readonly hasLateVotes?: () => boolean
}

/** How the figures of one part are judged. */
interface PartRule {
  /** Below this, a difference does not matter beside the round trips for which the timings allow. */
  readonly least: (by: Yardstick) => number
  readonly isSevere: (figure: number, node: NodeId, by: Yardstick) => boolean
  /** A node that is slow for so long loses its place. */
  readonly lastsMs: number
  /** A node that is slow in this part also answers the nodes at its own site late. */
  readonly delaysAnswers: boolean
  readonly describe: (node: NodeId, slowness: Slowness) => string
}

/** A part whose figures are times. It matters from so many heartbeats on. */
function timed(heartbeats: number, what: (ms: number) => string): PartRule {
  return {
    least: ({ heartbeatMs }) => Math.max(LIMITS.slowLeastMs, heartbeats * heartbeatMs),
    isSevere: (figure, _node, { heartbeatMs }) => figure >= Math.max(LIMITS.slowSevereMs, heartbeatMs),
    lastsMs: LIMITS.slowLastsMs,
    delaysAnswers: true,
    describe: (node, { figure, than, thanFigure }) =>
      `${node} is slow: ${what(figure)}, against ${thanFigure} ms on ${than}`,
  }
}

const TO_MEMBERS = timed(1, (ms) => `its round trip to other nodes takes ${ms} ms`)

export const PARTS: Readonly<Record<Part, PartRule>> = {
  disk: timed(0.4, (ms) => `a commit to its disk takes ${ms} ms`),
  processor: timed(0.4, (ms) => `it waits ${ms} ms for a processor`),
  // No write waits for the way from a standby to the other members.
  members: {
    ...TO_MEMBERS,
    isSevere: (figure, node, by) => node === by.master && TO_MEMBERS.isSevere(figure, node, by),
  },
  master: timed(1, (ms) => `its round trip to the master takes ${ms} ms`),
  log: {
    ...timed(2, (ms) => `it takes ${ms} ms to acknowledge the log`),
    least: ({ heartbeatMs }) => Math.max(LIMITS.lateVoteMs, 2 * heartbeatMs),
    // A narrow link between two sites must not pull the standbys of all members to their masters.
    isSevere: (_figure, _node, { hasLateVotes }) => hasLateVotes?.() === true,
    // The cause may be the link between the sites.
    delaysAnswers: false,
  },
  engine: {
    least: () => LIMITS.slowEngine,
    isSevere: () => true,
    // The node has waited for several slow signatures already.
    lastsMs: 0,
    delaysAnswers: false,
    describe: (node) => `${node} is slow: its HSM takes too long, or its engine has missed blocks`,
  },
}

/** Null if the node is not slow. */
export function slownessOf(one: MeasuredNode, nodes: readonly MeasuredNode[], by: Yardstick): Slowness | null {
  const found = ALL_PARTS.flatMap((part): readonly Slowness[] => {
    const faster = nodes.filter((other) => isSlower(one, other, part, by) && !isOnlyFarther(one, other, part, by))
    const [than] = faster.sort((a, b) => a.speed[part]! - b.speed[part]!)
    if (than === undefined) return []
    const figure = one.speed[part]!
    const isSevere = PARTS[part].isSevere(figure, one.node, by)
    return [{ part, figure, than: than.node, thanFigure: than.speed[part]!, isSevere }]
  })
  return found.find(({ isSevere }) => isSevere) ?? found[0] ?? null
}

function isSlower(one: MeasuredNode, other: MeasuredNode, part: Part, by: Yardstick): boolean {
  const [figure, otherFigure] = [one.speed[part], other.speed[part]]
  if (figure == null || otherFigure == null) return false
  return figure >= PARTS[part].least(by) && figure >= LIMITS.slowFactor * otherFigure
}

/** A standby is at another site than its master on purpose. */
function isOnlyFarther(one: MeasuredNode, other: MeasuredNode, part: Part, by: Yardstick): boolean {
  if (part !== 'master' || other.site !== by.mastersSite || one.site === by.mastersSite) return false
  return !by.hasOthers || !isSlower(one, other, 'members', by)
}

export function describeSlowness(node: NodeId, slowness: Slowness): string {
  return PARTS[slowness.part].describe(node, slowness)
}
