/** RG8, RG13: what this node keeps for a registry that may forget, what it shows, and its promise. */

import { sameToken } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { KeptView, SignedOffer } from '../../../formats/registry-memory.ts'
import { isNewer } from '../../mastership/election/known.ts'
import type { ToAuthority } from '../../mastership/registry/node-requests.ts'
import { type CurrentStep, setRestart } from '../current-step.ts'
import { knownNodes, type NodeState } from '../state.ts'

/**
 * The highest grant of this cluster, and the newest recorded reshape if it was made under that grant. A node that must re-sync shows neither: it may have
 * lost its disk, and know only what others have told it since (EL6).
 */
export function shownBy(state: NodeState, isStored = false): Extract<ToAuthority, { t: 'shown' }> {
  const { config, peers, election, log, restart } = state
  const own = log.resync === null ? peers.masterships.get(config.election.cluster) : undefined
  const reshape = own && log.reshape && sameToken(log.reshape.reshape, own) ? log.reshape.statement : null
  const nodes = [...new Set(knownNodes(state))]
    .filter((node) => !election.revoked.has(node))
    .slice(0, LIMITS.nodesPerCluster)
  const memory = {
    promised: restart.promised?.statement ?? null,
    nodes,
    recovered: log.recovered,
    view: restart.view ?? null,
    isStored,
  }
  return { t: 'shown', credential: own?.credential ?? null, reshape, memory }
}

/** A node promises each generation once. An answer with another promise freezes the registry that has asked. */
export function promiseAndShow(step: CurrentStep, promised: SignedOffer | null): void {
  if (promised !== null && promised.offer.generation > (step.state.restart.promised?.offer.generation ?? 0)) {
    setRestart(step, { promised })
    step.write.push({ kind: 'promised', promised })
  }
  step.send.push({ kind: 'shown', message: shownBy(step.state, true) })
}

export function keepView(step: CurrentStep): void {
  const { election, restart, config } = step.state
  const { view: kept = null } = restart
  // MJ1: arbiter nodes have the registry itself.
  if (election.view?.frozen !== null || config.arbiterNodes?.length || !isNewer(election.view, kept)) return
  const {
    generation,
    epoch,
    version,
    members,
    bars,
    quarantine = [],
    orders,
    pause,
    lastClean,
    overruled = null,
  } = election.view
  const view = { generation, epoch, version, members, bars, quarantine, orders, pause, lastClean, overruled }
  setRestart(step, { view })
  if (kept === null || contentOf(view) !== contentOf(kept)) step.write.push({ kind: 'view', view })
}

/** Without what a clean failover changes, so that it waits for no further write. */
function contentOf({ epoch, version: _, ...view }: KeptView): string {
  return JSON.stringify([view, view.lastClean && epoch])
}
