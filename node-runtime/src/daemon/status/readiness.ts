/** API27: whether this node serves clients now. What only endangers a later failover does not count: all nodes of a cluster may share it. */

import type { Instant, NodeId } from '@baton/shared/base/ids'
import { unheldFor } from '@baton/shared/core/mastership/guard/held'
import { isCurrent, type NodeState } from '@baton/shared/core/node/state'
import { patienceMs } from '@baton/shared/formats/genesis/waits'
import type { Stale } from '../../api/stale.ts'
import { isValidatorOnly } from '../engines/validator-only.ts'

export interface Disks {
  /** Whether this node has stopped for its disk. */
  isStopped(): boolean
  /** Of this node, or another one of its cluster. */
  isFull(node: NodeId): boolean
}

const STALE: Readonly<Record<string, string>> = {
  behind: 'this node lacks blocks that the network has decided',
  'cut-off': 'this node hears no master of its cluster, or too few masters for a block',
  'other-chain': 'this node has blocks or results that the network has not',
  'former-member': 'the member of this node has left the network',
}

/** Null if the node is ready. */
export function whyNotReady(state: NodeState, stale: Stale | null, disks: Disks, now: Instant): string | null {
  const { role, own, config, log } = state.election
  if (role.kind === 'stopped' || (role.kind === 'resigning' && role.leaving)) return 'this node is stopping'
  if (disks.isStopped()) return 'the disk of this node is full, and it gets no more blocks'
  if (own === null) return 'no master of this cluster is known yet'
  if (state.log.resync !== null) return `this node must copy the log of its master: ${state.log.resync}`
  if (!isCurrent(state)) return 'this node has started, and does not have the log of its cluster yet'
  if (stale !== null) return STALE[stale] ?? stale
  if (unheldFor(state.guard, now) >= patienceMs(config)) return 'this master waits for its sync set'
  // Such a node has no clients. It serves its cluster while its daemon follows the chain.
  if (isValidatorOnly(state))
    return log.engineBehind === true ? 'the daemon of this node is not in step with its chain' : null
  // LM7: with a full master no node takes transactions, and all stay in service for reads.
  return disks.isFull(config.node) && !disks.isFull(own.node)
    ? `the disk of this node is nearly full, and its master ${own.node} still takes transactions`
    : null
}
