/** Connects the record of availability with a running node: once a second the master tells its cluster what it has seen, and every node notes it. */

import { join } from 'node:path'
import { type Height, sameToken, type Token } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { NodeSend } from '@baton/shared/core/node/io'
import { isLeading, tipHeight } from '@baton/shared/core/node/state'
import { setNow } from '@baton/shared/core/node/voters'
import { votersAt } from '@baton/shared/formats/members/member-list'
import type { Attendance, VoteRun } from '@baton/shared/formats/peer-messages'
import { peekGrant } from '@baton/shared/trust/credential'
import type { Availability, Period } from '../../../api/availability.ts'
import { reasonOf } from '../../../platform/files/file-error.ts'
import type { Node } from '../../node.ts'
import type { ChainWatch } from '../chain-watch.ts'
import { History, noHistory, type StoredHistory } from './history.ts'
import { HISTORY_FILE, readHistory, writeHistory } from './history-file.ts'
import { VoteWatch } from './vote-watch.ts'

const TICK_MS = 1_000
const TICKS_PER_SAVE = 60
/** A failed save is repeated sooner than a regular one, so that a disk which was full for a moment raises no alert. */
const TICKS_PER_RETRY = 5
/** Longer than a voter takes to notice a stall. */
const OVERDUE_MS = 10_000

type Chain = Pick<ChainWatch, 'progress' | 'isInTouch'>

export class AvailabilityRecorder {
  readonly #node: Node
  readonly #chain: Chain
  readonly #file: string
  readonly #history: History
  #mastership: { readonly token: Token; readonly watch: VoteWatch } | null = null
  #hasStarted = false
  #ticks = 0
  #ticksPerSave = TICKS_PER_SAVE
  #saving: Promise<void> | null = null

  constructor(node: Node, chain: Chain) {
    this.#node = node
    this.#chain = chain
    this.#file = join(node.config.dataFolder, HISTORY_FILE)
    this.#history = new History(this.#load(), () => this.#idleMs())
    node.job({ everyMs: TICK_MS }, () => this.tick())
    node.on('output', (send) => this.#observe(send))
    node.on('heard', (_, message) => message.t === 'vote' && this.#mastership?.watch.heard(message.vote))
    node.on('clientWaited', (ms) => this.#history.clientWaited(ms))
    node.onPeer('attendance', (from, attendance) => {
      // Only the master of this cluster is believed.
      if (node.state().peers.masterships.get(node.config.cluster)?.node === from) this.#note(attendance)
    })
    node.status('lastDay', () => this.#history.lastDay(node.clock.wallNow()))
  }

  /** Only a node that has started saves its record when it stops. */
  start(): void {
    this.#hasStarted = true
  }

  async stop(): Promise<void> {
    if (!this.#hasStarted) return
    await this.#saving
    this.#history.tick(this.#node.clock.wallNow(), true)
    await this.#save()
  }

  #observe(send: NodeSend): void {
    if (send.kind === 'mastership') this.#watch()
    if (send.kind === 'sign' && send.act.kind === 'vote') this.#mastership?.watch.heard(send.act.vote)
    if (send.kind !== 'executed') return
    const { header, hash } = send.block
    const { height, time } = header
    const voters = votersAt(this.#node.state().chain.members, height)
    const signers = send.certificate.votes.map(({ cluster }) => cluster)
    this.#mastership?.watch.executed({ height, hash, voters, signers })
    this.#history.executed({ height, time, transactions: send.receipts.length, voters }, this.#node.clock.wallNow())
  }

  runAt(height: Height): VoteRun | null {
    return this.#history.runAt(height)
  }

  view(period: Period): Availability {
    return { node: this.#node.state().config.election.node, ...this.#history.view(period, this.#node.clock.wallNow()) }
  }

  tick(): void {
    const watch = this.#watch()
    if (watch !== null) this.#tell(watch)
    this.#noteMasters()
    this.#history.tick(this.#node.clock.wallNow())
    if (++this.#ticks % this.#ticksPerSave !== 0) return
    this.#saving ??= this.#save().finally(() => {
      this.#saving = null
    })
  }

  /** Begins and ends the watch with the mastership. */
  #watch(): VoteWatch | null {
    const state = this.#node.state()
    const { token } = state.guard
    if (!isLeading(state)) this.#mastership = null
    else if (this.#mastership === null || !sameToken(this.#mastership.token, token)) {
      const tip = tipHeight(state)
      const running = [...state.log.decided.keys()].reduce((a, b) => Math.max(a, b), tip as number) + 1
      const inherited = state.recovery === null ? (running as Height) : null
      this.#mastership = { token, watch: new VoteWatch({ cluster: state.config.election.cluster, tip, inherited }) }
    }
    return this.#mastership?.watch ?? null
  }

  #tell(watch: VoteWatch): void {
    const { state, send } = this.#node
    const { stands, lastBlockMsAgo } = this.#chain.progress()
    // A master that expects no block, such as that of a former member, notices no stall.
    const isRecent = (lastBlockMsAgo ?? Number.POSITIVE_INFINITY) <= this.#idleMs() + OVERDUE_MS
    const seen = stands !== null ? 'stalled' : watch.isFollowing && isRecent ? 'moves' : 'unseen'
    const attendance: Attendance = {
      t: 'attendance',
      runs: watch.tick().slice(-LIMITS.voteRuns),
      chain: this.#chain.isInTouch() ? seen : 'unseen',
      absent: stands?.missing.map(({ cluster }) => cluster) ?? [],
    }
    const { peers, config } = state()
    for (const [node, cluster] of peers.links) if (cluster === config.election.cluster) send(node, attendance)
    this.#note(attendance)
  }

  #note(attendance: Attendance): void {
    const state = this.#node.state()
    this.#history.told(attendance, setNow(state).voters, tipHeight(state), this.#node.clock.wallNow())
  }

  #noteMasters(): void {
    const state = this.#node.state()
    const now = this.#node.clock.wallNow()
    for (const cluster of setNow(state).voters) {
      const master = state.peers.masterships.get(cluster)
      if (master === undefined) continue
      const since = () => {
        const grant = peekGrant(master.credential.grant)
        return grant.ok ? grant.value.issuedAt : now
      }
      this.#history.masterIs(cluster, master.node, since, now)
    }
  }

  #idleMs(): number {
    return setNow(this.#node.state()).policy.heartbeatBlockMs
  }

  #load(): StoredHistory {
    try {
      return readHistory(this.#file, this.#node.state().chain.genesis) ?? noHistory()
    } catch (error) {
      const sentence = `${this.#file} cannot be used: ${reasonOf(error)}. The last day is shown as unknown; the chain is not affected`
      this.#node.log.warn({ event: 'availability-lost' }, sentence)
      return noHistory()
    }
  }

  /** Never rejects. */
  async #save(): Promise<void> {
    const { state, work } = this.#node
    try {
      await writeHistory(this.#file, state().chain.genesis, this.#history.stored)
      this.#ticksPerSave = TICKS_PER_SAVE
      work.note('availability', null)
    } catch (error) {
      this.#ticksPerSave = TICKS_PER_RETRY
      work.note('availability', `${this.#file}: ${reasonOf(error)}`)
    }
  }
}
