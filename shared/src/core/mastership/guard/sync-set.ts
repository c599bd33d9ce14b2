/** RG4: which change of the sync set the master requests next, and what must be on disk before the request. */
import type { Instant, NodeId } from '../../../base/ids.ts'
import type { RequiredSet } from '../../../formats/log/types.ts'
import type { GuardEvent, GuardSend, GuardWrite } from './machine-types.ts'
import type { GuardPolicy, GuardState, LeadingRole, Reshaping } from './state.ts'

export interface SyncSetChange {
  readonly role: LeadingRole
  readonly write: readonly GuardWrite[]
  readonly send: readonly GuardSend[]
  readonly events: readonly GuardEvent[]
}

/** An unanswered request is repeated after this long; repeating changes nothing if the first one arrived. */
const ASK_AGAIN_MS = 500
/** Entries that a node may lag behind when it is added. */
const LAG_MAX = 16

/**
 * Makes one change at a time. A removal is requested at once, but counts only when the registry shows it. An addition counts from its
 * start, but is requested only when the node has acknowledged everything written before. By then it is on disk as pending.
 */
export function nextSyncSetChange(
  state: GuardState,
  role: LeadingRole,
  now: Instant,
  askAgain: boolean,
): SyncSetChange {
  const { reshaping, required } = role
  if (required.everyNode) return nothing(role)
  if (reshaping?.kind === 'asked') {
    // SP1: the node must allow the removal again. Then it is repeated at once.
    if (role.silent.some((node) => !reshaping.syncSet.includes(node)))
      return nothing({ ...role, reshaping: { ...reshaping, againAt: now } })
    if (!askAgain && now < reshaping.againAt) return nothing(role)
    return ask(state, role, reshaping.syncSet, now)
  }
  const leaving = required.syncSet.filter((node) => role.suspects.has(node) && node !== state.policy.self)
  if (leaving.length > 0) {
    const staying = required.syncSet.filter((node) => !leaving.includes(node))
    return ask(state, withoutAddition(role), staying, now)
  }
  if (reshaping?.kind === 'adding') return goOnAdding(state, role, reshaping, now)
  const wanted = wantedStandbys(state, role, now)
  const joining = wanted.find((node) => !required.syncSet.includes(node))
  if (joining === undefined) {
    const standbys = required.syncSet.filter((node) => node !== state.policy.self)
    if (standbys.length <= state.policy.syncReplicas || wanted.length < state.policy.syncReplicas) return nothing(role)
    // SP1: a standby that does not answer leaves only as a suspect, also when another node has taken its place.
    if (role.absent.size > 0 || role.silent.length > 0) return nothing(role)
    return ask(state, role, [state.policy.self, ...wanted], now)
  }
  const adding = { kind: 'adding', node: joining, from: state.last.index } as const
  const change = goOnAdding(state, { ...role, reshaping: adding }, adding, now)
  return { ...change, events: [{ kind: 'guard-adding', peer: joining }, ...change.events] }
}

/** Whether this standby is absent, and the sync set has enough others. */
export function isReplaced({ self, syncReplicas }: GuardPolicy, role: LeadingRole, node: NodeId): boolean {
  if (!role.absent.has(node)) return false
  const others = role.required.syncSet.filter((other) => other !== self && role.followers.has(other))
  return others.length >= syncReplicas && others.every((other) => role.candidates.includes(other))
}

/** The write that must precede the use of a required set. */
export function storing(required: RequiredSet): readonly GuardWrite[] {
  return required.everyNode ? [] : [{ kind: 'required', required }]
}

function goOnAdding(
  state: GuardState,
  role: LeadingRole,
  { node, from }: Extract<Reshaping, { kind: 'adding' }>,
  now: Instant,
): SyncSetChange {
  const follower = role.followers.get(node)
  if (follower === undefined || role.suspects.has(node) || !role.candidates.includes(node)) {
    return nothing(withoutAddition(role))
  }
  if (follower.acked.index < from) return nothing(role)
  // From the moment that the request leaves, the registry may record the node and grant it the next epoch, while the answer is lost or this
  // process has crashed. So the node must have every held entry before that, and must be required for all later ones. The first holds
  // because it has acknowledged everything up to `from`, and has been required since. The second holds because it is written to disk as
  // pending before the request leaves. No timeout may end that state, because the request can still be on its way. Only a higher version of
  // the registry does, since the request names the old one and can no longer succeed.
  const required: RequiredSet = { ...role.required, pending: [node] }
  const asked = ask(state, { ...role, required }, [...required.syncSet, node], now)
  return { ...asked, write: [{ kind: 'required', required }, ...asked.write] }
}

/**
 * The best candidates that could be in the sync set now, as many as the policy wants. A better one that appears later is added before the
 * surplus one is removed, so the sync set never shrinks for it.
 */
function wantedStandbys(state: GuardState, role: LeadingRole, now: Instant): readonly NodeId[] {
  const fit = role.candidates.filter((node) => {
    const follower = role.followers.get(node)
    if (node === state.policy.self || follower === undefined) return false
    if (role.required.syncSet.includes(node)) return true
    // It receives the live stream, answers, and lacks only the last few entries, so requiring it will not stall the cluster.
    if (follower.waitingSince !== null && now - follower.waitingSince >= state.policy.suspectAfter / 2) return false
    return state.last.index - follower.acked.index <= LAG_MAX && follower.acked.index >= role.barrier
  })
  return fit.slice(0, state.policy.syncReplicas)
}

/** An addition that was not requested yet may be dropped: no other node knows of it. */
function withoutAddition(role: LeadingRole): LeadingRole {
  const { syncSet } = role.required
  const suspects = new Set([...role.suspects].filter((node) => syncSet.includes(node)))
  const absent = new Map([...role.absent].filter(([node]) => syncSet.includes(node)))
  return { ...role, suspects, absent, reshaping: null }
}

function ask(state: GuardState, role: LeadingRole, syncSet: readonly NodeId[], now: Instant): SyncSetChange {
  const version = role.required.version
  return {
    role: { ...role, reshaping: { kind: 'asked', syncSet, version, againAt: (now + ASK_AGAIN_MS) as Instant } },
    write: [],
    send: [{ kind: 'reshape', token: state.token, syncSet, version }],
    events: [],
  }
}

function nothing(role: LeadingRole): SyncSetChange {
  return { role, write: [], send: [], events: [] }
}
