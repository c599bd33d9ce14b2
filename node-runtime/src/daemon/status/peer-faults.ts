/** DG5: the nodes of a cluster tell each other their faults, so that a master is not stopped in favor of a standby that is worse off. */

import type { NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { isFault } from '@baton/shared/insight/well'
import type { Node } from '../node.ts'

/** Returns the faults that another node has and this one has not. */
export function exchangeFaults(node: Node): (peer: NodeId) => readonly string[] {
  const { state, send, alerts } = node
  const raised = new Set<string>()
  const told = new Map<NodeId, readonly string[]>()
  const tell = (peer: NodeId) => send(peer, { t: 'faults', codes: [...raised].slice(0, LIMITS.toldFaults) })
  node.on('alert', (alert) => {
    // Of two different results, that of the master can be the wrong one.
    if (!isFault(alert.code, true) || alert.code === 'differs-from-master') return
    if (alert.raised) raised.add(alert.code)
    else raised.delete(alert.code)
    for (const peer of state().election.peers.keys()) tell(peer)
  })
  node.on('linkOpened', (peer) => {
    if (peer.cluster === node.config.cluster && !tell(peer.node)) told.delete(peer.node)
  })
  node.onPeer('faults', (from, { codes }) => {
    if (state().election.peers.has(from)) told.set(from, codes)
  })
  return (peer) => (told.get(peer) ?? []).filter((code) => !alerts.reasons().some((own) => own.code === code))
}
