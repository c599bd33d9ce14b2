/**
 * EL9: decides when a master that is away from its home site goes home. After a site was lost and came back, masters would otherwise stay together
 * where they fled to, and the loss of that site would stop the chain. A pure function, called at short intervals.
 */
import type { ClusterId, Instant, Ms, NodeId, UnixMs } from '../../../base/ids.ts'

/** What a node sees at one moment. */
export interface HomeView {
  readonly now: Instant
  /** Decides whose slot it is, so the clocks of the masters must agree within half a slot. */
  readonly wallClock: UnixMs
  /** How long there must be no obstacle before a master fails back. */
  readonly afterMs: Ms
  /** Changes of this cluster's master within `homeForgetMs`. */
  readonly switches: number
  readonly cluster: ClusterId
  /** Voters and observers, in the order of their admission. */
  readonly clusters: readonly ClusterId[]
  /** The master of each cluster. Its own new epoch, as after a restart, is no change of master. */
  readonly masters: ReadonlyMap<ClusterId, NodeId>
  /** The links with the nodes of this cluster at its home site. A node that was away has a new one, and one that is slow or waits after a failure counts as away. */
  readonly links: ReadonlyMap<NodeId, object>
  /** The standby at home that could take over; null: there is none, or this node is not a master away from home. */
  readonly heir: NodeId | null
  /** Why this is no time for a planned switch; null: there is no obstacle. */
  readonly obstacle: string | null
}

/** What a node remembers from one view to the next. */
export interface HomeMemory extends Pick<HomeView, 'masters' | 'links' | 'heir'> {
  /** Since when there was no obstacle, and this cluster and its home site were the same. */
  readonly calmSince: Instant
  /** When this node last saw any cluster change its master. */
  readonly lastSwitchAt: Instant | null
  /** A planned switch has brought the mastership here, and no node at home has been away since. */
  readonly sentHere: boolean
}

/** A slot takes a minute. A cluster asks in the first half of its slot, so its switch has ended, or was dropped, before the next slot. */
const SLOTS_PER_WAIT = 5

export function beginMemory(view: Pick<HomeView, 'now' | 'masters' | 'links' | 'heir'>): HomeMemory {
  const { now, masters, links, heir } = view
  return { masters, links, heir, calmSince: now, lastSwitchAt: null, sentHere: false }
}

/** `goes`: the node that must take over now; null: the master stays. */
export function wayHome(
  before: HomeMemory,
  view: HomeView,
): { readonly memory: HomeMemory; readonly goes: NodeId | null } {
  const memory = remember(before, view)
  const { heir } = view
  if (heir === null || memory.sentHere || view.now - memory.calmSince < waitMs(view)) {
    return { memory, goes: null }
  }
  if (!isItsSlot(memory, view)) return { memory, goes: null }
  // If nothing comes of it, there was an obstacle, and the wait begins again.
  return { memory: { ...memory, calmSince: view.now }, goes: heir }
}

function remember(before: HomeMemory, view: HomeView): HomeMemory {
  const { now, cluster, masters, links, heir, obstacle } = view
  const switched = [...masters].filter(([of, master]) => before.masters.has(of) && before.masters.get(of) !== master)
  const own = switched.some(([of]) => of === cluster)
  const moved = !sameLinks(before.links, links)
  const calm = obstacle === null && !own && !moved && before.heir === heir
  return {
    masters,
    links,
    heir,
    calmSince: calm ? before.calmSince : now,
    lastSwitchAt: switched.length > 0 ? now : before.lastSwitchAt,
    // An operator who empties a site moves its masters away first. They return after the work there, not before it.
    sentHere: before.sentHere && !moved,
  }
}

/** Each further change of master lengthens the wait, so that a site that fails again and again causes few switches. */
export function waitMs({ switches, afterMs }: HomeView): number {
  return afterMs * Math.max(1, switches)
}

/** One cluster at a time goes home: nodes need not agree on anything for that but the time. */
function isItsSlot({ lastSwitchAt }: HomeMemory, { now, wallClock, afterMs, cluster, clusters }: HomeView): boolean {
  const slotMs = afterMs / SLOTS_PER_WAIT
  if (lastSwitchAt !== null && now - lastSwitchAt < slotMs / 2) return false
  const slot = Math.floor(wallClock / slotMs)
  return clusters[slot % clusters.length] === cluster && wallClock - slot * slotMs < slotMs / 2
}

function sameLinks(a: HomeView['links'], b: HomeView['links']): boolean {
  return a.size === b.size && [...a].every(([node, link]) => b.get(node) === link)
}
