/** MB40: signs where this node listens, takes what other nodes have signed, and passes every statement to the peers that lack it. */

import type { Jws, NodeId, UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { type Result, success } from '@baton/shared/base/result'
import { replacedBy } from '@baton/shared/core/membership/links'
import type { NodeAddress, NodeCertificate } from '@baton/shared/formats/statements/types'
import { certificateExpired, peekCertificate } from '@baton/shared/trust/certificate-chain'
import { peekStatement, signStatement, verifyStatement } from '@baton/shared/trust/statements'
import type { LinkedPeer, PeerAddress } from '@baton/shared/wire/peer-links'
import type { Node } from '../node.ts'
import { AddressBook, type AddressBookPorts } from './address-book.ts'
import { readAddresses, writeAddresses } from './address-file.ts'
import { peerAddressOf, reachOf } from './reach.ts'

interface Owner {
  /** Whether this certificate opens no link although it verifies. */
  readonly isRefused: (certificate: NodeCertificate) => boolean
  readonly holderOf: NonNullable<AddressBookPorts['holderOf']>
}

interface Signed {
  readonly statement: Jws
  readonly said: NodeAddress
  readonly by: NodeCertificate
}

export class SignedAddresses {
  readonly book: AddressBook
  readonly #node: Node
  readonly #isRefused: Owner['isRefused']
  /** The newest statement of each node, this one included. */
  readonly #newest = new Map<string, Signed>()
  /** The statements that have crossed each open link, in either direction. */
  readonly #crossed = new WeakMap<LinkedPeer, WeakSet<Signed>>()
  #own: Signed | undefined
  #hasNews = false

  constructor(node: Node, { isRefused, holderOf }: Owner) {
    this.#node = node
    this.#isRefused = isRefused
    node.onPeer('addresses', (from, message) => this.take(from, message.statements))
    const { node: self, cluster, peers: configured, advertise, dataFolder } = node.config
    const { statements, routes, warning } = readAddresses(dataFolder)
    if (warning !== null) node.log.warn({ event: 'addresses-not-read' }, `${warning} until a peer sends the others`)
    this.book = new AddressBook({ self, cluster, configured, advertised: advertise.peer, holderOf }, routes)
    for (const read of statements.map(peek)) if (read.ok) this.#keep(read.value)
  }

  /** The statement of this node. `sign` must have been called. */
  get own(): Jws {
    return this.#own!.statement
  }

  /** Signs a new statement, unless the newest one in the name of this node says the same. */
  async sign(certificate: Jws): Promise<void> {
    const { config, identity, clock } = this.#node
    const { keys } = identity
    const known = this.#newest.get(nameOf(config))
    const signAt = (issuedAt: number) =>
      signStatement('address', { ...reachOf(config), certificate, issuedAt: issuedAt as UnixMs }, keys.privateKey)
    const last = known?.by.key === keys.publicKey ? known.said.issuedAt : 0
    const same = await signAt(last)
    const next = Math.min(Math.max(clock.wallNow(), last + 1), Number.MAX_SAFE_INTEGER)
    const read = peek(same === known?.statement ? same : await signAt(next))
    if (!read.ok) throw new Error(`the address statement of this node cannot be read: ${read.why}`)
    this.#own = read.value
    this.#newest.set(nameOf(config), read.value)
    this.#hasNews ||= read.value.statement !== known?.statement
  }

  linkOpened(peer: LinkedPeer): void {
    this.#send(peer, [this.#own!])
  }

  /** Takes statements from a link, or from a node that has none. */
  async take(from: NodeId, statements: readonly string[]): Promise<void> {
    const { links, refusals } = this.#node
    const link = links()
      .open()
      .find(({ node }) => node === from)
    for (const statement of statements) {
      const taken = await this.#takeOne(statement)
      if (!taken.ok) refusals.refused({ event: 'address-refused', kind: 'forged', source: from, ...taken })
      else if (taken.value !== null && link !== undefined) this.#cameOver(link, taken.value)
    }
    links().setPeers(this.book.peers())
  }

  /** Call it every few seconds. */
  look(): void {
    const { links } = this.#node
    for (const [name, signed] of this.#newest) {
      if (signed === this.#own || this.#counts(signed)) continue
      this.#newest.delete(name)
      this.#hasNews = true
    }
    // A copy of this node has signed another address, or this node did when its clock was ahead.
    if (this.#newest.get(nameOf(this.#node.config)) !== this.#own) void this.sign(this.#own!.said.certificate)
    const open = links().open()
    if (this.book.tryNextRoutes((node) => open.some((peer) => peer.node === node && peer.relay === undefined)))
      links().setPeers(this.book.peers())
    for (const peer of open) this.#send(peer, [...this.#newest.values()])
    this.store()
  }

  /** Writes what is new. */
  store(): void {
    if (!this.#hasNews) return
    this.#hasNews = false
    const statements = [...this.#newest.values()].map(({ statement }) => statement)
    try {
      writeAddresses(this.#node.config.dataFolder, { statements, routes: this.book.routes() })
    } catch (error) {
      this.#node.log.warn({ event: 'addresses-not-stored' }, (error as Error).message)
    }
  }

  /** The statement as it is kept; null when it is outdated or does not count. */
  async #takeOne(statement: string): Promise<Result<Signed | null>> {
    const read = peek(statement)
    if (!read.ok) return read
    const known = this.#newest.get(nameOf(read.value.by))
    if (known?.statement === statement) return success(known)
    if (!this.#isNewer(read.value)) return success(null)
    const verified = await this.#verify(read.value)
    if (!verified.ok) return verified
    const signed = verified.value
    // Another link may have brought a statement of this node meanwhile.
    if (this.#newest.get(nameOf(signed.by)) !== known) return this.#takeOne(statement)
    if (!this.#counts(signed) || !this.#keep(signed)) return success(null)
    this.#hasNews = true
    const { node } = signed.by
    const { address } = signed.said
    if (known !== undefined && known !== this.#own && known.said.address !== address) {
      this.#node.log.info({ event: 'node-moved', peer: node, address }, `${node} has moved to ${address}`)
    }
    return verified
  }

  async #verify({ statement, said }: Signed): Promise<Result<Signed>> {
    const certificate = await this.#node.credentials.certificate(said.certificate)
    if (!certificate.ok) return certificate
    const verified = await verifyStatement('address', statement, [certificate.value.key])
    return verified.ok ? success({ statement, said, by: certificate.value }) : verified
  }

  /** ID2: the key that the owner has certified last comes before any date. */
  #isNewer({ said, by }: Signed): boolean {
    const known = this.#newest.get(nameOf(by))
    if (known === undefined || replacedBy(by, known.by)) return true
    return !replacedBy(known.by, by) && said.issuedAt > known.said.issuedAt
  }

  #counts({ by }: Signed): boolean {
    return !certificateExpired(by, this.#node.clock.wallNow()) && !this.#isRefused(by)
  }

  #keep(signed: Signed): boolean {
    const { by, said } = signed
    const isKept = nameOf(by) === nameOf(this.#node.config) || this.book.learnSigned(by.cluster, by.node, said)
    if (isKept) this.#newest.set(nameOf(by), signed)
    return isKept
  }

  #cameOver(link: LinkedPeer, signed: Signed): void {
    this.#crossedOn(link).add(signed)
    if (nameOf(signed.by) !== nameOf(link) || link.dialed === undefined || link.relay !== undefined) return
    this.#hasNews = this.book.reached(link.node, link.dialed) || this.#hasNews
  }

  #send(peer: LinkedPeer, statements: readonly Signed[]): void {
    const crossed = this.#crossedOn(peer)
    const lacking = statements.filter((signed) => !crossed.has(signed)).slice(0, LIMITS.addressesPerFrame)
    if (lacking.length === 0) return
    for (const signed of lacking) crossed.add(signed)
    this.#node.send(peer.node, { t: 'addresses', statements: lacking.map(({ statement }) => statement) })
  }

  #crossedOn(link: LinkedPeer): WeakSet<Signed> {
    const crossed = this.#crossed.get(link) ?? new WeakSet()
    this.#crossed.set(link, crossed)
    return crossed
  }
}

/** Whom a node can ask before it has links: the configured peers, and those that have joined or moved since. One node may come with two addresses. */
export function knownPeers({ peers, dataFolder }: Node['config']): readonly (readonly [NodeId, PeerAddress])[] {
  const signed = readAddresses(dataFolder)
    .statements.map(peek)
    .flatMap((read) => {
      if (!read.ok) return []
      const { by, said } = read.value
      return { ...peerAddressOf(said), node: by.node, cluster: by.cluster }
    })
  const added = signed.filter((one) => !peers.some(({ node, address }) => node === one.node && address === one.address))
  return [...peers, ...added].map(({ node, ...peer }) => [node, peer])
}

/** Verifies nothing. */
function peek(statement: string): Result<Signed> {
  const read = peekStatement('address', statement)
  if (!read.ok) return read
  const by = peekCertificate(read.payload.certificate)
  return by.ok ? success({ statement: statement as Jws, said: read.payload, by: by.value }) : by
}

/** An owner can certify any name, also that of another cluster's node. */
function nameOf({ cluster, node }: Pick<NodeCertificate, 'cluster' | 'node'>): string {
  return `${cluster}/${node}`
}
