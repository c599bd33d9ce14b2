/** Why this arbiter node is not connected to a majority (MJ1), for the operator who has to fix it. */

import type { NodeId } from '@baton/shared/base/ids'
import { hasLostVotes } from '@baton/shared/core/mastership/arbiter/memory'
import type { ArbiterState } from '@baton/shared/core/mastership/arbiter/types'

export function whyNotUp(state: ArbiterState, isReplaced: boolean, isLinked: (node: NodeId) => boolean): string {
  const { votingStatus, seat, config } = state
  const { cluster, self: member } = config
  const others = config.nodes.filter((node) => node !== member.node)
  if (isReplaced) {
    return `the owner of ${cluster} has replaced the key of ${member.node}, so this process cannot vote: install the new key here, or stop this node`
  }
  if (votingStatus.kind === 'asking') {
    const silent = others.filter((node) => !votingStatus.told.has(node)).join(', ')
    if (seat.accepted === null) {
      return `this arbiter node has no stored votes, and may not vote until all other arbiter nodes have sent it their state: it waits for ${silent}`
    }
    if (hasLostVotes(state)) {
      return `this arbiter node has a stale disk, and may not vote until all other arbiter nodes have sent it their state: it waits for ${silent}`
    }
    return `this arbiter node has just started, and may not vote until a majority, itself included, has answered: it has not heard from ${silent}`
  }
  const away = others.filter((node) => !isLinked(node)).join(', ')
  return `no majority of the arbiter nodes of this cluster is in reach: ${away} cannot be reached`
}
