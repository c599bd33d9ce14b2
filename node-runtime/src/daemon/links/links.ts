/** The links to the other nodes, and what arrives over them. */

import { AssertionFailure } from '@baton/shared/base/assert'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ErrorCode } from '@baton/shared/base/errors'
import type { Height, NodeId } from '@baton/shared/base/ids'
import { NamedBlocks } from '@baton/shared/core/node/peers/named-blocks'
import { linkSilenceIn } from '@baton/shared/core/node/policies'
import { patienceMs } from '@baton/shared/formats/genesis/waits'
import { policiesOf } from '@baton/shared/trust/policy-changes'
import { nameLookups } from '../../platform/program/name-lookups.ts'
import { moduleAnswer } from '../chain/application/module-transfer.ts'
import { copyAnswer } from '../chain/copies/for-commands.ts'
import type { Transactions } from '../chain/transactions/transactions.ts'
import { MessageVerifier } from '../chain/verification/message-verifier.ts'
import { engineSettingsAnswer } from '../engines/engine-settings.ts'
import { admissionAnswer } from '../membership/learn-members.ts'
import type { Membership } from '../membership/membership.ts'
import type { TwinWatch } from '../membership/twins/twin-watch.ts'
import type { Node } from '../node.ts'
import { Greetings } from './greetings.ts'
import { linkHandler } from './link-handler.ts'
import { PeerInbox } from './peer-inbox.ts'
import { peerLinks, type TlsLinks } from './peer-links.ts'
import { PeerWire } from './peer-wire.ts'
import { linksProxy } from './relay/node/links-proxy.ts'
import { NodeRelays } from './relay/node/node-relays.ts'
import { cutPeers, lostRelays, relayReport } from './relay/node/relay-report.ts'
import type { Outside } from './transport/dialing.ts'
import { VoteJournal } from './vote-journal.ts'

export interface Links {
  readonly transport: TlsLinks
  readonly wire: PeerWire
  readonly inbox: PeerInbox
  readonly verifier: MessageVerifier
  readonly greetings: Greetings
  /** Tells the other nodes why, if this node ends by itself. Resolves when all links are closed. */
  stop(why?: ErrorCode): Promise<void>
}

export function openLinks(node: Node, membership: Membership, twins: TwinWatch, transactions: Transactions): Links {
  const { config, clock, notices, identity, credentials, metrics, state, enqueue } = node
  const { mempool } = transactions
  const journal = config.voteJournal ? new VoteJournal(config.dataFolder) : null
  if (journal !== null) node.on('heard', (from, message) => message.t === 'vote' && journal.record(from, message.vote))
  const greetings = new Greetings(node)
  const endLink = (peer: NodeId) => transport.terminate(peer)
  const named: NamedBlocks = new NamedBlocks({
    state,
    hash: sha256,
    stored: (height) => storedBlock(node, height),
    now: clock.now,
    after: (ms, run) => void setTimeout(run, ms).unref(),
    send: (to, message) => void wire.send(to, message),
    deliver: (from, message, frameBytes) => inbox.receive(from, message, frameBytes),
    feed: enqueue,
    endLink,
  })
  const wire = new PeerWire(node.links, metrics, () => state().guard, enqueue, named)
  const verifier = new MessageVerifier({
    state,
    genesis: notices.trust,
    wallNow: clock.wallNow,
    verifier: transactions.verifier,
    credentials,
    verifiedTransaction: (id) => mempool.get(id),
    onProposed: (proposed) => mempool.proposed(proposed),
  })
  const inbox = new PeerInbox(node, verifier, endLink, named)
  node.on('linkOpened', ({ node: peer, certificate }) => named.linkOpened(peer, certificate.site))
  node.on('linkClosed', (peer) => {
    wire.linkClosed(peer)
    named.linkClosed(peer)
    inbox.linkClosed(peer)
  })
  const outside = openDetours(node)
  const transport: TlsLinks = peerLinks({
    self: config.node,
    genesis: notices.trust,
    tls: identity.tls,
    clock,
    listen: config.listen.peer,
    strangers: Math.min(node.files.strangers, Math.floor(node.memory.connections / 2)),
    sharedBytes: node.memory.linkBytes,
    // These follow the policies (PO1).
    get silentMs() {
      return linkSilenceIn(policiesOf(notices.trust))
    },
    get progressMs() {
      return node.timing().heartbeatMs
    },
    get answerMs() {
      return patienceMs(node.timing())
    },
    lateMs: () => node.lateness.ms(clock.now()),
    peers: membership.book.peers(),
    statements: () => notices.after(0),
    ownAddress: () => membership.addresses.own,
    handler: linkHandler(node, { membership, twins, greetings, inbox }),
    outside,
    answer: (path, from) =>
      admissionAnswer(notices, path) ??
      engineSettingsAnswer(config)(path, from) ??
      moduleAnswer(config, path, from) ??
      copyAnswer(node, path),
    objection: (certificate) => membership.objection(certificate),
    ...twins.ofLinks,
  })
  const report = () =>
    relayReport({
      cluster: config.cluster,
      dialOnly: config.links.dialOnly,
      relays: outside.detours.states(),
      open: transport.open(),
      peers: membership.book.peers(),
    })
  node.work.watch('relay', () => lostRelays(report()))
  node.work.watch('direct-link', () => cutPeers(report()))
  node.status('links', report)
  node.status('peers', () => {
    const linked = transport.open().map((peer) => peer.node)
    const known = [...membership.book.peers().keys()]
    const unreached = known
      .filter((peer) => !transport.isHeard(peer))
      .map((peer) => ({ node: peer, site: greetings.siteOf(peer), ...transport.whyMissing(peer) }))
    return { connected: linked.length, configured: known.length, programs: greetings.programsOf(linked), unreached }
  })
  node.on('metrics', () => {
    const { relays, relayed } = report()
    metrics.set('baton_peers_connected', transport.open().length)
    metrics.set('baton_peers_relayed', relayed.length)
    metrics.clear('baton_relay_connected')
    for (const { address: relay, problem } of relays)
      metrics.set('baton_relay_connected', Number(problem === null), { relay })
    metrics.set('baton_silent_names', nameLookups.silentNames)
  })
  return {
    transport,
    wire,
    inbox,
    verifier,
    greetings,
    async stop(why) {
      await transport.stop(why)
      journal?.close()
    },
  }
}

/** A peer that asks for a damaged block gets it from another node. The scan of the blocks reports the damage (HI3). */
function storedBlock({ store }: Node, height: Height): Uint8Array | null {
  try {
    return store.block(height)?.bytes ?? null
  } catch (error) {
    if (error instanceof AssertionFailure) throw error
    return null
  }
}

/** @throws BatonError CONFIG_INVALID */
function openDetours({ config, identity, notices, refusals }: Node): Outside & { readonly detours: NodeRelays } {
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
