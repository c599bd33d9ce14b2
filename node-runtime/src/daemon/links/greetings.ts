/** What peers state about themselves when a link opens or they end, for clients and operators. The inbox verifies the grants that they show. */

import { type ErrorCode, isErrorCode } from '@baton/shared/base/errors'
import type { Hash, NodeId, SiteId } from '@baton/shared/base/ids'
import { knownCredentials } from '@baton/shared/core/node/mastership/mastership'
import type { NodeState } from '@baton/shared/core/node/state'
import { type Hello, PEER_PROTOCOL } from '@baton/shared/formats/peer-messages'
import type { LinkedPeer } from '@baton/shared/wire/peer-links'
import { VERSION } from '../../platform/program/version.ts'
import type { RefusalLog } from './refusal-log.ts'

export interface GreetingsPorts {
  /** Hash of this node's genesis document. */
  readonly genesis: Hash
  readonly refusals: Pick<RefusalLog, 'refused'>
}

export class Greetings {
  readonly #ports: GreetingsPorts
  readonly #apiAddresses = new Map<NodeId, string>()
  readonly #sites = new Map<NodeId, SiteId>()
  readonly #programs = new Map<NodeId, string>()
  readonly #ended = new Map<NodeId, ErrorCode>()

  constructor(ports: GreetingsPorts) {
    this.#ports = ports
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

  /** The greeting that this node sends on each new link. */
  hello(state: NodeState, apiAddress: string): Hello {
    const { genesis } = this.#ports
    const credentials = knownCredentials(state.peers.masterships)
    return { t: 'hello', genesis, protocol: PEER_PROTOCOL, credentials, apiAddress, program: VERSION }
  }

  onOpen({ node, certificate }: LinkedPeer): void {
    this.#sites.set(node, certificate.site)
  }

  onHello(from: NodeId, { apiAddress, genesis, program }: Hello): void {
    this.#apiAddresses.set(from, apiAddress)
    this.#programs.set(from, program)
    this.#ended.delete(from)
    if (genesis === this.#ports.genesis) return
    const why = `its genesis document has the hash ${genesis}, but that of this node has ${this.#ports.genesis}`
    const sentence = `${from} has another genesis document than this node, so they cannot share a chain: give the node with the wrong genesis.json the right one, and an empty data folder`
    this.#ports.refusals.refused({ event: 'other-genesis', kind: 'hello', source: from, why, sentence })
  }

  /** @param said the reason that a node gave when it closed its link; a newer program may know more codes */
  onFarewell(from: NodeId, said: string): void {
    if (isErrorCode(said)) this.#ended.set(from, said)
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
