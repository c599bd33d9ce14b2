/**
 * RG4: the nodes of a cluster pass on the arbiter's signed statement of the sync set. A master that has asked for the removal of a node,
 * and gets no answer, learns from any peer that the removal was recorded.
 */

import { compareTokens, type NodeId, sameToken } from '../../../base/ids.ts'
import type { RegistryView } from '../../../formats/registry-view.ts'
import type { KnownSyncSet } from '../../../formats/statements/recorded-sync-set.ts'
import type { RecordedSyncSet } from '../../../formats/statements/types.ts'
import { type CurrentStep, sendTo, setLog } from '../current-step.ts'
import { keepReshape, takeSyncSet } from './recorded-reshape.ts'
import { runGuard } from './run-guard.ts'

/**
 * RG8: a session has opened, and this node has shown its statements. The registry may have been restored and rely on them. So what peers
 * pass on from before does not count until a view of this session comes from a registry that is not frozen.
 */
export function sessionOpened(step: CurrentStep): void {
  setLog(step, { registryHeard: false })
}

/** A view from the arbiter itself. It contains all that the statement says. */
export function heardRegistry(step: CurrentStep, view: RegistryView, syncSet: KnownSyncSet | undefined): void {
  const { guard, log } = step.state
  const heard = view.frozen === null && view.generation === guard.token.generation
  if (heard !== log.registryHeard) setLog(step, { registryHeard: heard })
  if (syncSet !== undefined) keep(step, syncSet, null)
}

/**
 * A statement from a peer counts like a view of the registry if it is new and based on a reshape that a master of this cluster has signed
 * (ID4). The guard accepts only a higher version at its own token. The reshape allows the master to go on without a node, so it is written
 * in the same commit.
 */
export function learnSyncSet(step: CurrentStep, from: NodeId, syncSet: KnownSyncSet): void {
  if (!keep(step, syncSet, from) || syncSet.reshape === null) return
  keepReshape(step, syncSet.reshape)
  if (step.state.log.registryHeard) takeSyncSet(step, syncSet.recorded)
}

/** Sends the newest statement to a peer of this cluster whose link has come up. */
export function showSyncSet(step: CurrentStep, peer: NodeId): void {
  const { syncSetWord } = step.state.log
  if (syncSetWord !== null) sendTo(step, peer, { t: 'syncSet', statement: syncSetWord.statement })
}

/**
 * GU3: the master lacks held entries, and this node has refused its entries. Once the registry shows a sync set without this node, that
 * master may go on without the entries, and this node may follow it.
 */
export function excuseRemoved(step: CurrentStep): void {
  const { guard, election, config, log } = step.state
  if (guard.role.kind !== 'following' || guard.role.contradicted !== true) return
  const view = election.view?.frozen === null ? election.view : null
  const known = [view, log.syncSetWord?.recorded ?? null].filter((one) => one !== null && sameToken(one, guard.token))
  const newest = known.sort((a, b) => (b?.version ?? 0) - (a?.version ?? 0))[0]
  if (newest?.syncSet.includes(config.election.node) === false) runGuard(step, { kind: 'excused' })
}

/** Keeps the statement if it is new, and sends it once to all linked peers of the cluster except its sender. Returns whether it was new. */
function keep(step: CurrentStep, syncSet: KnownSyncSet, from: NodeId | null): boolean {
  const { config, log, peers } = step.state
  if (log.syncSetWord !== null && order(syncSet.recorded, log.syncSetWord.recorded) <= 0) return false
  setLog(step, { syncSetWord: syncSet })
  const message = { t: 'syncSet', statement: syncSet.statement } as const
  for (const [peer, cluster] of peers.links) {
    if (cluster === config.election.cluster && peer !== from) sendTo(step, peer, message)
  }
  return true
}

function order(a: RecordedSyncSet, b: RecordedSyncSet): number {
  return compareTokens(a, b) || a.version - b.version
}
