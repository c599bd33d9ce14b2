/**
 * Who belongs to the network, as this node sees it while it runs: members and nodes that came or went, revocations, and the node's own certificate (ID3, ID8).
 */

import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId, Jws, NodeId, UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { type LinkObjection, linkObjection } from '@baton/shared/core/membership/links'
import { whyFormer } from '@baton/shared/core/membership/standing'
import { nameHolder } from '@baton/shared/formats/members/member-list'
import type { Roster } from '@baton/shared/formats/peer-messages'
import type { NodeView } from '@baton/shared/formats/registry-view'
import type { NodeCertificate, Revocation } from '@baton/shared/formats/statements/types'
import { peekCertificate } from '@baton/shared/trust/certificate-chain'
import type { LinkedPeer, RefusedLink } from '@baton/shared/wire/peer-links'
import { makeTlsIdentity } from '../../setup/identity/load-identity.ts'
import { namesWarning } from '../../setup/identity/names-left.ts'
import type { NodeNotices } from '../../setup/identity/node-notices.ts'
import type { Node } from '../node.ts'
import { hasNewerPolicy, knownPolicies } from '../policy-in-force.ts'
import type { AddressBook } from './address-book.ts'
import { CertificateWatch } from './certificate-watch.ts'
import { MemberChanges } from './member-changes.ts'
import { renewerOf, storeCertificate } from './open-identity.ts'
import { SignedAddresses } from './signed-addresses.ts'

/** The session with the control plane. */
interface Authority {
  /** Sends notices that the authority may not have. They are lost without a session, but each session begins with all of them. */
  readonly tellNotices: (notices: readonly Jws[]) => void
  /** The keys that count may have changed. */
  readonly learnAgain: () => void
  /** MB43: ends the session for good. */
  readonly leave: () => void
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
  readonly #node: Node
  readonly #authority: () => Authority
  readonly #notices: NodeNotices
  readonly #watch: CertificateWatch
  /** Certificates of the nodes of this cluster, from the registry, verified to the owner. */
  readonly #clusterNodes = new Map<NodeId, NodeCertificate>()
  #certificate: Jws
  /** The revoked nodes as last reported to the node's machine (ID8). */
  #revoked: ReadonlySet<NodeId> = new Set()
  /** The node of this cluster that has refused this one as revoked, until one accepts it. */
  #refusedBy: NodeId | null = null
  #hasStarted = false
  #namesUsed = 0

  /** @throws BatonError STORAGE_FAILED, IDENTITY_INVALID */
  static async open(node: Node, authority: () => Authority, restart: () => void): Promise<Membership> {
    const { config, identity, notices, clock, work, log } = node
    let membership: Membership | undefined
    const watch = await CertificateWatch.of(
      {
        genesis: notices.trust,
        keys: identity.keys,
        wallNow: clock.wallNow,
        renew: renewerOf(config),
        install: (certificate, says) => membership?.install(certificate, says) ?? Promise.resolve(),
        note: (why) => work.note('renewal', why),
        log,
      },
      identity.certificateJws,
    )
    membership = new Membership(node, authority, watch, restart)
    await membership.addresses.sign(identity.certificateJws)
    return membership
  }

  private constructor(node: Node, authority: () => Authority, watch: CertificateWatch, restart: () => void) {
    this.#node = node
    this.#authority = authority
    this.#watch = watch
    this.#notices = node.notices
    this.#certificate = node.identity.certificateJws
    this.changes = new MemberChanges(node, {
      take: (lines, from) => this.takeNotices(lines, from),
      onChange: () => this.#membersChanged(),
      restart,
    })
    this.addresses = new SignedAddresses(node, {
      isRefused: (certificate) => this.objection(certificate) !== null,
      holderOf: (name) => nameHolder(node.notices.trust.members, name),
    })
    this.book = this.addresses.book
    watch.register(node)
    node.job({ everyMs: SWEEP_MS }, () => this.#look())
    node.onPeer('roster', (from, message) => this.onRoster(from, message))
    node.on('linkRefused', (link) => link.reason === 'revoked' && this.refusedAsRevoked(link))
    node.on('linkRefused', ({ reason, by, direction, node: peer }) => {
      const isDismissal = reason === 'former-member' && by === 'them' && direction === 'outbound' && peer !== null
      const cluster = isDismissal ? this.book.peers().get(peer)?.cluster : undefined
      if (cluster !== undefined) this.changes.departures.dismissedBy(cluster)
    })
    node.alert('revoked-master', () => {
      const master = this.revokedMaster()
      const until = 'its votes count until another node has taken over'
      return (
        master &&
        `the key of ${master.node}, master of this cluster, is revoked (${master.revocation.reason}): ${until}`
      )
    })
  }

  /** The newest certificate: it is renewed while the node runs. */
  get certificate(): Jws {
    return this.#certificate
  }

  get expiresAt(): UnixMs {
    return this.#watch.expiresAt
  }

  start(): void {
    this.#hasStarted = true
    this.#learnRevoked()
    this.#partFromFormer()
  }

  stop(): void {
    this.addresses.store()
    this.changes.directory?.stop()
  }

  /** Why the links of a node are refused although its certificate verifies, or null. */
  objection(certificate: NodeCertificate): LinkObjection | null {
    const known = {
      members: this.#notices.trust.members,
      revocations: this.#notices.revocations,
      departures: this.changes.departures,
      masters: this.#node.state().peers.masterships,
      clusterNodes: this.#clusterNodes,
    }
    return linkObjection(known, certificate)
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
    return whyFormer(this.#notices.trust, this.#node.config.cluster)
  }

  /** A link was refused because the node at one of its ends is revoked. */
  refusedAsRevoked({ by, node }: Pick<RefusedLink, 'by' | 'node'>): void {
    if (by !== 'them' || node === null) return
    // Another member could claim it of any node.
    if (this.book.peers().get(node)?.cluster === this.#node.config.cluster) this.#refusedBy = node
  }

  /** The current master of this cluster, if its key is revoked. It must be replaced, but its votes count until then (ID8). Else null. */
  revokedMaster(): { readonly node: NodeId; readonly revocation: Revocation } | null {
    const master = this.#node.state().peers.masterships.get(this.#node.config.cluster)
    const certificate = master === undefined ? undefined : peekCertificate(master.credential.certificate)
    const revocation = certificate?.ok === true ? this.#notices.revocations.of(certificate.value) : null
    return master === undefined || revocation === null ? null : { node: master.node, revocation }
  }

  /**
   * Takes notices from the authority (`from` is null) or from a peer, whose notices the authority may not know yet. A notice that does not verify is
   * an event (RG11).
   */
  async takeNotices(notices: readonly Jws[], from: string | null): Promise<void> {
    const { fresh, changes, refused } = await this.#notices.take(
      this.changes.history.withoutForeign(notices, from),
      from === null ? null : this.#node.clock.wallNow(),
    )
    const source = from ?? 'the control plane'
    for (const { refusal } of refused) {
      this.#node.refusals.refused({ event: 'notice-refused', kind: 'forged', source, ...refusal })
    }
    if (changes > 0) this.changes.proven()
    if (fresh.length > 0) this.#spread(fresh, from !== null)
  }

  /** A notice from a client of the API. False if it was known. @throws BatonError STATEMENT_INVALID, STALE_VERSION, BAD_REQUEST, BUSY */
  async takeNotice(statement: Jws): Promise<boolean> {
    if (!this.#hasStarted) throw new BatonError('BUSY', 'this node is still starting')
    const { fresh, refused, isFull } = await this.#notices.take([statement], this.#node.clock.wallNow(), true)
    const [first] = refused
    if (first !== undefined) throw new BatonError(first.refusal.code, first.refusal.why)
    if (fresh.length > 0) this.#spread(fresh, true)
    if (!isFull) return fresh.length > 0
    throw new BatonError(
      'BAD_REQUEST',
      `its cluster has no place left among the ${LIMITS.notices} notices of the network: see \`baton policy change --free-places\``,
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
    this.#authority().learnAgain()
    void this.#watch.look()
  }

  #spread(fresh: readonly Jws[], tellsAuthority: boolean): void {
    this.#keysChanged()
    if (tellsAuthority) this.#authority().tellNotices(fresh)
    for (const { node } of this.#node.links().open()) this.#send(node, { t: 'roster', nodes: [], notices: fresh })
  }

  linkOpened(peer: LinkedPeer): void {
    if (peer.cluster === this.#node.config.cluster) this.#refusedBy = null
    if (this.book.prove(peer.node, peer.cluster)) this.#dialBook()
    this.#learnRevoked()
    const nodes = peer.cluster === this.#node.config.cluster ? [] : this.book.own()
    const notices = this.#notices.all()
    if (nodes.length > 0 || notices.length > 0) this.#send(peer.node, { t: 'roster', nodes, notices })
    this.changes.peers.linkOpened(peer)
    this.addresses.linkOpened(peer)
  }

  async onRoster(from: NodeId, { nodes, notices }: Roster): Promise<void> {
    const sender = this.#node
      .links()
      .open()
      .find(({ node }) => node === from)
    if (sender !== undefined) this.#learn(sender.cluster, nodes)
    await this.takeNotices(notices, from)
  }

  /** Takes the nodes of this cluster from the registry, which has those that joined after the configuration was written. */
  async onClusterNodes(nodes: readonly NodeView[]): Promise<void> {
    const { cluster } = this.#node.config
    const warning = nodes.length > this.#namesUsed ? namesWarning(cluster, nodes.length) : null
    if (warning !== null) this.#node.log.warn({ event: 'few-names-left' }, warning)
    this.#namesUsed = nodes.length
    let proven = false
    for (const { node, certificate } of nodes) {
      const verified = await this.#node.credentials.certificate(certificate)
      if (!verified.ok || verified.value.node !== node || verified.value.cluster !== cluster) continue
      this.#clusterNodes.set(node, verified.value)
      proven = this.book.prove(node, cluster) || proven
    }
    this.#learnRevoked()
    const learned = this.book.learnClusterNodes(nodes)
    if (learned || proven) this.#dialBook()
    if (!learned) return
    const roster: Roster = { t: 'roster', nodes: this.book.own(), notices: [] }
    for (const peer of this.#node.links().open()) if (peer.cluster !== cluster) this.#send(peer.node, roster)
  }

  async install(certificateJws: Jws, certificate: NodeCertificate): Promise<void> {
    const { config, identity, links, carried } = this.#node
    storeCertificate(config, certificateJws)
    this.#certificate = certificateJws
    const tls = await makeTlsIdentity(identity.keys, certificateJws, config)
    links().show(tls)
    await this.addresses.sign(certificateJws)
    carried.identity = { keys: identity.keys, certificate, certificateJws, tls }
  }

  #learn(cluster: ClusterId, nodes: Roster['nodes']): void {
    if (this.book.learn(cluster, nodes)) this.#dialBook()
  }

  #dialBook(): void {
    this.#node.links().setPeers(this.book.peers())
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
    this.#node.enqueue({ kind: 'revoked', nodes: revoked })
  }

  /** The newest certificate of each node of this cluster, from the registry, the links and the last grant. */
  #newestCertificates(): ReadonlyMap<NodeId, NodeCertificate> {
    const { config, links, state } = this.#node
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

  /** PO1: gives the machine the policies that it does not have yet. */
  #learnPolicies(): void {
    const { config, state, enqueue } = this.#node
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
    const orders = this.#node.state().election.view?.orders ?? []
    if (orders.every(({ node }) => node !== master.node)) this.#authority().tellNotices(this.#notices.all())
  }

  /** MB43: stops dialing former members, and ends the session if this member is one. */
  #partFromFormer(): void {
    const { departures } = this.changes
    const gone = this.#notices.trust.clusters.filter(({ cluster }) => departures.whyNoLinks(cluster) !== null)
    if (gone.filter(({ cluster }) => this.book.forget(cluster)).length > 0) this.#dialBook()
    if (departures.whyGone(this.#node.config.cluster) !== null) this.#authority().leave()
  }

  #closeRefused(): void {
    const links = this.#node.links()
    for (const { node, certificate } of links.open()) {
      // RC5: the admission of its cluster may be given up.
      const isAdmitted = this.#notices.trust.clusters.some(({ cluster }) => cluster === certificate.cluster)
      if (!isAdmitted || this.objection(certificate) !== null) links.terminate(node)
    }
  }

  #send(to: NodeId, roster: Roster): void {
    this.#node.send(to, roster)
  }
}
