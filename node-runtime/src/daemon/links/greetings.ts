/** What peers state about themselves when a link opens or they end, for clients and operators. The inbox verifies the grants that they show. */

import { type ErrorCode, isErrorCode } from '@baton/shared/base/errors'
import type { Hash, NodeId, SiteId } from '@baton/shared/base/ids'
import { knownCredentials } from '@baton/shared/core/node/mastership/mastership'
import { type Hello, PEER_PROTOCOL } from '@baton/shared/formats/peer-messages'
import { VERSION } from '../../platform/program/version.ts'
import type { Node } from '../node.ts'

export class Greetings {
  readonly #node: Node
  /** Hash of this node's genesis document. */
  readonly #genesis: Hash
  readonly #apiAddresses = new Map<NodeId, string>()
  readonly #sites = new Map<NodeId, SiteId>()
  readonly #programs = new Map<NodeId, string>()
  readonly #ended = new Map<NodeId, ErrorCode>()

  constructor(node: Node) {
    this.#node = node
    this.#genesis = node.genesisState.members.genesis
    node.on('linkOpened', (peer) => this.#sites.set(peer.node, peer.certificate.site))
    node.on('heard', (from, message) => message.t === 'hello' && this.#onHello(from, message))
    // A newer program may give a reason that this one does not know.
    node.on('linkClosed', (from, said) => isErrorCode(said) && this.#ended.set(from, said))
  }

  /** The API address of each node, from its last greeting. */
  get apiAddresses(): ReadonlyMap<NodeId, string> {
    return this.#apiAddresses
  }

  /** The site of each node, from the certificate of its last link. */
  get sites(): ReadonlyMap<NodeId, SiteId> {
    return this.#sites
  }

  /** The error with which a node has ended by itself, until it greets again. */
  get ended(): ReadonlyMap<NodeId, ErrorCode> {
    return this.#ended
  }

  /** Null for a node of another cluster that has had no link with this process. */
  siteOf(node: NodeId): SiteId | null {
    const { config, state } = this.#node
    if (node === config.node) return config.site
    return this.#sites.get(node) ?? state().election.view?.members.find((one) => one.node === node)?.site ?? null
  }

  /** The greeting that this node sends on each new link. */
  hello(): Hello {
    const { state, config } = this.#node
    const credentials = knownCredentials(state().peers.masterships)
    const apiAddress = config.advertise.api
    return { t: 'hello', genesis: this.#genesis, protocol: PEER_PROTOCOL, credentials, apiAddress, program: VERSION }
  }

  #onHello(from: NodeId, { apiAddress, genesis, program }: Hello): void {
    this.#apiAddresses.set(from, apiAddress)
    this.#programs.set(from, program)
    this.#ended.delete(from)
    if (genesis === this.#genesis) return
    const why = `its genesis document has the hash ${genesis}, but that of this node has ${this.#genesis}`
    const sentence = `${from} has another genesis document than this node, so they cannot share a chain: give the node with the wrong genesis.json the right one, and an empty data folder`
    this.#node.refusals.refused({ event: 'other-genesis', kind: 'hello', source: from, why, sentence })
  }

  /** How many of these nodes run which version of the program, for rolling upgrades. `unknown` is a version that does not send its number. */
  programsOf(nodes: readonly NodeId[]): Readonly<Record<string, number>> {
    const counts = new Map<string, number>()
    for (const node of nodes) {
      const program = this.#programs.get(node) || 'unknown'
      counts.set(program, (counts.get(program) ?? 0) + 1)
    }
    return Object.fromEntries(counts)
  }
}
