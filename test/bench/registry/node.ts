/**
 * A node as the control plane sees it: the link, the poll and the report rates of the real node, and its signed
 * statements. It has no chain: heights and logs grow with the clock.
 */

import { randomBytes } from 'node:crypto'
import type { ClusterId, Epoch, Hash, Jws, LogIndex } from '@baton/shared/base/ids'
import { isNewer } from '@baton/shared/core/mastership/election/known'
import { FOLLOWER_REPORT_MS } from '@baton/shared/core/mastership/election/reporting'
import { gatherForMs, reportEveryMs } from '@baton/shared/core/node/results/reporting'
import type { GenesisCluster } from '@baton/shared/formats/genesis/genesis'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import type { ClaimEvidence } from '@baton/shared/formats/statements/types'
import { signStatement } from '@baton/shared/trust/statements'
import type { ControlLink, ControlReply } from '@baton/shared/wire/control-link'
import { createHooks } from '../../../node-runtime/src/daemon/hooks.ts'
import { pollMasters } from '../../../node-runtime/src/daemon/mastership/authority/master-poll.ts'
import { controlLink } from '../../../node-runtime/src/daemon/mastership/control-link/control-link.ts'
import { systemClock } from '../../../node-runtime/src/platform/clock.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import type { Identity } from './network.ts'

/** Simulates a chain that is never idle: this many heights per second are reported to the directory, and logs grow. */
const HEIGHTS_PER_SECOND = 1
const STATE_MS_MAX = 120_000
/** Every cluster computes the same result. */
const BLOCK = 'a'.repeat(64) as Hash

export class RegistryNode {
  readonly identity: Identity
  state: RegistryView | null = null
  /** Sessions opened, including the first. */
  sessions = 0
  heard = 0
  readonly #cluster: GenesisCluster
  /** All other clusters of the network. */
  readonly #others: readonly ClusterId[]
  readonly #link: ControlLink
  readonly #poll = createHooks(systemClock, console.error)
  readonly #timers = new Map<string, NodeJS.Timeout>()
  #promised: Jws | null = null
  #report = 0
  #reportedHeight = 0
  #reportedAt = 0
  /** A master that has resigned writes nothing more, so its successor's log does not grow while it claims. */
  #stillAt: LogIndex | null = null

  constructor(identity: Identity, cluster: GenesisCluster, others: readonly ClusterId[], authorityUrl: string) {
    this.identity = identity
    this.#cluster = cluster
    this.#others = others
    const { network, node, certificate, keys } = identity
    const proof = { network, cluster: cluster.cluster, node, priority: 0, noFailover: false }
    const addresses = { peerAddress: `${node}.example.org:7100`, apiAddress: `${node}.example.org:7101` }
    const instance = { id: randomBytes(16).toString('hex'), place: addresses.peerAddress }
    const hasGrant = () => this.state !== null
    this.#link = controlLink({
      authorityUrl,
      clock: systemClock,
      identity: {
        certificate,
        get proof() {
          return { ...proof, ...addresses, instance, hasGrant: hasGrant() }
        },
        privateKey: keys.privateKey,
      },
      handler: {
        onChallenge: async () => undefined,
        onUp: ({ state }) => {
          this.sessions += 1
          if (state !== null) this.#learn(state)
          this.#show()
        },
        onWantShown: (offer) => {
          this.#promised = offer ?? this.#promised
          this.#show()
        },
        onDown: () => undefined,
        onState: (state) => this.#learn(state),
        onMasters: () => undefined,
        onSessionClosed: () => undefined,
        onWantReport: () => undefined,
        onNotices: () => undefined,
        onAsk: () => undefined,
        onForeignSilence: () => undefined,
        onHeard: () => {
          this.heard += 1
        },
        onRefused: (code, why) => console.error(`${node} was refused: ${code} ${why}`),
      },
    })
    pollMasters(this.#poll, this.#link)
    this.#poll.jobs.start()
  }

  /** Resolves when the node has a session and knows a master. It reports from then on. */
  async start(): Promise<void> {
    this.#link.start()
    await waitFor(`a session of ${this.identity.node}`, STATE_MS_MAX, () => this.#link.connected && this.state !== null)
    const { recoverAfterMs } = this.#cluster.policy
    this.#reportedHeight = height()
    this.#reportedAt = performance.now() - Math.random() * gatherForMs(recoverAfterMs)
    this.#repeat(
      'report',
      () => this.#every(),
      () => this.#sendReport(),
    )
    this.#repeat(
      'results',
      () => reportEveryMs(recoverAfterMs),
      () => this.#sendResults(),
    )
  }

  async stop(): Promise<void> {
    this.#poll.jobs.stop()
    for (const timer of this.#timers.values()) clearTimeout(timer)
    await this.#link.stop()
  }

  get isMaster(): boolean {
    return this.state?.master === this.identity.node
  }

  get known(): RegistryView {
    if (this.state === null) throw new Error(`${this.identity.node} knows no state`)
    return this.state
  }

  /** The master adds this node to the sync set (RG4). */
  async add(standby: RegistryNode): Promise<void> {
    const { generation, epoch, version } = this.known
    const { network, cluster, node, keys } = this.identity
    const asked = { network, cluster, generation, epoch, version, node, syncSet: [node, standby.identity.node] }
    const reply = await this.#link.request({
      t: 'reshape',
      reshape: await signStatement('reshape', asked, keys.privateKey),
    })
    if (!reply.ok) throw new Error(`${node} was refused its reshape: ${reply.code} ${reply.why}`)
    this.#learn(reply.state)
  }

  /**
   * The master resigns to the standby, which claims. Returns the time from the sent claim to the signed grant in ms, or
   * `Infinity` when no answer came in time.
   */
  async handOver(standby: RegistryNode): Promise<number> {
    const { generation, epoch } = this.known
    const { network, cluster, node, keys } = this.identity
    const resigned = { network, cluster, generation, epoch, node, to: standby.identity.node }
    const resignation = await signStatement('resignation', resigned, keys.privateKey)
    return standby.#claim({ kind: 'resigned', resignation })
  }

  /** RG13: the master waits for the restore, and gets a grant of the new generation. */
  async renew(): Promise<void> {
    const { epoch } = this.known
    await waitFor(`a new grant of ${this.identity.node}`, STATE_MS_MAX, async () => {
      // After a timeout, the next claim may be refused because the first was granted.
      if (this.known.generation > 0 && this.known.epoch === epoch)
        await this.#claim({ kind: 'own' }).catch(console.error)
      return this.known.epoch > epoch
    })
  }

  #show(): void {
    const { credential = null, reshape = null, members = [] } = this.state ?? {}
    const nodes = members.map(({ node }) => node)
    const memory = { promised: this.#promised, nodes, recovered: null, view: this.state, isStored: true }
    this.#link.send({ t: 'shown', credential, reshape, memory })
  }

  async #claim(evidence: ClaimEvidence) {
    const { generation, epoch, version } = this.known
    const { network, cluster, node, keys } = this.identity
    const base = { network, cluster, generation, epoch: (epoch + 1) as Epoch, version, node, coming: null }
    this.#stillAt = durableIndex()
    const claim = { ...base, nonce: crypto.randomUUID(), evidence, durableIndex: this.#stillAt }
    const signed = await signStatement('claim', claim, keys.privateKey)
    const start = performance.now()
    const reply: ControlReply = await this.#link.request({ t: 'claim', claim: signed })
    const ms = performance.now() - start
    this.#stillAt = null
    if (!reply.ok && reply.code === 'UNREACHABLE') return Number.POSITIVE_INFINITY
    if (!reply.ok || reply.state.master !== node || reply.state.epoch !== epoch + 1) {
      throw new Error(`${node} was not granted: ${reply.ok ? reply.state.master : `${reply.code} ${reply.why}`}`)
    }
    this.#learn(reply.state)
    return ms
  }

  #learn(state: RegistryView): void {
    if (isNewer(state, this.state)) this.state = state
  }

  #every(): number {
    return this.isMaster ? this.#cluster.policy.masterTtlMs / 3 : FOLLOWER_REPORT_MS
  }

  #sendReport(): void {
    const { generation, epoch } = this.known
    this.#report += 1
    this.#link.send({
      t: 'report',
      report: this.#report,
      token: { generation, epoch },
      role: this.isMaster ? 'master' : 'follower',
      stalled: false,
      durableIndex: this.#stillAt ?? durableIndex(),
      height: height(),
      heardMasterMs: this.isMaster ? null : 20,
      heardSyncSetMs: 20,
      policy: 0,
      complete: true,
    })
  }

  async #sendResults(): Promise<void> {
    // No errors occur here, so every report waits for its regular time.
    if (performance.now() - this.#reportedAt < gatherForMs(this.#cluster.policy.recoverAfterMs)) return
    const from = this.#reportedHeight
    this.#reportedHeight = height()
    this.#reportedAt = performance.now()
    if (!this.isMaster) return
    const { generation, epoch } = this.known
    const { network, cluster, node, keys } = this.identity
    const results = Array.from({ length: this.#reportedHeight - from }, (_, at) => {
      return { height: from + at + 1, block: BLOCK, result: BLOCK }
    })
    const heard = this.#others.map((other) => ({ cluster: other, forMs: 100 }))
    const report = { network, cluster, generation, epoch, node, results, missed: [], heard }
    this.#link.send({ t: 'results', report: await signStatement('resultReport', report, keys.privateKey) })
  }

  /** The first run comes at a random time, because nodes do not start together. Delays do not add up. */
  #repeat(name: string, everyMs: () => number, act: () => void | Promise<void>): void {
    let due = performance.now() + Math.random() * everyMs()
    const wait = () => this.#timers.set(name, setTimeout(go, Math.max(0, due - performance.now())))
    const go = () => {
      due += everyMs()
      wait()
      void act()
    }
    wait()
  }
}

function height(): number {
  return Math.floor((performance.now() / 1_000) * HEIGHTS_PER_SECOND)
}

function durableIndex(): LogIndex {
  return (height() * 4) as LogIndex
}
