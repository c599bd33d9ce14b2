/** MB42: follows the changes of the members while the node runs, from its own chain, its peers and the control plane. */

import { messageOf } from '@baton/shared/base/errors'
import type { Jws } from '@baton/shared/base/ids'
import { storedChangeProofs } from '@baton/shared/core/chain/proofs/change-proof'
import { Departures } from '@baton/shared/core/membership/departures'
import { proofsBehindRefusal } from '@baton/shared/core/membership/exchange'
import { knownCredentials } from '@baton/shared/core/node/mastership/mastership'
import { isGivenUp, isLeading, tipHeight } from '@baton/shared/core/node/state'
import type { MasterTable } from '@baton/shared/formats/statements/types'
import { changeNotice } from '@baton/shared/trust/change-notice'
import { IdentityClient } from '../../setup/identity/identity-client.ts'
import type { Node } from '../node.ts'
import type { NoteObstacle } from '../status/background-work.ts'
import { DirectoryChanges } from './directory-changes.ts'
import { HistoryWatch } from './history-watch.ts'
import { PeerChanges } from './peer-changes.ts'

interface Owner {
  /** Verifies and stores lines, and calls `proven` if they prove a further change. `from` is null for the control plane. */
  readonly take: (lines: readonly Jws[], from: string | null) => Promise<void>
  /** Called when the list has a further change. */
  readonly onChange: () => void
  /** Starts the node again in this process. */
  readonly restart: () => void
}

export class MemberChanges {
  readonly peers: PeerChanges
  /** Null without a control plane. */
  readonly directory: DirectoryChanges | null
  readonly departures: Departures
  readonly #node: Node
  readonly history: HistoryWatch
  readonly #onChange: () => void
  /** Of the proofs of the own chain, and of the exchange with the directory. */
  readonly #obstacles: { chain: string | null; directory: string | null } = { chain: null, directory: null }
  #isReading = false

  constructor(node: Node, { take, onChange, restart }: Owner) {
    this.#node = node
    this.#onChange = onChange
    const { config, notices, state, links, send } = node
    const { now } = node.clock
    const credentials = () => knownCredentials(state().peers.masterships)
    this.peers = new PeerChanges({ notices, links, send, take, credentials })
    node.onPeer('members', (from, message) => this.peers.onMessage(from, message))
    node.onEvent('executed', ({ height }) => this.executed(height))
    this.departures = new Departures({
      cluster: config.cluster,
      trust: notices.trust,
      tip: () => tipHeight(state()),
      now,
    })
    const client = config.authorityUrl === null ? null : new IdentityClient(config.authorityUrl, config.genesis.network)
    const note: NoteObstacle = (why) => this.#note('directory', why)
    this.directory = client && new DirectoryChanges({ notices, client, take: (lines) => take(lines, null), now, note })
    this.history = new HistoryWatch(node, { directory: this.directory, proven: () => this.proven(), restart, take })
  }

  /** Call it before the machine gets its first link. */
  start(): void {
    this.history.look()
  }

  /** The next block may need the new list, so the node takes it at once, and its proof when the block after it is executed. */
  executed(height: number): void {
    const isNew = this.#followChain()
    this.departures.notice(height)
    if (isNew) this.#onChange()
    void this.#readProofs()
  }

  #followChain(): boolean {
    const { notices, state } = this.#node
    return !isGivenUp(state()) && notices.follow(state().chain.members)
  }

  /** This node has stored a further proof. */
  proven(): void {
    this.history.look()
    this.departures.notice()
    this.peers.announce()
    this.#onChange()
    if (isLeading(this.#node.state())) void this.directory?.look()
  }

  /** @param table `more`: the control plane refuses this node as one of a former member */
  directoryHas(table: MasterTable | 'more'): void {
    const { notices, config } = this.#node
    if (table !== 'more') {
      this.history.directoryHas(table)
      this.directory?.has(table.changes ?? 0, table.continued)
      return
    }
    const least = proofsBehindRefusal(notices.trust.members, config.cluster, notices.changes().length)
    if (least !== null) this.directory?.has(least)
  }

  /** Call it every few seconds. */
  look(): void {
    void this.#readProofs()
    void this.directory?.look()
  }

  async #readProofs(): Promise<void> {
    const { notices, state, store } = this.#node
    const known = notices.changes().length
    if (this.#isReading) return
    if (known >= state().chain.members.changes.length || isGivenUp(state())) return this.#note('chain', null)
    this.#isReading = true
    try {
      const lines = [...storedChangeProofs(store, known)].map(changeNotice)
      const { changes, refused } = await notices.take(lines)
      this.#note('chain', refused[0]?.refusal.why ?? null)
      if (changes > 0) this.proven()
    } catch (error) {
      this.#note('chain', messageOf(error))
    } finally {
      this.#isReading = false
    }
  }

  #note(of: 'chain' | 'directory', why: string | null): void {
    this.#obstacles[of] = why
    this.#node.work.note('members', this.#obstacles.chain ?? this.#obstacles.directory)
  }
}
