/**
 * RG2: a process that finds a mastership on its disk, or is granted one without having followed a master, may run from an old disk. Before
 * it leads, the nodes of its sync set show their logs (`core/guard/returning.ts`), and the other clusters say which acts of this one they
 * have seen.
 */

import type { ClusterId, NodeId } from '../../../ids.ts'
import type { RequiredSet } from '../../guard/types.ts'
import { reject } from '../../step.ts'
import type { CurrentStep } from '../current-step.ts'
import type { NodeInput } from '../io.ts'
import { runGuard } from '../log/run-guard.ts'

export function beginReturning(step: CurrentStep, required: RequiredSet, resumed: boolean): void {
  const { now } = step.context
  const told = {
    asked: new Map(),
    answered: new Set<ClusterId>(),
    seen: [],
    decided: null,
    unlinked: new Set<NodeId>(),
  }
  step.state = { ...step.state, returning: { resumed, since: now, reachedAt: null, toldAt: now, ...told } }
  runGuard(step, { kind: 'return', required })
}

/** Takes in the acts that the master of another cluster has seen. The driver has verified their signatures. */
export function receiveActs(step: CurrentStep, { from, acts }: Extract<NodeInput, { kind: 'acts' }>): void {
  const { returning, links, masterships } = step.state
  const cluster = links.get(from)
  if (returning === null || cluster === undefined || masterships.get(cluster)?.node !== from) {
    reject(step, {
      code: 'PEER_UNEXPECTED',
      why: `${from} sent the votes and proposals it has seen, but was not asked for them`,
    })
    return
  }
  if (returning.answered.has(cluster)) return
  const answered = new Set(returning.answered).add(cluster)
  step.state = { ...step.state, returning: { ...returning, answered, seen: [...returning.seen, ...acts] } }
}

/** A peer whose link has closed is asked again when it is back. One of this cluster is still waited for. */
export function noteUnlinked(step: CurrentStep, peer: NodeId, cluster: ClusterId): void {
  const { returning, config } = step.state
  if (returning === null) return
  const asked = new Map(returning.asked)
  asked.delete(peer)
  const unlinked = cluster === config.election.cluster ? new Set(returning.unlinked).add(peer) : returning.unlinked
  step.state = { ...step.state, returning: { ...returning, asked, unlinked } }
}
