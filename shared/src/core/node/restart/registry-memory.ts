/** RG8, RG13: what this node keeps for a registry that may forget, what it shows, and its promise. */

import { sameToken } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { KEPT_FIELDS, type KeptView, type SignedOffer } from '../../../formats/registry-memory.ts'
import type { RegistryView } from '../../../formats/registry-view.ts'
import { isNewer } from '../../mastership/election/known.ts'
import type { ToAuthority } from '../../mastership/registry/node-requests.ts'
import { type CurrentStep, setRestart } from '../current-step.ts'
import { doubtsOwnGrant } from '../log/recorded-reshape.ts'
import { hasWitnesses } from '../recovery/ending.ts'
import { isCurrent, knownNodes, type NodeState } from '../state.ts'

/**
 * The highest grant of this cluster, and the newest recorded reshape if it was made under that grant. The grant is only hearsay:
 * - if the node must re-sync because of its disk (EL6), until it has been told the highest token (RG2);
 * - if the node doubts it (ID4), because a restore would make it clean.
 */
export function shownBy(state: NodeState, isStored = false): Extract<ToAuthority, { t: 'shown' }> {
  const { config, peers, election, log, restart } = state
  const known = peers.masterships.get(config.election.cluster)
  const lacksLog = log.resync !== null && !log.isDiskIntact
  const mayHaveForgotten = lacksLog && restart.phase.kind === 'asking'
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
    lacksLog,
    pending: own && log.required && sameToken(log.required.token, own) ? log.required.pending : [],
    isCurrent: isCurrent(state),
    hasWitnesses: hasWitnesses(state),
    isStored,
  }
  return { t: 'shown', credential: own?.credential ?? null, reshape, memory }
}

/** RG2: whether this node knows that its cluster has had a master. Blocks in an archive show that too. */
export function knowsGrant({ config, peers }: NodeState): boolean {
  return peers.masterships.has(config.election.cluster) || (peers.inFolders?.named.epoch ?? 0) > 0
}

/** A node promises each generation once. An answer with another promise freezes the registry that has asked. */
export function promiseAndShow(step: CurrentStep, promised: SignedOffer | null): void {
  if (promised !== null && promised.offer.generation > (step.state.restart.promised?.offer.generation ?? 0)) {
    setRestart(step, { promised })
    step.write.push({ kind: 'promised', promised })
  }
  step.send.push({ kind: 'shown', message: shownBy(step.state, true) })
}

/**
 * The write is in the commit in which an emptied node stops asking, so no later restore forgets its lost disk.
 * @param isFirst the first view of this process. The stored record may be signed with an earlier key.
 */
export function keepView(step: CurrentStep, isFirst: boolean): void {
  const { election, restart, config } = step.state
  const { view: kept } = restart
  // MJ1: arbiter nodes have the registry itself.
  if (election.view?.frozen !== null || config.arbiterNodes?.length) return
  const isNew = kept === undefined || isNewer(election.view, kept)
  if (!isNew && (isNewer(kept, election.view) || kept.record === election.view.record)) return
  const view = keptOf(election.view)
  setRestart(step, { view })
  if (isFirst || !isNew || !kept || contentOf(view) !== contentOf(kept)) step.write.push({ kind: 'view', view })
}

function keptOf(view: RegistryView): KeptView {
  const fields = Object.entries(view).filter(([name, value]) => name in KEPT_FIELDS && value !== undefined)
  return Object.fromEntries(fields) as KeptView
}

/** Without what a clean failover or a switchover changes, so that it waits for no further write. */
function contentOf({ epoch, version: _, syncSet: __, switchover, record, ...view }: KeptView): string {
  return JSON.stringify([view, view.lastClean && epoch, switchover?.due === false && switchover, record !== undefined])
}
