/** RL2: the relays that a node uses: its own, and those that its peers name. A link goes only through a relay that one of its two ends names. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { PeerAddress } from '@baton/shared/wire/peer-links'
import type { RelayState } from '../../../../api/node-service.ts'
import type { TlsIdentity } from '../../../../platform/sockets/tls-options.ts'
import { type DetourHandler, type Detours, type ProxyOf, type Way, wayTo } from '../../transport/way.ts'
import { type Name, nameOf } from '../protocol.ts'
import { RelaySession } from './relay-session.ts'

export interface NodeRelaysOptions {
  /** `host:port` of each, the preferred one first. */
  readonly own: readonly string[]
  readonly tls: TlsIdentity
  readonly proxyOf: ProxyOf
  /** RL3: what relays must know beyond genesis. */
  readonly statements: () => readonly string[]
  readonly silentMs: () => number
  /** Called when a session has ended, or could not be opened. */
  readonly onLost: (relay: string, why: string) => void
}

const ENDED_LOOK_MS = 5

export class NodeRelays implements Detours {
  readonly #options: NodeRelaysOptions
  readonly #sessions = new Map<string, RelaySession>()
  #peers: ReadonlyMap<NodeId, PeerAddress> = new Map()
  #tls: TlsIdentity
  #handler: DetourHandler | null = null
  #telling: NodeJS.Immediate | undefined

  constructor(options: NodeRelaysOptions) {
    this.#options = options
    this.#tls = options.tls
  }

  states(): readonly RelayState[] {
    return [...this.#sessions].map(([address, { problem }]) => ({
      address,
      own: this.#options.own.includes(address),
      problem,
    }))
  }

  start(handler: DetourHandler): void {
    this.#handler = handler
    for (const session of this.#sessions.values()) session.start()
  }

  stop(): void {
    this.#handler = null
    clearImmediate(this.#telling)
    for (const session of this.#sessions.values()) session.stop()
  }

  show(tls: TlsIdentity): void {
    this.#tls = tls
  }

  setPeers(peers: ReadonlyMap<NodeId, PeerAddress>): void {
    this.#peers = peers
    const wanted = new Set([...this.#options.own, ...namedBy([...peers.values()])])
    for (const [address, session] of this.#sessions) {
      if (wanted.has(address)) continue
      session.leave()
      this.#sessions.delete(address)
    }
    for (const address of wanted) if (!this.#sessions.has(address)) this.#add(address)
  }

  waysTo(node: NodeId): readonly Way[] {
    const { name, sessions } = this.#between(node)
    return sessions
      .filter((one) => this.#handler === null || one.stateOf(name) === 'here')
      .map((one) => one.wayTo(name))
  }

  async hasEnded(node: NodeId, relay: string, timeoutMs: number): Promise<boolean> {
    const { name } = this.#between(node)
    for (const deadline = performance.now() + timeoutMs; performance.now() < deadline; await sleep(ENDED_LOOK_MS)) {
      if (this.#sessions.get(relay)?.stateOf(name) === 'reset' && this.waysTo(node).length === 0) return true
    }
    return false
  }

  #between(node: NodeId): { readonly name: Name; readonly sessions: readonly RelaySession[] } {
    const peer = this.#peers.get(node)
    if (peer === undefined) return { name: `/${node}`, sessions: [] }
    const relays = new Set([...this.#options.own, ...(peer.relays ?? [])])
    return {
      name: nameOf({ ...peer, node }),
      sessions: [...relays].flatMap((relay) => this.#sessions.get(relay) ?? []),
    }
  }

  #add(address: string): void {
    const { proxyOf, statements, silentMs, onLost } = this.#options
    const session = new RelaySession({
      way: wayTo(address, proxyOf(address)),
      tls: () => this.#tls,
      statements,
      silentMs,
      onCall: (connection) => this.#handler?.onCall(connection, address),
      onNews: () => this.#tellSoon(),
      onLost: (why) => onLost(address, why),
    })
    this.#sessions.set(address, session)
    if (this.#handler !== null) session.start()
  }

  /** Once in an iteration, however much news a relay sends. */
  #tellSoon(): void {
    this.#telling ??= setImmediate(() => {
      this.#telling = undefined
      this.#handler?.onChange()
    })
  }
}

/** LM3: all nodes of a member together add no more relays than one node may name. */
function namedBy(peers: readonly PeerAddress[]): readonly string[] {
  return [...Map.groupBy(peers, ({ cluster }) => cluster).values()].flatMap((nodes) =>
    [...new Set(nodes.flatMap(({ relays }) => relays ?? []))].slice(0, LIMITS.relays),
  )
}
