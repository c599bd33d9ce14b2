/**
 * Who belongs to the network, as this node sees it while it runs: members and nodes that came or went, revocations, and the node's own certificate (ID3, ID8).
 */

import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId, Jws, NodeId, UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { Log } from '@baton/shared/base/log'
import type { Result } from '@baton/shared/base/result'
import type { NodeInput } from '@baton/shared/core/node/io'
import type { NodeState } from '@baton/shared/core/node/state'
import { nameHolder } from '@baton/shared/formats/members/member-list'
import type { Roster } from '@baton/shared/formats/peer-messages'
import type { NodeView } from '@baton/shared/formats/registry-view'
import type { NodeCertificate, Revocation } from '@baton/shared/formats/statements/types'
import { peekCertificate, replacedBy } from '@baton/shared/trust/certificate-chain'
import { whyForeignName, whyFormer } from '@baton/shared/trust/standing'
import type { LinkedPeer, RefusedLink } from '@baton/shared/wire/peer-links'
import type { NodeConfig } from '../../setup/config/types.ts'
import { makeTlsIdentity, type NodeIdentity } from '../../setup/identity/load-identity.ts'
import type { NodeNotices } from '../../setup/identity/node-notices.ts'
import type { TlsLinks } from '../links/peer-links.ts'
import type { PeerWire } from '../links/peer-wire.ts'
import type { RefusalLog } from '../links/refusal-log.ts'
import type { Objection } from '../links/transport/admission.ts'
import { hasNewerPolicy, knownPolicies } from '../policy-in-force.ts'
import type { NoteObstacle } from '../status/background-work.ts'
import type { AddressBook } from './address-book.ts'
import { CertificateWatch } from './certificate-watch.ts'
import { MemberChanges, type MemberChangesPorts } from './member-changes.ts'
import { renewerOf, storeCertificate } from './open-identity.ts'
import { SignedAddresses } from './signed-addresses.ts'

export interface MembershipPorts extends Pick<MemberChangesPorts, 'store' | 'now' | 'noteMembers'> {
  readonly config: NodeConfig
  readonly identity: NodeIdentity
  /** Called with the identity that has the renewed certificate. */
  readonly renewed: (identity: NodeIdentity) => void
  readonly notices: NodeNotices
  readonly state: () => NodeState
  readonly links: () => TlsLinks
  readonly wire: () => Pick<PeerWire, 'send'>
  readonly wallNow: () => UnixMs
  /** Verifies a certificate up to its owner, and remembers the result. */
  readonly verify: (certificate: Jws) => Promise<Result<NodeCertificate>>
  readonly enqueue: (input: NodeInput) => void
  readonly authority: () => {
    /** Sends notices that the authority may not have. They are lost without a session, but each session begins with all of them. */
    readonly tellNotices: (notices: readonly Jws[]) => void
    /** The keys that count may have changed. */
    readonly learnAgain: () => void
    /** MB43: ends the session for good. */
    readonly leave: () => void
  }
  readonly noteRenewal: NoteObstacle
  readonly log: Log
  readonly refusals: Pick<RefusalLog, 'refused'>
}

/**
 * How often revoked nodes are checked: a revoked master loses its links once another node is master, and the authority is told about it until it
 * orders the switch.
 */
const SWEEP_MS = 2_000

export class Membership {
  readonly addresses: SignedAddresses
  readonly book: AddressBook
  readonly changes: MemberChanges
  readonly #ports: MembershipPorts
  readonly #notices: NodeNotices
  readonly #watch: CertificateWatch
  /** Certificates of the nodes of this cluster, from the registry, verified to the owner. */
  readonly #clusterNodes = new Map<NodeId, NodeCertificate>()
  #certificate: Jws
  /** The revoked nodes as last reported to the node's machine (ID8). */
  #revoked: ReadonlySet<NodeId> = new Set()
  /** The node of this cluster that has refused this one as revoked, until one accepts it. */
  #refusedBy: NodeId | null = null
  #sweep: NodeJS.Timeout | undefined

  /** @throws BatonError STORAGE_FAILED, IDENTITY_INVALID */
  static async open(ports: MembershipPorts): Promise<Membership> {
    const { config, identity, wallNow, log } = ports
    let membership: Membership | undefined
    const watch = await CertificateWatch.of(
      {
        genesis: ports.notices.trust,
        keys: identity.keys,
        wallNow,
        renew: renewerOf(config),
        install: (certificate, says) => membership?.install(certificate, says) ?? Promise.resolve(),
        note: ports.noteRenewal,
        log,
      },
      identity.certificateJws,
    )
    membership = new Membership(ports, watch)
    await membership.addresses.sign(identity.certificateJws)
    return membership
  }

  private constructor(ports: MembershipPorts, watch: CertificateWatch) {
    const { identity } = ports
    this.#ports = ports
    this.#watch = watch
    this.#certificate = identity.certificateJws
    const isRefused = (certificate: NodeCertificate) => this.objection(certificate) !== null
    const holderOf = (node: NodeId) => nameHolder(ports.notices.trust.members, node)
    const take: MemberChangesPorts['take'] = (lines, from) => this.takeNotices(lines, from)
    this.changes = new MemberChanges({ ...ports, take, onChange: () => this.#membersChanged() })
    this.addresses = new SignedAddresses({ ...ports, keys: identity.keys, isRefused, holderOf })
    this.book = this.addresses.book
    this.#notices = ports.notices
  }

  /** The newest certificate: it is renewed while the node runs. */
  get certificate(): Jws {
    return this.#certificate
  }

  get expiresAt(): UnixMs {
    return this.#watch.expiresAt
  }

  /** The reason of an alert about the certificate, or null (ID8). */
  alert(): string | null {
    return this.#watch.alert()
  }

  start(): void {
    this.#watch.start()
    this.#learnRevoked()
    this.#sweep = setInterval(() => this.#look(), SWEEP_MS)
    this.#sweep.unref()
    this.#partFromFormer()
  }

  stop(): void {
    this.#watch.stop()
    clearInterval(this.#sweep)
    this.addresses.store()
    this.changes.directory?.stop()
  }

  /**
   * Why the links of a node are refused although its certificate verifies. Never for the current master of a member: revoking it is an order (RG9), and its votes
   * count until that order is carried out (ID8). A join token must not give another key the name of a known node, not even after the token has
   * expired (ID3).
   */
  objection(certificate: NodeCertificate): Objection | null {
    const { cluster, node, key, token } = certificate
    const gone = this.changes.departures.whyNoLinks(cluster)
    if (gone !== null) return { reason: 'former-member', why: gone }
    const foreign = whyForeignName(nameHolder(this.#notices.trust.members, node), certificate)
    if (foreign !== null) return { reason: 'other-node', why: foreign }
    const master = this.#ports.state().peers.masterships.get(cluster)
    if (master?.node === node && master.key === key) return null
    const revocation = this.#notices.revocations.of(certificate)
    if (revocation !== null) return { reason: 'revoked', why: `its owner revoked it: ${revocation.reason}` }
    const known = this.#clusterNodes.get(node)
    if (known !== undefined && replacedBy(known, certificate)) {
      return { reason: 'replaced', why: `the owner has signed a later certificate for ${node}` }
    }
    const knownKey = known?.key ?? (master?.node === node ? master.key : key)
    if (knownKey === key || token === undefined) return null
    return { reason: 'replaced', why: `${node} is known with another key, and a join token cannot replace a node` }
  }

  /** All notices that this node knows. */
  notices(): readonly Jws[] {
    return this.#notices.all()
  }

  /** ID8: why this node itself is revoked, or null. Its cluster closes its links before the notice can arrive over them, but says why. */
  revocation(): string | null {
    const certificate = peekCertificate(this.#certificate)
    const found = certificate.ok ? this.#notices.revocations.of(certificate.value) : null
    if (found !== null) return found.reason
    return this.#refusedBy === null ? null : `${this.#refusedBy} refuses its links for this reason`
  }

  /** MB43: why the member of this node has no part in the network any more, or null. */
  departure(): string | null {
    return whyFormer(this.#notices.trust, this.#ports.config.cluster)
  }

  /** A link was refused because the node at one of its ends is revoked. */
  refusedAsRevoked({ by, node }: Pick<RefusedLink, 'by' | 'node'>): void {
    if (by !== 'them' || node === null) return
    // Another member could claim it of any node.
    if (this.book.peers().get(node)?.cluster === this.#ports.config.cluster) this.#refusedBy = node
  }

  /** The current master of this cluster, if its key is revoked. It must be replaced, but its votes count until then (ID8). Else null. */
  revokedMaster(): { readonly node: NodeId; readonly revocation: Revocation } | null {
    const master = this.#ports.state().peers.masterships.get(this.#ports.config.cluster)
    const certificate = master === undefined ? undefined : peekCertificate(master.credential.certificate)
    const revocation = certificate?.ok === true ? this.#notices.revocations.of(certificate.value) : null
    return master === undefined || revocation === null ? null : { node: master.node, revocation }
  }

  /**
   * Takes notices from the authority (`from` is null) or from a peer, whose notices the authority may not know yet. A notice that does not verify is
   * an event (RG11).
   */
  async takeNotices(notices: readonly Jws[], from: string | null): Promise<void> {
    const { fresh, changes, refused } = await this.#notices.take(notices, from === null ? null : this.#ports.wallNow())
    const source = from ?? 'the control plane'
    for (const { refusal } of refused) {
      this.#ports.refusals.refused({ event: 'notice-refused', kind: 'forged', source, ...refusal })
    }
    if (changes > 0) this.changes.proven()
    if (fresh.length > 0) this.#spread(fresh, from !== null)
  }

  /** A notice from a client of the API. False if it was known. @throws BatonError STATEMENT_INVALID, BAD_REQUEST, BUSY */
  async takeNotice(statement: Jws): Promise<boolean> {
    if (this.#sweep === undefined) throw new BatonError('BUSY', 'this node is still starting')
    const { fresh, refused } = await this.#notices.take([statement], this.#ports.wallNow())
    const [first] = refused
    if (first !== undefined) throw new BatonError(first.refusal.code, first.refusal.why)
    if (fresh.length > 0) this.#spread(fresh, true)
    if (this.#notices.all().includes(statement)) return fresh.length > 0
    throw new BatonError(
      'BAD_REQUEST',
      `its cluster has no place left among the ${LIMITS.notices} notices of the network`,
    )
  }

  #membersChanged(): void {
    this.#keysChanged()
    this.#dialBook()
  }

  #keysChanged(): void {
    this.#learnPolicies()
    this.#learnRevoked()
    this.#closeRefused()
    this.#ports.authority().learnAgain()
    void this.#watch.look()
  }

  #spread(fresh: readonly Jws[], tellsAuthority: boolean): void {
    this.#keysChanged()
    if (tellsAuthority) this.#ports.authority().tellNotices(fresh)
    for (const { node } of this.#ports.links().open()) this.#send(node, { t: 'roster', nodes: [], notices: fresh })
  }

  linkOpened(peer: LinkedPeer): void {
    if (peer.cluster === this.#ports.config.cluster) this.#refusedBy = null
    if (this.book.prove(peer.node, peer.cluster)) this.#dialBook()
    this.#learnRevoked()
    const nodes = peer.cluster === this.#ports.config.cluster ? [] : this.book.own()
    const notices = this.#notices.all()
    if (nodes.length > 0 || notices.length > 0) this.#send(peer.node, { t: 'roster', nodes, notices })
    this.changes.peers.linkOpened(peer)
    this.addresses.linkOpened(peer)
  }

  async onRoster(from: NodeId, { nodes, notices }: Roster): Promise<void> {
    const sender = this.#ports
      .links()
      .open()
      .find(({ node }) => node === from)
    if (sender !== undefined) this.#learn(sender.cluster, nodes)
    await this.takeNotices(notices, from)
  }

  /** Takes the nodes of this cluster from the registry, which has those that joined after the configuration was written. */
  async onClusterNodes(nodes: readonly NodeView[]): Promise<void> {
    const { cluster } = this.#ports.config
    let proven = false
    for (const { node, certificate } of nodes) {
      const verified = await this.#ports.verify(certificate)
      if (!verified.ok || verified.value.node !== node || verified.value.cluster !== cluster) continue
      this.#clusterNodes.set(node, verified.value)
      proven = this.book.prove(node, cluster) || proven
    }
    this.#learnRevoked()
    const learned = this.book.learnClusterNodes(nodes)
    if (learned || proven) this.#dialBook()
    if (!learned) return
    const roster: Roster = { t: 'roster', nodes: this.book.own(), notices: [] }
    for (const peer of this.#ports.links().open()) if (peer.cluster !== cluster) this.#send(peer.node, roster)
  }

  async install(certificateJws: Jws, certificate: NodeCertificate): Promise<void> {
    const { config, identity, links, renewed } = this.#ports
    storeCertificate(config, certificateJws)
    this.#certificate = certificateJws
    const tls = await makeTlsIdentity(identity.keys, certificateJws, config)
    links().show(tls)
    await this.addresses.sign(certificateJws)
    renewed({ keys: identity.keys, certificate, certificateJws, tls })
  }

  #learn(cluster: ClusterId, nodes: Roster['nodes']): void {
    if (this.book.learn(cluster, nodes)) this.#dialBook()
  }

  #dialBook(): void {
    this.#ports.links().setPeers(this.book.peers())
  }

  /**
   * ID8: tells the machine when the revoked nodes have changed. A revocation is for a key: a node whose owner has certified another key is not
   * revoked.
   */
  #learnRevoked(): void {
    const revoked = [...this.#newestCertificates()].flatMap(([node, certificate]) =>
      this.#notices.revocations.of(certificate) === null ? [] : [node],
    )
    if (revoked.length === this.#revoked.size && revoked.every((node) => this.#revoked.has(node))) return
    this.#revoked = new Set(revoked)
    this.#ports.enqueue({ kind: 'revoked', nodes: revoked })
  }

  /** The newest certificate of each node of this cluster, from the registry, the links and the last grant. */
  #newestCertificates(): ReadonlyMap<NodeId, NodeCertificate> {
    const { config, links, state } = this.#ports
    const newest = new Map(this.#clusterNodes)
    const learn = (certificate: NodeCertificate) => {
      const known = newest.get(certificate.node)
      const own = certificate.cluster === config.cluster
      if (own && (known === undefined || known.issuedAt < certificate.issuedAt))
        newest.set(certificate.node, certificate)
    }
    for (const { certificate } of links().open()) learn(certificate)
    for (const jws of [this.#certificate, state().peers.masterships.get(config.cluster)?.credential.certificate]) {
      const read = jws === undefined ? null : peekCertificate(jws)
      if (read?.ok) learn(read.value)
    }
    return newest
  }

  /** PO1. */
  #learnPolicies(): void {
    const { config, state, enqueue } = this.#ports
    const { trust } = this.#notices
    if (hasNewerPolicy(trust, state().config)) enqueue({ kind: 'policies', ...knownPolicies(config, trust) })
  }

  #look(): void {
    this.#learnPolicies()
    this.changes.look()
    this.#partFromFormer()
    if (this.book.tryNextClaims()) this.#dialBook()
    this.addresses.look()
    this.#learnRevoked()
    this.#closeRefused()
    const master = this.revokedMaster()
    if (master === null) return
    const orders = this.#ports.state().election.view?.orders ?? []
    if (orders.every(({ node }) => node !== master.node)) this.#ports.authority().tellNotices(this.#notices.all())
  }

  /** MB43. */
  #partFromFormer(): void {
    const { departures } = this.changes
    const gone = this.#notices.trust.clusters.filter(({ cluster }) => departures.whyNoLinks(cluster) !== null)
    if (gone.filter(({ cluster }) => this.book.forget(cluster)).length > 0) this.#dialBook()
    if (departures.whyGone(this.#ports.config.cluster) !== null) this.#ports.authority().leave()
  }

  #closeRefused(): void {
    const links = this.#ports.links()
    for (const { node, certificate } of links.open()) if (this.objection(certificate) !== null) links.terminate(node)
  }

  #send(to: NodeId, roster: Roster): void {
    this.#ports.wire().send(to, roster)
  }
}
