/** GU1: which entries are held. */
import type { Instant, LogIndex, NodeId } from '../../../base/ids.ts'
import type { RequiredSet } from '../../../formats/log/types.ts'
import type { GuardPolicy, GuardState, LeadingRole } from './state.ts'

/** Sync set and pending additions (RG4), without this node. */
export function requiredNodes(self: NodeId, { syncSet, pending }: RequiredSet): readonly NodeId[] {
  return [...new Set([...syncSet, ...pending])].filter((node) => node !== self)
}

/** The other nodes whose disks must have an entry: sync set, pending additions, and the node that is about to be added (RG4). */
export function requiredOthers(policy: GuardPolicy, { required, reshaping }: LeadingRole): readonly NodeId[] {
  const nodes = requiredNodes(policy.self, required)
  return reshaping?.kind === 'adding' && !nodes.includes(reshaping.node) ? [...nodes, reshaping.node] : nodes
}

/**
 * The highest index that every required node has on stable storage at this token. Own entries count as durable: the
 * driver lets nothing leave before its own fsync (base/step.ts). Never falls: an index that was held stays held.
 */
export function heldIndex(state: GuardState, role: LeadingRole): LogIndex {
  if (state.policy.durability === 'required' && role.required.syncSet.length < 2) return role.held
  let lowest: number = state.last.index
  for (const node of requiredOthers(state.policy, role)) {
    const follower = role.followers.get(node)
    if (follower === undefined) return role.held
    lowest = Math.min(lowest, follower.acked.index)
  }
  // Entries of older epochs count only once this epoch's barrier does (GU3).
  if (lowest < role.barrier) return role.held
  return Math.max(lowest, role.held) as LogIndex
}

/**
 * The held index that followers are told. Entries are streamed before this node's own fsync, so a master that is alone in its sync set may
 * not have its newest ones on disk yet. Entries that a follower has acknowledged left in an earlier batch, so they are on disk here too.
 */
export function toldHeld(role: LeadingRole): LogIndex {
  let acked = 0
  for (const follower of role.followers.values()) acked = Math.max(acked, follower.acked.index)
  return Math.min(role.held, acked) as LogIndex
}

/** How long this master has been unable to hold what it wrote, in ms; 0 when nothing waits (RG3 `stalled`). */
export function unheldFor(state: GuardState, now: Instant): number {
  if (state.role.kind !== 'leading' || state.role.unheldSince === null) return 0
  return now - state.role.unheldSince
}

/** RG3: a returning master cannot hold entries either. */
export function cannotHoldSince({ role }: GuardState): Instant | null {
  if (role.kind === 'returning') return role.since
  return role.kind === 'leading' ? role.unheldSince : null
}

/** GU3: whether every required node has the whole log of this master. */
export function holdsBarrier({ role }: GuardState): boolean {
  return role.kind === 'leading' && role.held >= role.barrier
}
