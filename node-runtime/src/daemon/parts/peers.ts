/** The links to the other nodes, and what arrives over them. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ErrorCode } from '@baton/shared/base/errors'
import type { NodeId } from '@baton/shared/base/ids'
import { linkSilenceIn } from '@baton/shared/core/node/policies'
import { patienceMs } from '@baton/shared/formats/genesis/waits'
import { policiesOf } from '@baton/shared/trust/policy-changes'
import type { LinkedPeer } from '@baton/shared/wire/peer-links'
import type { RelayReport } from '../../api/node-service.ts'
import { BlockVerifier } from '../chain/verification/block-verifier.ts'
import { engineSettingsAnswer } from '../engines/engine-settings.ts'
import { linkHandler } from '../link-handler.ts'
import { Greetings } from '../links/greetings.ts'
import { PeerInbox, type PeerInboxPorts } from '../links/peer-inbox.ts'
import { peerLinks, type TlsLinks } from '../links/peer-links.ts'
import { PeerWire } from '../links/peer-wire.ts'
import { linksProxy } from '../links/relay/node/links-proxy.ts'
import { NodeRelays } from '../links/relay/node/node-relays.ts'
import { cutPeers, lostRelays, relayReport } from '../links/relay/node/relay-report.ts'
import type { Outside } from '../links/transport/dialing.ts'
import { VoteJournal } from '../links/vote-journal.ts'
import type { ArbiterNode } from '../mastership/arbiter/arbiter-node.ts'
import { admissionAnswer } from '../membership/learn-members.ts'
import type { Membership } from '../membership/membership.ts'
import type { TwinWatch } from '../membership/twins/twin-watch.ts'
import type { AvailabilityRecorder } from '../status/availability/recorder.ts'
import { heartbeatGaps } from '../status/heartbeat-gaps.ts'
import type { Base } from './base.ts'
import type { TransactionPart } from './transactions.ts'

export interface PeerPart {
  readonly links: TlsLinks
  readonly wire: PeerWire
  readonly inbox: PeerInbox
  readonly blocks: BlockVerifier
  readonly greetings: Greetings
  readonly relayReport: () => RelayReport
  /** Reports that a message of a peer was refused. */
  readonly refused: (from: NodeId, code: ErrorCode, why: string) => void
  /** Tells the other nodes why, if this node ends by itself. Resolves when all links are closed. */
  stop(why?: ErrorCode): Promise<void>
}

export interface PeerNeeds extends Pick<PeerInboxPorts, 'state' | 'enqueue' | 'onState' | 'onEngine' | 'onRelay'> {
  readonly take: NonNullable<PeerInboxPorts['take']>
  readonly linkOpened: (peer: LinkedPeer) => void
  readonly pageArriving: (from: NodeId) => void
  readonly membership: Membership
  readonly availability: Pick<AvailabilityRecorder, 'heard' | 'onPeer'>
  readonly twins: Pick<TwinWatch, 'peers' | 'ofLinks'>
  readonly transactions: Pick<TransactionPart, 'mempool' | 'filler' | 'gossip' | 'submissions' | 'verifier'>
  readonly arbiterNode: ArbiterNode | null
}

export function peerPart(base: Base, needs: PeerNeeds): PeerPart {
  const { config, clock, notices, identity, credentials, metrics, refusals, origin } = base
  const { membership, twins, onRelay, arbiterNode, state, enqueue, take, onState, onEngine } = needs
  const { mempool, filler, gossip, submissions, verifier } = needs.transactions
  const journal = config.voteJournal ? new VoteJournal(config.dataFolder) : null
  const greetings = new Greetings({ genesis: origin.members.genesis, refusals })
  const wire = new PeerWire(
    () => links,
    metrics,
    () => state().guard,
    enqueue,
  )
  const blocks = new BlockVerifier({
    network: config.genesis.network,
    hash: sha256,
    verifier,
    credentials,
    isLogged: (block) => (state().log.bodies.get(block)?.logged ?? null) !== null,
    verifiedTransaction: (id) => mempool.get(id),
    onProposed: (transactions) => mempool.proposed(transactions),
  })
  const refused = (from: NodeId, code: ErrorCode, why: string): void => {
    metrics.add('baton_rejected_inputs_total', 1, { code })
    refusals.refused({ event: 'peer-message-refused', kind: code, source: from, code, why })
  }
  const inbox = new PeerInbox({
    state,
    enqueue,
    take,
    hash: sha256,
    verifier: blocks,
    credentials,
    genesis: notices.trust,
    onTransactions: (from, transactions) =>
      void submissions.receive(transactions, state().peers.links.get(from) ?? from),
    onRelay,
    onSubmit: (from, message) => submissions.onPeer(from, message),
    onHello: (from, message) => greetings.onHello(from, message),
    onRoster: (from, message) => membership.onRoster(from, message),
    onMembers: (from, message) => membership.changes.peers.onMessage(from, message),
    onAddresses: (from, statements) => membership.addresses.take(from, statements),
    onState,
    onEngine,
    onArbiter: (from, message) => arbiterNode?.onPeer(from, message),
    onHeartbeat: heartbeatGaps({ state, now: clock.now, metrics }),
    wallNow: clock.wallNow,
    onWantHeight: (from) => gossip.offer(from, mempool.transactions()),
    onVote(from, vote) {
      journal?.record(from, vote)
      needs.availability.heard(vote)
    },
    onAttendance: (from, message) => needs.availability.onPeer(from, message),
    refused,
    endLink: (peer) => links.terminate(peer),
  })
  const handler = linkHandler({
    enqueue,
    metrics,
    refusals,
    hello(peer) {
      greetings.onOpen(peer)
      return greetings.hello(state(), config.advertise.api)
    },
    wire,
    membership,
    inbox,
    protocolOf: (peer) => links.protocolOf(peer),
    linkClosed: (peer, said) => {
      wire.linkClosed(peer)
      submissions.linkClosed(peer)
      gossip.forget(peer)
      filler.hurry()
      greetings.onFarewell(peer, said)
    },
    linkOpened: needs.linkOpened,
    pageArriving: needs.pageArriving,
    arbiterNode,
    twins: twins.peers,
  })
  const outside = outsideOf(base)
  const links: TlsLinks = peerLinks({
    self: config.node,
    genesis: notices.trust,
    tls: identity.tls,
    clock,
    listen: config.listen.peer,
    strangers: base.files.strangers,
    // These follow the policies (PO1).
    get silentMs() {
      return linkSilenceIn(policiesOf(notices.trust))
    },
    get progressMs() {
      return base.timing().heartbeatMs
    },
    get answerMs() {
      return patienceMs(base.timing())
    },
    peers: membership.book.peers(),
    statements: () => notices.after(0),
    ownAddress: () => membership.addresses.own,
    handler,
    outside,
    answer: (path, from) => admissionAnswer(notices, path) ?? engineSettingsAnswer(config)(path, from),
    objection: (certificate) => membership.objection(certificate),
    ...twins.ofLinks,
  })
  const {
    cluster,
    links: { dialOnly },
  } = config
  const report = () =>
    relayReport({
      cluster,
      dialOnly,
      relays: outside.detours.states(),
      open: links.open(),
      peers: membership.book.peers(),
    })
  base.work.watch('relay', () => lostRelays(report()))
  base.work.watch('direct-link', () => cutPeers(report()))
  return {
    links,
    relayReport: report,
    wire,
    inbox,
    blocks,
    greetings,
    refused,
    async stop(why) {
      await links.stop(why)
      journal?.close()
    },
  }
}

/** @throws BatonError CONFIG_INVALID */
function outsideOf({ config, identity, notices, refusals }: Base): Outside & { readonly detours: NodeRelays } {
  const proxyOf = linksProxy(config.links, process.env)
  const detours = new NodeRelays({
    own: config.links.relays,
    tls: identity.tls,
    proxyOf,
    statements: () => notices.inOrder(),
    silentMs: () => linkSilenceIn(policiesOf(notices.trust)),
    onLost(relay, why) {
      const sentence = `this node has no session with the relay ${relay}, and keeps trying: ${why}`
      refusals.refused({ event: 'relay-lost', kind: 'session', source: relay, why, sentence })
    },
  })
  return { cluster: config.cluster, isDialOnly: config.links.dialOnly, proxyOf, detours }
}
