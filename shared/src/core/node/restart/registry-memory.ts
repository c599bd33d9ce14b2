/** RG8, RG13: what this node keeps for a registry that may forget, what it shows, and its promise. */

import { sameToken } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { faultsTolerated } from '../../../base/quorum.ts'
import { KEPT_FIELDS, type KeptView, type SignedOffer } from '../../../formats/registry-memory.ts'
import type { RegistryView } from '../../../formats/registry-view.ts'
import { isNewer } from '../../mastership/election/known.ts'
import type { ToAuthority } from '../../mastership/registry/node-requests.ts'
import { type CurrentStep, setRestart } from '../current-step.ts'
import { doubtsOwnGrant } from '../log/recorded-reshape.ts'
import { linkedMasters, reachesQuorum } from '../peers/masters.ts'
import { knownNodes, type NodeState } from '../state.ts'
import { votersNow } from '../voters.ts'

/**
 * The highest grant of this cluster, and the newest recorded reshape if it was made under that grant. The grant is only hearsay:
 * - if the node must re-sync because of its disk (EL6), until it has been told the highest token (RG2);
 * - if the node doubts it (ID4), because a restore would make it clean.
 */
export function shownBy(state: NodeState, isStored = false): Extract<ToAuthority, { t: 'shown' }> {
  const { config, peers, election, log, restart } = state
  const known = peers.masterships.get(config.election.cluster)
  const mayHaveForgotten = log.resync !== null && !log.isDiskIntact && restart.phase.kind === 'asking'
  const own = mayHaveForgotten || doubtsOwnGrant(state) ? undefined : known
  const reshape = own && log.reshape && sameToken(log.reshape.reshape, own) ? log.reshape.statement : null
  const nodes = [...new Set(knownNodes(state))]
    .filter((node) => !election.revoked.has(node))
    .slice(0, LIMITS.nodesPerCluster)
  const memory = {
    promised: restart.promised?.statement ?? null,
    nodes,
    recovered: log.recovered,
    view: restart.view ?? null,
    hearsay: own === undefined ? known?.credential : undefined,
    // The votes that a signer gives to its engine do not reach the other members.
    hasWitnesses: config.signs !== true && linkedMasters(state).length > 0 && reachesQuorum(state),
    toleratesFaults: faultsTolerated(votersNow(state).length) > 0,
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

/** @param mayRecover this node claims a grant that may be recovering. Its mark follows from this view, and the next one may never arrive. */
export function keepView(step: CurrentStep, mayRecover = false): void {
  const { election, restart, config } = step.state
  const { view: kept = null } = restart
  // MJ1: arbiter nodes have the registry itself.
  if (election.view?.frozen !== null || config.arbiterNodes?.length) return
  const view = kept === null || isNewer(election.view, kept) ? keptOf(election.view, kept) : kept
  if (view !== kept) setRestart(step, { view })
  if (mayRecover || kept === null || contentOf(view) !== contentOf(kept)) step.write.push({ kind: 'view', view })
}

function keptOf(view: RegistryView, before: KeptView | null): KeptView {
  const fields = Object.entries(view).filter(([name, value]) => name in KEPT_FIELDS && value !== undefined)
  const ended = before?.quarantine?.flatMap(({ node, order }) => (view.bars.includes(node) ? [] : { node, order }))
  const lifted = [...(before?.lifted ?? []), ...(ended ?? [])].slice(-LIMITS.nodesPerCluster)
  const over = before?.pause && before.pause.until !== view.pause?.until ? [before.pause.until] : []
  const resumed = [...(before?.resumed ?? []), ...over].slice(-LIMITS.nodesPerCluster)
  return { ...(Object.fromEntries(fields) as KeptView), lifted, ...(resumed.length > 0 && { resumed }) }
}

/** Without what a clean failover changes, so that it waits for no further write. */
function contentOf({ epoch, version: _, syncSet: __, ...view }: KeptView): string {
  return JSON.stringify([view, view.lastClean && epoch])
}
