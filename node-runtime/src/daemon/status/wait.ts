/** What a restarted node or a recovering master waits for, for its health and for its reports to the arbiter. */

import type { Instant, NodeId } from '@baton/shared/base/ids'
import { faultsTolerated } from '@baton/shared/base/quorum'
import { requiredOthers, unheldFor } from '@baton/shared/core/mastership/guard/held'
import { awaited } from '@baton/shared/core/mastership/guard/returning'
import { unheardPromises } from '@baton/shared/core/node/peers/later-copies'
import { policyIn } from '@baton/shared/core/node/policies'
import {
  awaitsFallback,
  lacksEvidence,
  lastClean,
  mayFallBack,
  missingLogs,
} from '@baton/shared/core/node/recovery/ending'
import { couldFence } from '@baton/shared/core/node/recovery/fence'
import { unheardNodes } from '@baton/shared/core/node/restart/known-nodes'
import { resumesFromStaleDisk, silentClusters } from '@baton/shared/core/node/restart/master'
import { isLeading, type NodeState } from '@baton/shared/core/node/state'
import { isVoter, otherVotersBut, votersNow } from '@baton/shared/core/node/voters'
import { patienceMs } from '@baton/shared/formats/genesis/waits'
import type { Wait } from '@baton/shared/formats/wait'
import { isValidatorOnly } from '../engines/validator-only.ts'

type Found = Omit<Wait, 'arbiter' | 'recovery'>

export function waitOf(state: NodeState, now: Instant): Wait | null {
  // SG10: the validator votes again by its sign state, often long before this recovery ends by itself.
  if (state.recovery !== null && isValidatorOnly(state) && mayFallBack(state)) return null
  const found = state.recovery === null ? ofRestart(state, now) : ofRecovery(state, state.recovery, now)
  if (found === null) return null
  return { ...found, arbiter: hasArbiter(state), recovery: recoveryOf(state) }
}

/** Who begins the recovery, or ends the one that has begun. */
function recoveryOf(state: NodeState): Wait['recovery'] {
  const { config, recovery } = state
  if (policyIn(config, config.election.cluster)?.recovery !== 'automatic' || lacksEvidence(state)) return 'operator'
  if (unheardPromises(state).length > 0) return 'operator'
  const isAutomatic = recovery === null ? config.signs !== true || couldFence(state) : mayFallBack(state)
  return isAutomatic ? 'automatic' : 'signer'
}

/** Whether this master leads under the token of an earlier process. Its required set is then not the recorded sync set. */
export function needsEveryNode({ guard: { role } }: NodeState): boolean {
  return role.kind === 'leading' && role.required.everyNode === true
}

/** The required nodes that have not acknowledged the oldest entry that this master has waited for too long. */
export function lateNodes({ guard, config }: NodeState, now: Instant): readonly NodeId[] {
  const { role, policy } = guard
  if (role.kind !== 'leading' || unheldFor(guard, now) < patienceMs(config.election)) return []
  const oldest = Math.max(role.held + 1, role.barrier)
  return requiredOthers(policy, role).filter((node) => (role.followers.get(node)?.acked.index ?? 0) < oldest)
}

function ofRestart(state: NodeState, now: Instant): Found | null {
  const [{ phase }, { ownActs }] = [state.restart, state.heights]
  switch (phase.kind) {
    case 'asking':
    case 'attaching':
    case 'copying':
      return ofFollower(state)
    case 'reading':
      return forNodes('logs', state, neededLogs(state))
    case 'checking':
      return { kind: 'answers', on: [], away: [], clusters: silentClusters(state, phase) }
    case 'executing':
      if (resumesFromStaleDisk(state)) return { kind: 'grant', on: [], away: [], isStale: true }
      if (unheardPromises(state).length > 0) return forNodes('copies', state, unheardPromises(state))
      return { kind: 'blocks', on: [], away: [], height: phase.height }
    case 'current':
      if (state.consensus.kind === 'idle' && isLeading(state) && unheardPromises(state).length > 0)
        return forNodes('copies', state, unheardPromises(state))
      if (ownActs !== null && now - ownActs.since >= patienceMs(state.config.election))
        return { kind: 'answers', on: [], away: [], clusters: otherVotersBut(state, ownActs.answered) }
      return needsEveryNode(state) ? forNodes('every-node', state, lateNodes(state, now)) : null
  }
}

function hasArbiter({ election }: NodeState): boolean {
  return election.authority.linkUp && election.view?.frozen === null
}

/** A resumed master reads the logs of all nodes. But with an arbiter, those of the sync set are enough for its next epoch. */
function neededLogs(state: NodeState): readonly NodeId[] {
  const all = awaited(state.guard)
  const ofSyncSet = all.filter((node) => state.election.view?.syncSet.includes(node))
  return hasArbiter(state) && ofSyncSet.length > 0 ? ofSyncSet : all
}

/** A node that must re-sync says that instead, unless it cannot even begin. An ordinary node that copies its log holds nothing up. */
function ofFollower(state: NodeState): Found | null {
  const { restart, election } = state
  const { resync } = state.log
  const { own, view, config } = election
  if (own === null) return null
  if (own.node === config.node) return resync === null ? forNodes('grant', state, []) : null
  if (restart.phase.kind === 'asking') return forNodes('token', state, resync === null ? unheardNodes(state) : [])
  const isOrdinary = view !== null && !view.syncSet.includes(config.node)
  return resync !== null || isOrdinary ? null : forNodes('master', state, [own.node])
}

function ofRecovery(
  state: NodeState,
  { horizon, stillSince }: NonNullable<NodeState['recovery']>,
  now: Instant,
): Found {
  const { election, config } = state
  const leftMs = Math.max(stillSince, election.awakeSince) + config.election.recoverAfterMs - now
  return {
    ...forNodes('recovery', state, [...new Set([...missingLogs(state), ...unheardPromises(state)])]),
    ...(horizon === null || config.keepsRecords ? {} : { height: horizon + 1 }),
    ...(awaitsFallback(state, now) ? { fallbackMs: Math.max(0, Math.ceil(leftMs)) } : {}),
    ...(config.keepsRecords || (isVoter(state) && faultsTolerated(votersNow(state).length) === 0)
      ? { isNeeded: true }
      : {}),
    ...(lastClean(state)?.syncSet.length === 0 ? { hasNoLog: true } : {}),
  }
}

function forNodes(kind: Wait['kind'], { peers: { links }, config }: NodeState, on: readonly NodeId[]): Found {
  return { kind, on, away: on.filter((node) => node !== config.election.node && !links.has(node)) }
}
