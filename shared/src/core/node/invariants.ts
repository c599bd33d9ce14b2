/** Invariants across the machines of a node. They are asserted after every step, in production and in tests. */

import { compareTokens, sameToken } from '../../base/ids.ts'
import type { NodeStep } from './current-step.ts'
import type { NodeState } from './state.ts'
import { votersOf } from './voters.ts'

/** The first broken invariant of a step from `before`, as a sentence that names its rule; null when all hold. */
export function brokenNode(before: NodeState, { state, send }: NodeStep): string | null {
  for (const one of send) {
    if (
      (one.kind === 'sign' || one.kind === 'signature' || one.kind === 'recordsHeld') &&
      !leadsUnder(state, one.token)
    )
      return 'GU2: an act is released by a node that does not lead'
  }
  for (const one of send) {
    if (one.kind === 'sign' && state.recovery !== null) return 'RC2: an act is released by a recovering master'
  }
  return (
    brokenRecovery(state) ??
    brokenRoles(state) ??
    brokenVoters(state) ??
    brokenReleases(state) ??
    brokenChain(before, state) ??
    brokenTokens(before, state)
  )
}

function leadsUnder({ guard }: NodeState, token: NodeState['guard']['token']): boolean {
  return guard.role.kind === 'leading' && sameToken(guard.token, token)
}

function brokenRoles({ guard, election, consensus, config }: NodeState): string | null {
  const { own, role } = election
  if (own !== null && compareTokens(guard.token, own.token) > 0)
    return 'EL5: the guard has promised a higher token than the one on disk'
  if (guard.role.kind !== 'leading') {
    return consensus.kind === 'idle' ? null : 'GU2: consensus runs on a node that does not lead'
  }
  if (role.kind !== 'master' || own?.node !== config.election.node)
    return 'EL5: the guard leads on a node that is not master'
  return sameToken(guard.token, own.token) ? null : 'EL5: the guard leads under a token that is not the highest known'
}

function brokenRecovery({ recovery, consensus, guard, log: { outgoingTransfer } }: NodeState): string | null {
  if (outgoingTransfer !== null && (guard.role.kind !== 'following' || guard.role.master !== null)) {
    return 'RC3: a log follows its new master before it was transferred'
  }
  if (recovery === null) return null
  if (guard.role.kind !== 'leading') return 'RC2: a node that does not lead is recovering'
  if ((consensus.kind === 'waiting' || consensus.kind === 'running') && consensus.setting.mayVote) {
    return 'RC2: a recovering master votes'
  }
  return null
}

function brokenVoters(state: NodeState): string | null {
  const { consensus } = state
  if (consensus.kind === 'idle') return null
  const isRight = consensus.setting.roster.clusters === votersOf(state, consensus.height)
  return isRight ? null : 'MB20: consensus counts other clusters than the voters of its height'
}

function brokenReleases({ log: { releases }, guard }: NodeState): string | null {
  if (releases.length === 0) return null
  if (guard.role.kind !== 'leading') return 'GU2: releases wait on a node that does not lead'
  let previous = 0
  for (const { index } of releases) {
    if (index < previous) return 'GU2: releases are out of order'
    previous = index
  }
  if (previous > guard.last.index) return 'GU2: a release waits for an entry that is not in the log'
  return releases[0]!.index > guard.role.held ? null : 'GU2: a release of a held entry was forgotten'
}

function brokenChain(before: NodeState, { chain, log: { decided } }: NodeState): string | null {
  if (chain.tip.height < before.chain.tip.height) return 'GU4: the chain became shorter'
  if (decided === before.log.decided) return null
  for (const height of decided.keys())
    if (height <= chain.tip.height) return 'GU4: an executed height still waits to be executed'
  return null
}

function brokenTokens(before: NodeState, { peers: { masterships } }: NodeState): string | null {
  if (masterships === before.peers.masterships) return null
  for (const [cluster, known] of before.peers.masterships) {
    const now = masterships.get(cluster)
    if (now === undefined || compareTokens(now, known) < 0) return 'NW1: a known token was replaced by a lower one'
  }
  return null
}
