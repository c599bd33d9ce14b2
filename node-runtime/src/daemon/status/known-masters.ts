/** The masters that this node knows and can prove, for clients that cannot or need not ask the control plane (NW1, NW2). */

import type { ClusterId, Jws, NodeId } from '@baton/shared/base/ids'
import { type NodeState, tipHeight } from '@baton/shared/core/node/state'
import { hasLeft } from '@baton/shared/core/node/voters'
import type { KnownNode, MastersAnswer } from '../../api/node-service.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import type { Greetings } from '../links/greetings.ts'
import type { HeardLinks } from './cut-off.ts'

/**
 * @param said API addresses from the greetings of nodes, and the errors with which nodes have ended
 * @param peers all other nodes, including those that joined later
 * @param notices which keys count since genesis; the answer has none if this is empty
 */
export function knownMasters(
  config: NodeConfig,
  state: NodeState,
  links: HeardLinks,
  { apiAddresses, ended }: Pick<Greetings, 'apiAddresses' | 'ended'>,
  peers: ReadonlyMap<NodeId, { readonly cluster: ClusterId }>,
  notices: readonly Jws[] = [],
): MastersAnswer {
  const listed = new Map((state.election.view?.members ?? []).map(({ node, apiAddress }) => [node, apiAddress]))
  const addressOf = (node: NodeId): string | null =>
    node === config.node ? config.advertise.api : (apiAddresses.get(node) ?? listed.get(node) ?? null)
  const masters = [...state.peers.masterships.values()]
    .filter(({ cluster }) => !hasLeft(state, cluster))
    .map(({ cluster, generation, epoch, node, recovering, credential }) => {
      return { cluster, generation, epoch, node, recovering, apiAddress: addressOf(node), credential }
    })
  const clusters = new Map([
    [config.node, config.cluster],
    ...[...peers].map(([node, peer]) => [node, peer.cluster] as const),
  ])
  const nodes = [...clusters].flatMap(([node, cluster]): KnownNode[] => {
    const apiAddress = addressOf(node)
    if (apiAddress === null) return []
    const height = node === config.node ? tipHeight(state) : state.peers.heights.get(node)
    const linked = node === config.node || links.isHeard(node)
    const error = linked ? undefined : ended.get(node)
    const known = { ...(height === undefined ? {} : { height }), ...(error === undefined ? {} : { ended: error }) }
    return [{ cluster, node, apiAddress, linked, ...known }]
  })
  const unseen = [...clusters].flatMap(([node, cluster]) => (addressOf(node) === null ? [{ cluster, node }] : []))
  const changes = state.chain.members.changes.length
  return {
    network: config.genesis.network,
    masters: masters.sort((a, b) => (a.cluster < b.cluster ? -1 : 1)),
    nodes,
    ...(unseen.length === 0 ? {} : { unseen }),
    ...(notices.length === 0 ? {} : { notices }),
    ...(changes === 0 ? {} : { changes }),
  }
}
