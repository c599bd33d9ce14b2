/**
 * The guard keeps the replicated log of one cluster, and it alone decides what may leave the cluster (GU1, GU2). On a master it writes
 * entries and says when they are held. On a follower it stores the master's entries and acknowledges them.
 */
import { assert, unreachable } from '../../../base/assert.ts'
import { compareTokens, type LogIndex } from '../../../base/ids.ts'
import { stepOf, unchanged } from '../../../base/step.ts'
import { awaitEntries, excuse, rebase, receiveAppend, receiveBehind, seekMaster, showLog } from './following.ts'
import { requiredOthers } from './held.ts'
import { brokenGuard } from './invariants.ts'
import {
  appendOwnEntry,
  lookAround,
  noteSending,
  peerGone,
  receiveAck,
  receiveAttach,
  registryShows,
  setCandidates,
  startLeading,
} from './leading.ts'
import { compactTo, positionAt } from './log.ts'
import type { GuardContext, GuardInput, GuardStep } from './machine-types.ts'
import { awaitLog, hearLog, losePeer, startReturning, takeLog } from './returning.ts'
import type { GuardState } from './state.ts'

export function guardStep(state: GuardState, input: GuardInput, context: GuardContext): GuardStep {
  const step = react(state, input, context)
  const broken = brokenGuard(state, step)
  assert(broken === null, `guard: ${broken} (${input.kind})`)
  return step
}

type RoleName = GuardState['role']['kind']
type InputName = GuardInput['kind']
type Input<Name extends InputName> = Extract<GuardInput, { readonly kind: Name }>
type Cell<Name extends InputName> = (state: GuardState, input: Input<Name>, context: GuardContext) => GuardStep

/** Inputs that are handled alike in every role. */
const IN_ANY_ROLE = {
  lead,
  return: (state: GuardState, input: Input<'return'>, context: GuardContext) =>
    startReturning(state, input.required, context),
  follow,
  seal,
  message: receive,
  compact,
  policy: takePolicy,
} as const

/** The handler of each input in each role. The compiler rejects a missing one. */
export const TRANSITIONS: { readonly [Role in RoleName]: { readonly [Name in InputName]: Cell<Name> } } = {
  following: {
    ...IN_ANY_ROLE,
    append: takesNoEntry,
    linkUp: seekLinkedMaster,
    linkDown: loseMaster,
    dead: loseMaster,
    sending: unchangedBy,
    arriving: (state, input) => awaitEntries(state, input.peer),
    rebase: (state, input, context) => rebase(state, input.base, context),
    registry: unchangedBy,
    candidates: unchangedBy,
    authorityUp: unchangedBy,
    excused: (state, _input, context) => excuse(state, context),
    timer: (state, _input, context) => (isContradicted(state) ? unchanged(state) : seekMaster(state, context)),
  },
  returning: {
    ...IN_ANY_ROLE,
    append: takesNoEntry,
    linkUp: unchangedBy,
    linkDown: (state, input) => losePeer(state, input.peer),
    dead: (state, input) => losePeer(state, input.peer),
    sending: unchangedBy,
    arriving: (state, input, context) => awaitLog(state, input.peer, context),
    rebase: unchangedBy,
    registry: unchangedBy,
    candidates: unchangedBy,
    authorityUp: unchangedBy,
    excused: unchangedBy,
    timer: unchangedBy,
  },
  leading: {
    ...IN_ANY_ROLE,
    append: (state, input, context) => appendOwnEntry(state, input.entryKind, input.body, context),
    linkUp: unchangedBy,
    linkDown: (state, input, context) => peerGone(state, input.peer, false, context),
    dead: (state, input, context) => peerGone(state, input.peer, true, context),
    sending: noteSending,
    arriving: unchangedBy,
    rebase: unchangedBy,
    registry: registryShows,
    candidates: (state, input, context) => setCandidates(state, input.nodes, context),
    authorityUp: (state, _input, context) => lookAround(state, context, true),
    excused: unchangedBy,
    timer: (state, _input, context) => lookAround(state, context, false),
  },
  /** The mastership of this node has ended. Only a new token changes this role. */
  sealed: {
    ...IN_ANY_ROLE,
    append: takesNoEntry,
    linkUp: unchangedBy,
    linkDown: unchangedBy,
    dead: unchangedBy,
    sending: unchangedBy,
    arriving: unchangedBy,
    rebase: unchangedBy,
    registry: unchangedBy,
    candidates: unchangedBy,
    authorityUp: unchangedBy,
    excused: unchangedBy,
    timer: unchangedBy,
  },
}

function react(state: GuardState, input: GuardInput, context: GuardContext): GuardStep {
  const cell = TRANSITIONS[state.role.kind][input.kind] as Cell<InputName>
  return cell(state, input, context)
}

function unchangedBy(state: GuardState): GuardStep {
  return unchanged(state)
}

function takesNoEntry(state: GuardState): GuardStep {
  return unchanged(state, { code: 'NOT_MASTER', why: `a node that is ${state.role.kind} cannot write log entries` })
}

function isContradicted({ role }: GuardState): boolean {
  return role.kind === 'following' && role.contradicted === true
}

/** GU3: if the master has restarted, its new process may have the entries that the earlier one lacked. So this node tries again. */
function seekLinkedMaster(state: GuardState, { peer }: Input<'linkUp'>, context: GuardContext): GuardStep {
  const { role } = state
  if (role.kind !== 'following' || role.master !== peer) return unchanged(state)
  const { contradicted: _, ...anew } = role
  // Entries of the old link may have been taken after its end, while the driver still verified a message before them.
  return seekMaster({ ...state, role: { ...anew, attached: false } }, context)
}

/** The node attaches again when the link is back. */
function loseMaster(state: GuardState, { peer }: Input<'linkDown'> | Input<'dead'>): GuardStep {
  const { role } = state
  if (role.kind !== 'following' || role.master !== peer) return unchanged(state)
  return unchanged({ ...state, role: { ...role, attached: false } })
}

function lead(state: GuardState, { required, nonce, unheard = [] }: Input<'lead'>, context: GuardContext): GuardStep {
  assert(compareTokens(required.token, state.token) >= 0, 'a grant below the promised token reached the guard')
  return startLeading(state, required, nonce, unheard, context)
}

/** What is held stays held. A master acts at once: it may now hold entries alone, or want another sync set. */
function takePolicy(state: GuardState, { policy }: Input<'policy'>, context: GuardContext): GuardStep {
  const next = { ...state, policy }
  return state.role.kind === 'leading' ? lookAround(next, context, false) : unchanged(next)
}

function seal(state: GuardState): GuardStep {
  return unchanged({ ...state, role: { kind: 'sealed' } })
}

function receive(state: GuardState, { from, message }: Input<'message'>, context: GuardContext): GuardStep {
  switch (message.t) {
    case 'append':
      return receiveAppend(state, from, message, context)
    case 'behind':
      return receiveBehind(state, from, message, context)
    case 'showLog':
      return showLog(state, from, message, context)
    case 'logShown':
      return takeLog(state, from, message, context)
    case 'attach':
    case 'appendAck':
      if (message.t === 'attach' && state.role.kind === 'returning') return hearLog(state, from, message, context)
      if (state.role.kind !== 'leading') {
        return unchanged(state, { code: 'NOT_MASTER', why: `a ${message.t} reached a node that is ${state.role.kind}` })
      }
      return message.t === 'attach'
        ? receiveAttach(state, from, message, context)
        : receiveAck(state, from, message, context)
    default:
      return unreachable(message)
  }
}

/** A higher token ends this node's role under a lower one. The same token may only name a master that was open before (`master: null`). */
function follow(state: GuardState, { token, master, across }: Input<'follow'>, context: GuardContext): GuardStep {
  const order = compareTokens(token, state.token)
  if (order < 0) return unchanged(state, { code: 'LOWER_TOKEN', why: 'a higher token is already promised' })
  if (order === 0 && state.role.kind === 'leading') return unchanged(state)
  if (order === 0 && state.role.kind === 'following' && state.role.master === master) return unchanged(state)
  // GU3: if a whole sync set was lost, the log that continues may lack entries that it held. So this node forgets what was held, as it does
  // in a restart.
  const knownHeld = across && master !== null ? state.base.index : state.knownHeld
  const role = { kind: 'following', master, attached: false, across } as const
  const next: GuardState = { ...state, token, knownHeld, role }
  return seekMaster(next, context)
}

/** GU6: removes entries of decided heights, but none that a required node may still need. Other nodes catch up by blocks. */
function compact(state: GuardState, { upTo }: Input<'compact'>, context: GuardContext): GuardStep {
  // A returning master may lead next with nodes that lack entries of this log.
  if (state.role.kind === 'returning') return unchanged(state)
  let limit: number = Math.min(upTo, state.role.kind === 'leading' ? state.role.held : state.knownHeld)
  if (state.role.kind === 'leading') {
    for (const node of requiredOthers(state.policy, state.role)) {
      limit = Math.min(limit, state.role.followers.get(node)?.acked.index ?? 0)
    }
  }
  if (limit <= state.base.index) return unchanged(state)
  const base = positionAt(state, context.log, limit as LogIndex)
  assert(base !== null, `cannot compact to ${limit}`)
  return stepOf({ ...state, ...compactTo(state, base) }, { write: [{ kind: 'compact', base }] })
}
