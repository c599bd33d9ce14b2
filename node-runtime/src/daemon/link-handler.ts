/** Passes the events of peer links to the parts of the node that handle them. */

import type { ClusterId, Jws, NodeId } from '@baton/shared/base/ids'
import type { NodeInput } from '@baton/shared/core/node/io'
import { ACTS_SINCE, PEER_PROTOCOL, type PeerMessage } from '@baton/shared/formats/peer-messages'
import type { LinkedPeer, PeerLinksHandler } from '@baton/shared/wire/peer-links'
import type { Metrics } from '../platform/metrics/metrics.ts'
import type { PeerInbox } from './links/peer-inbox.ts'
import type { PeerWire } from './links/peer-wire.ts'
import type { RefusalLog } from './links/refusal-log.ts'
import type { ArbiterNode } from './mastership/arbiter/arbiter-node.ts'
import type { Membership } from './membership/membership.ts'
import type { TwinWatch } from './membership/twins/twin-watch.ts'

export interface LinkHandlerPorts {
  readonly enqueue: (input: NodeInput) => void
  readonly metrics: Metrics
  readonly refusals: Pick<RefusalLog, 'refused'>
  /** Notes a new link, and returns the greeting for it. */
  readonly hello: (peer: LinkedPeer) => PeerMessage
  readonly wire: PeerWire
  readonly membership: Membership
  readonly inbox: PeerInbox
  /** Protocol version of an open link. */
  readonly protocolOf: (node: NodeId) => number | null
  /** SG7: called before the machine can send anything on the link. */
  readonly linkOpened?: (peer: LinkedPeer) => void
  /** `said`: the reason that the node itself gave; empty if none. */
  readonly linkClosed: (node: NodeId, said: string) => void
  /** FL3: a page of the state may be on its way from this node. */
  readonly pageArriving: (node: NodeId) => void
  /** MJ1: null when the authority keeps the registry. */
  readonly arbiterNode: Pick<ArbiterNode, 'linkOpened' | 'linkClosed'> | null
  /** ID9. */
  readonly twins?: TwinWatch['peers']
}

export function linkHandler(ports: LinkHandlerPorts): PeerLinksHandler {
  const { enqueue, metrics, refusals, hello, wire, membership, inbox, protocolOf, linkClosed, arbiterNode, twins } =
    ports
  /** The clusters of all nodes that have ever had a link here. */
  const linkedClusters = new Map<NodeId, ClusterId>()
  return {
    onOpen(peer: LinkedPeer) {
      metrics.add('baton_peer_links_opened_total', 1)
      linkedClusters.set(peer.node, peer.cluster)
      const { node, cluster, protocol } = peer
      enqueue({
        kind: 'link',
        peer: node,
        cluster,
        up: true,
        untold: protocol < ACTS_SINCE,
        site: peer.certificate.site,
      })
      // Before the greeting, which may contain statements signed with keys that only these notices announce (ID1).
      membership.linkOpened(peer)
      wire.send(peer.node, hello(peer))
      ports.linkOpened?.(peer)
      arbiterNode?.linkOpened(peer)
    },
    onMessage(node, frame) {
      metrics.add('baton_peer_received_bytes_total', frame.length)
      inbox.receive(node, frame, protocolOf(node) ?? PEER_PROTOCOL.min)
    },
    onArriving(peer, lane) {
      enqueue({ kind: 'arriving', peer, lane })
      if (lane === 'background') ports.pageArriving(peer)
    },
    onClose(node, reason, said = '') {
      metrics.add('baton_peer_links_closed_total', 1, { reason })
      if (reason === 'silent') {
        const why = 'nothing arrives over the link'
        const sentence = `the link with ${node} was closed, because ${node} is silent: its process hangs, its host is down, or the network drops the packets. The link returns by itself; if it does not, check that host and the firewalls`
        refusals.refused({ event: 'link-silent', kind: reason, source: node, why, fields: { peer: node }, sentence })
      }
      linkClosed(node, said)
      arbiterNode?.linkClosed(node)
      const cluster = linkedClusters.get(node)
      if (cluster !== undefined) enqueue({ kind: 'link', peer: node, cluster, up: false })
    },
    onAddress: (node, statement) => void membership.addresses.take(node, [statement]),
    onStatements: (lines) =>
      membership.takeNotices(lines as readonly Jws[], 'a node of an unknown member').then(
        () => true,
        () => false,
      ),
    onTwin: (by, place) => twins?.tried(by, place),
    onRefused(refused) {
      const { reason, by, direction, why, address, node } = refused
      if (reason === 'identity-in-use') twins?.refused(refused)
      if (reason === 'revoked') membership.refusedAsRevoked(refused)
      metrics.add('baton_peer_links_refused_total', 1, { reason, by })
      // An incoming link has not proved its name, and each comes from another port. So it is identified by its host.
      const source = direction === 'outbound' && node !== null ? node : hostOf(address)
      const fields = { reason, by, address, peer: node }
      const other = node ?? address
      const sentence =
        by === 'us'
          ? `this node refuses a link with ${other}: ${why}`
          : `${other} refuses a link with this node: ${why}`
      refusals.refused({ event: 'link-refused', kind: `${reason} by ${by}`, source, why, fields, sentence })
    },
  }
}

function hostOf(address: string): string {
  return address.slice(0, address.lastIndexOf(':'))
}
