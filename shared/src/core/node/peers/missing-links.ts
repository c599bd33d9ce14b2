/** FL8: a proposer that has no link with some masters lets another master pass its proposal on to them. */

import type { ClusterId, Height, NodeId } from '../../../base/ids.ts'
import type { ProposalMessage } from '../../../formats/peer-messages.ts'
import { votersNow } from '../voters.ts'
import type { FetchPorts } from './block-fetches.ts'
import { clusterLedBy, linkedMasters, votingMasters } from './masters.ts'

export class MissingLinks {
  readonly #ports: Pick<FetchPorts, 'state' | 'send'>
  readonly #able: ReadonlyMap<NodeId, unknown>
  /** One proposal of a cluster is passed on in each height, so no member can make this master send more. */
  readonly #passed = new Map<ClusterId, Height>()

  /** @param able the linked peers whose programs pass proposals on */
  constructor(ports: Pick<FetchPorts, 'state' | 'send'>, able: ReadonlyMap<NodeId, unknown>) {
    this.#ports = ports
    this.#able = able
  }

  /** The masters take turns, because one may lie, or lack the same link. */
  withReceivers(to: NodeId, message: ProposalMessage): ProposalMessage {
    const state = this.#ports.state()
    const { cluster, height, round } = message.proposal
    if (cluster !== state.config.election.cluster) return message
    const passTo = votingMasters(state).flatMap(({ node }) => (state.peers.links.has(node) ? [] : node))
    if (passTo.length === 0) return message
    const able = linkedMasters(state).filter(({ node }) => this.#able.has(node))
    const turn = Math.floor(height / votersNow(state).length) + round
    return able[turn % able.length]?.node === to ? { ...message, passTo } : message
  }

  passOn(from: NodeId, { passTo, ...message }: ProposalMessage): void {
    const state = this.#ports.state()
    const { cluster, height } = message.proposal
    if (passTo === undefined || clusterLedBy(state, from) !== cluster || this.#passed.get(cluster) === height) return
    this.#passed.set(cluster, height)
    for (const { node } of linkedMasters(state)) if (passTo.includes(node)) this.#ports.send(node, message)
  }
}
