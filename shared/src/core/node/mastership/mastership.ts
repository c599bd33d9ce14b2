/** The masters of all clusters, as far as this node knows them (NW1, NW2). */

import type { Credential } from '../../../base/ids.ts'
import { type ClusterId, compareTokens, type NodeId, sameToken, type Token } from '../../../base/ids.ts'
import type { Grant, Mastership } from '../../../formats/statements/types.ts'
import { type CurrentStep, sendTo } from '../current-step.ts'
import { learnTables } from '../heights/height.ts'
import { awaitTurnsOf } from '../heights/lost-turns.ts'
import { runConsensus } from '../heights/run-consensus.ts'
import type { VerifiedGrant } from '../io.ts'
import { verified } from '../log/interpret.ts'
import { logToken } from '../log/log-entries.ts'
import { doubtOf, dropOutdatedReshape } from '../log/recorded-reshape.ts'
import { markResync } from '../log/resync.ts'
import { wantedHeight } from '../peers/masters.ts'
import { resendHeight } from '../peers/show-height.ts'
import { keepMastership, keepSuperseded } from '../peers/superseded.ts'
import { acknowledgeEpoch } from '../recovery/epoch-ack.ts'
import { isLeading } from '../state.ts'
import { runElection } from './run-election.ts'

/** NW1: a higher grant replaces the known one at once; a lower one is answered with the higher. */
export function learnGrants(step: CurrentStep, grants: readonly VerifiedGrant[], from: NodeId | null): void {
  verified(
    step,
    grants.map(({ mastership }) => mastership.credential.grant),
  )
  for (const { mastership, grant } of grants) {
    const known = step.state.peers.masterships.get(mastership.cluster)
    const order = known === undefined ? 1 : compareTokens(mastership, known)
    if (order > 0) adopt(step, mastership)
    else if (order < 0 && known !== undefined) {
      keepSuperseded(step, mastership)
      const knowsHigher = grants.some(({ mastership: { cluster, credential } }) => {
        return cluster === known.cluster && credential.grant === known.credential.grant
      })
      if (from !== null && !knowsHigher) sendTo(step, from, { t: 'inform', credentials: [known.credential] })
    } else if (order === 0 && known !== undefined && known.node !== mastership.node) {
      // RG8, ID4: two grants with one token prove fraud.
      step.events.push({
        kind: 'token-conflict',
        cluster: mastership.cluster,
        token: mastership,
        nodes: [known.node, mastership.node],
      })
    } else if (from === mastership.node) acknowledgeEpoch(step, mastership.cluster)
    if (mastership.cluster === step.state.config.election.cluster) {
      const { nonce, syncSet, version, coming, lastClean } = grant
      comeNew(step, grant)
      const doubt = doubtOf(step.state, mastership)
      if (doubt === null) dropOutdatedReshape(step, mastership)
      runElection(step, { kind: 'grantSeen', mastership, nonce, syncSet, version, coming, lastClean, doubt })
      stopIfFoundedBefore(step, grant)
    }
  }
  learnTables(
    step,
    grants.map(({ mastership }) => mastership),
  )
}

function adopt(step: CurrentStep, mastership: Mastership): void {
  const { cluster, node } = mastership
  const foreign = cluster !== step.state.config.election.cluster
  keepMastership(step, mastership)
  awaitTurnsOf(step, cluster)
  step.events.push({ kind: 'mastership-known', cluster, token: tokenOf(mastership), node })
  if (!foreign || !isLeading(step.state)) return
  // The tokens a cluster knows of others survive its own switches as entries of its log (NW1).
  logToken(step, mastership)
  runConsensus(step, { kind: 'repriseTokens', cluster, token: tokenOf(mastership) })
}

/**
 * EL6: a node that has never known a token has no log, whatever it acknowledged on an earlier disk, and must re-sync. The exception is the
 * founder, whose first grant repeats a challenge that it answered (EL5). Called before the token is adopted, so that the empty log is not
 * transferred (RC3).
 */
function comeNew(step: CurrentStep, { node, nonce }: Grant): void {
  const { own, challenges } = step.state.election
  if (own !== null || (node === step.state.config.election.node && challenges.includes(nonce))) return
  markResync(step, 'it has no log of its cluster yet')
}

/**
 * RG2: an empty registry has founded the cluster again, because all its first nodes were empty too. Another member shows the earlier grant of that
 * token with its first words, and so before it gets any vote. This log lacks the votes under it, like that of any emptied master.
 */
function stopIfFoundedBefore(step: CurrentStep, shown: Grant): void {
  const { grant, role } = step.state.election
  if (role.kind !== 'master' || grant === null || !sameToken(grant.mastership, shown) || grant.nonce === shown.nonce)
    return
  markResync(step, 'its cluster was founded before, and this disk has nothing of that')
  runElection(step, { kind: 'logLost' })
}

function tokenOf(mastership: Mastership): Token {
  return { generation: mastership.generation, epoch: mastership.epoch }
}

/** The master of another cluster is new or linked again, so each side may have missed what the other sent. */
export function greetMaster(step: CurrentStep, node: NodeId): void {
  if (!isLeading(step.state) || !step.state.peers.links.has(node)) return
  resendHeight(step, node, { has: [], others: 'votes' })
  sendTo(step, node, wantedHeight(step))
  const cluster = step.state.peers.links.get(node)
  if (cluster !== undefined) acknowledgeEpoch(step, cluster)
}

/** All credentials that this node has; a `hello` carries them. */
export function knownCredentials(masterships: ReadonlyMap<ClusterId, Mastership>): readonly Credential[] {
  return [...masterships.values()].map((mastership) => mastership.credential)
}
