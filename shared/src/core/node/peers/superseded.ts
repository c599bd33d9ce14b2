/**
 * Replaced masterships with a token above the one that the chain names. Another cluster may have locked a block on a vote under one of them
 * (`screen.ts`), and a certificate may need its credential (ID8). Followers keep them too, since one of them becomes the next master.
 */

import { type ClusterId, compareTokens, type NodeId, sameToken, type Token } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { Mastership } from '../../../formats/statements/types.ts'
import type { Vote } from '../../../formats/votes/messages.ts'
import { entryOf } from '../../chain/blocks/tokens.ts'
import { type CurrentStep, sendTo, setPeers } from '../current-step.ts'
import type { NodeState } from '../state.ts'

/** The replaced masterships of one cluster, the one that was heard of last at the end. */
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

/** Above the limit, the one that was not heard of for longest goes, unless a lock of this cluster rests on it. */
export function keepSuperseded(step: CurrentStep, mastership: Mastership): void {
  if (isNamed(step.state, mastership)) return
  const { peers, log } = step.state
  const isOf = (one: Mastership, other: Token & { cluster: ClusterId }) =>
    one.cluster === other.cluster && sameToken(one, other)
  const locks = log.acts.flatMap(({ content }) => (content.kind === 'polka' ? content.votes : []))
  const before = supersededOf(step.state, mastership.cluster).filter((one) => !isOf(one, mastership))
  const isFull = before.length >= LIMITS.supersededTokens
  const dropped = isFull ? before.find((one) => !locks.some((vote) => isOf(one, vote))) : undefined
  const kept = peers.superseded.filter((one) => one !== dropped && !isOf(one, mastership))
  setPeers(step, { superseded: [...kept, mastership] })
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
export function isNamed({ chain }: NodeState, { cluster, ...token }: Token & { cluster: ClusterId }): boolean {
  const named = entryOf(chain.tokens, cluster)
  return named !== undefined && compareTokens(token, named) <= 0
}
