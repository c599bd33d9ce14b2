/**
 * Replaced masterships with a token above the one that the chain names. Another cluster may have locked a block on a vote under one of them
 * (`screen.ts`), and a certificate may need its credential (ID8). Followers keep them too, since one of them becomes the next master.
 */

import type { Mastership } from '../../../crypto/statement-types.ts'
import { type ClusterId, compareTokens, type NodeId, sameToken } from '../../../ids.ts'
import { LIMITS } from '../../../limits.ts'
import type { Vote } from '../../consensus/messages.ts'
import { type CurrentStep, sendTo, setPeers } from '../current-step.ts'
import type { NodeState } from '../state.ts'

/** The replaced masterships of one cluster, in the order of their tokens. */
export function supersededOf({ peers: { superseded } }: NodeState, cluster: ClusterId): readonly Mastership[] {
  return superseded.filter((one) => one.cluster === cluster)
}

/** NW1: a higher mastership replaces the known one, also on disk. */
export function keepMastership(step: CurrentStep, mastership: Mastership): void {
  const known = step.state.peers.masterships.get(mastership.cluster)
  setPeers(step, { masterships: new Map(step.state.peers.masterships).set(mastership.cluster, mastership) })
  if (known !== undefined) keepSuperseded(step, known)
  step.write.push({ kind: 'mastership', mastership })
}

export function keepSuperseded(step: CurrentStep, mastership: Mastership): void {
  const { superseded } = step.state.peers
  const ofCluster = supersededOf(step.state, mastership.cluster)
  if (isNamed(step.state, mastership) || ofCluster.some((one) => sameToken(one, mastership))) return
  const kept = [...ofCluster, mastership].sort(compareTokens).slice(-LIMITS.supersededTokens)
  const others = superseded.filter(({ cluster }) => cluster !== mastership.cluster)
  setPeers(step, { superseded: [...others, ...kept] })
}

/** Called when a block was executed: votes of later heights do not count under tokens below those that the block names. */
export function dropNamed(step: CurrentStep): void {
  const left = step.state.peers.superseded.filter((one) => !isNamed(step.state, one))
  if (left.length < step.state.peers.superseded.length) setPeers(step, { superseded: left })
}

/** Called before votes are sent: a receiver that does not know all tokens in between could not count them. */
export function showSuperseded(step: CurrentStep, to: NodeId, votes: readonly Vote[]): void {
  if (step.state.peers.superseded.length === 0) return
  for (const [cluster, known] of step.state.peers.masterships) {
    const isOlder = (vote: Vote) => vote.cluster === cluster && compareTokens(vote, known) < 0
    if (!votes.some(isOlder)) continue
    const masterships = [...supersededOf(step.state, cluster), known]
    sendTo(step, to, { t: 'inform', credentials: masterships.map(({ credential }) => credential) })
  }
}

/** Whether the chain names this token or a higher one. */
export function isNamed({ chain }: NodeState, { cluster, ...token }: Mastership): boolean {
  const named = chain.tokens.entries.find((entry) => entry.cluster === cluster)
  return named !== undefined && compareTokens(token, named) <= 0
}
