/**
 * RG2: a process that finds a mastership on its disk, or is granted one without having followed a master, may run from an old disk. Before
 * it leads, the nodes of its sync set show their logs (`core/guard/returning.ts`), and the other clusters say which acts of this one they
 * have seen.
 */
import type { ClusterId, Height, Instant, NodeId } from '../../../ids.ts'
import type { Proposal, Vote } from '../../consensus/messages.ts'
import type { RequiredSet } from '../../guard/types.ts'
import type { NodeInput } from '../io.ts'
import { runGuard } from '../log/run-guard.ts'
import type { ActQuestions } from '../peers/act-questions.ts'
import { reject, type Turn } from '../turn.ts'

export interface Returning extends ActQuestions {
  /** True if it returns by the mastership on its disk, false if by a new grant. */
  readonly resumed: boolean
  /** Acts of this cluster that others have seen, above the tip at that time. */
  readonly seen: readonly (Vote | Proposal)[]
  /** When more than two thirds of all clusters had answered; null before. */
  readonly reachedAt: Instant | null
  /** The height that the other clusters had decided when enough of them had answered; null before. */
  readonly decided: Height | null
  /** Nodes of this cluster whose link has closed during the wait. They may have been about to show their logs. */
  readonly unlinked: ReadonlySet<NodeId>
  /** When `return-waits` was last raised. */
  readonly toldAt: Instant
}

export function beginReturning(turn: Turn, required: RequiredSet, resumed: boolean): void {
  const { now } = turn.context
  const told = {
    asked: new Map(),
    answered: new Set<ClusterId>(),
    seen: [],
    decided: null,
    unlinked: new Set<NodeId>(),
  }
  turn.state = { ...turn.state, returning: { resumed, since: now, reachedAt: null, toldAt: now, ...told } }
  runGuard(turn, { kind: 'return', required })
}

/** Takes in the acts that the master of another cluster has seen. The driver has verified their signatures. */
export function receiveActs(turn: Turn, { from, acts }: Extract<NodeInput, { kind: 'acts' }>): void {
  const { returning, links, masterships } = turn.state
  const cluster = links.get(from)
  if (returning === null || cluster === undefined || masterships.get(cluster)?.node !== from) {
    reject(turn, { code: 'PEER_UNEXPECTED', why: `${from} sent the acts it has seen, but was not asked for them` })
    return
  }
  if (returning.answered.has(cluster)) return
  const answered = new Set(returning.answered).add(cluster)
  turn.state = { ...turn.state, returning: { ...returning, answered, seen: [...returning.seen, ...acts] } }
}

/** A peer whose link has closed is asked again when it is back. One of this cluster is still waited for. */
export function noteUnlinked(turn: Turn, peer: NodeId, cluster: ClusterId): void {
  const { returning, config } = turn.state
  if (returning === null) return
  const asked = new Map(returning.asked)
  asked.delete(peer)
  const unlinked = cluster === config.election.cluster ? new Set(returning.unlinked).add(peer) : returning.unlinked
  turn.state = { ...turn.state, returning: { ...returning, asked, unlinked } }
}
