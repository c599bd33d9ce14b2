/** Connects the record of availability with a running node: once a second the master tells its cluster what it has seen, and every node notes it. */

import { join } from 'node:path'
import { type Height, type NodeId, sameToken, type Token } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { Log } from '@baton/shared/base/log'
import type { NodeSend } from '@baton/shared/core/node/io'
import { isLeading, type NodeState, tipHeight } from '@baton/shared/core/node/state'
import { setNow } from '@baton/shared/core/node/voters'
import { votersAt } from '@baton/shared/formats/members/member-list'
import type { Attendance, VoteRun } from '@baton/shared/formats/peer-messages'
import type { Vote } from '@baton/shared/formats/votes/messages'
import { peekGrant } from '@baton/shared/trust/credential'
import type { Availability, AvailabilityTotals, Period } from '../../../api/availability.ts'
import { reasonOf } from '../../../platform/files/file-error.ts'
import type { PeerWire } from '../../links/peer-wire.ts'
import type { NoteObstacle } from '../background-work.ts'
import type { ChainWatch } from '../chain-watch.ts'
import { History, noHistory, type StoredHistory } from './history.ts'
import { HISTORY_FILE, readHistory, writeHistory } from './history-file.ts'
import { VoteWatch } from './vote-watch.ts'

const TICK_MS = 1_000
const TICKS_PER_SAVE = 60
/** Longer than a voter takes to notice a stall. */
const OVERDUE_MS = 10_000

export interface RecorderPorts {
  readonly dataFolder: string
  /** The hash of genesis. */
  readonly genesis: string
  readonly state: () => NodeState
  readonly chain: () => Pick<ChainWatch, 'progress' | 'isInTouch'>
  readonly send: PeerWire['send']
  readonly wallNow: () => number
  readonly log: Pick<Log, 'warn'>
  readonly noteObstacle: NoteObstacle
}

export class AvailabilityRecorder {
  readonly #ports: RecorderPorts
  readonly #file: string
  readonly #history: History
  #mastership: { readonly token: Token; readonly watch: VoteWatch } | null = null
  #timer: NodeJS.Timeout | undefined
  #ticks = 0
  #saving: Promise<void> | null = null

  constructor(ports: RecorderPorts) {
    this.#ports = ports
    this.#file = join(ports.dataFolder, HISTORY_FILE)
    this.#history = new History(this.#load(), () => this.#idleMs())
  }

  start(): void {
    this.#timer = setInterval(() => this.tick(), TICK_MS)
  }

  async stop(): Promise<void> {
    if (this.#timer === undefined) return
    clearInterval(this.#timer)
    await this.#saving
    this.#history.tick(this.#ports.wallNow(), true)
    await this.#save()
  }

  /** Takes every output of the machine. */
  observe(send: NodeSend): void {
    if (send.kind === 'mastership') this.#watch()
    if (send.kind === 'sign' && send.act.kind === 'vote') this.#mastership?.watch.heard(send.act.vote)
    if (send.kind !== 'executed') return
    const { header, hash } = send.block
    const { height, time } = header
    const voters = votersAt(this.#ports.state().chain.members, height)
    const signers = send.certificate.votes.map(({ cluster }) => cluster)
    this.#mastership?.watch.executed({ height, hash, voters, signers })
    this.#history.executed({ height, time, transactions: send.receipts.length, voters }, this.#ports.wallNow())
  }

  /** @param vote of another cluster, verified */
  heard(vote: Vote): void {
    this.#mastership?.watch.heard(vote)
  }

  /** Only the master of this cluster is believed. */
  onPeer(from: NodeId, attendance: Attendance): void {
    const state = this.#ports.state()
    if (state.peers.masterships.get(state.config.election.cluster)?.node === from) this.#note(attendance)
  }

  clientWaited(ms: number): void {
    this.#history.clientWaited(ms)
  }

  runAt(height: Height): VoteRun | null {
    return this.#history.runAt(height)
  }

  view(period: Period): Availability {
    return { node: this.#ports.state().config.election.node, ...this.#history.view(period, this.#ports.wallNow()) }
  }

  lastDay(): AvailabilityTotals {
    return this.#history.lastDay(this.#ports.wallNow())
  }

  tick(): void {
    const watch = this.#watch()
    if (watch !== null) this.#tell(watch)
    this.#noteMasters()
    this.#history.tick(this.#ports.wallNow())
    if (++this.#ticks % TICKS_PER_SAVE !== 0) return
    this.#saving ??= this.#save().finally(() => {
      this.#saving = null
    })
  }

  /** Begins and ends the watch with the mastership. */
  #watch(): VoteWatch | null {
    const state = this.#ports.state()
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
    const { state, chain, send } = this.#ports
    const { stands, lastBlockMsAgo } = chain().progress()
    // A master that expects no block, such as that of a former member, notices no stall.
    const isRecent = (lastBlockMsAgo ?? Number.POSITIVE_INFINITY) <= this.#idleMs() + OVERDUE_MS
    const seen = stands !== null ? 'stalled' : watch.isFollowing && isRecent ? 'moves' : 'unseen'
    const attendance: Attendance = {
      t: 'attendance',
      runs: watch.tick().slice(-LIMITS.voteRuns),
      chain: chain().isInTouch() ? seen : 'unseen',
      absent: stands?.missing.map(({ cluster }) => cluster) ?? [],
    }
    const { peers, config } = state()
    for (const [node, cluster] of peers.links) if (cluster === config.election.cluster) send(node, attendance)
    this.#note(attendance)
  }

  #note(attendance: Attendance): void {
    const state = this.#ports.state()
    this.#history.told(attendance, setNow(state).voters, tipHeight(state), this.#ports.wallNow())
  }

  #noteMasters(): void {
    const state = this.#ports.state()
    const now = this.#ports.wallNow()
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
    return setNow(this.#ports.state()).policy.heartbeatBlockMs
  }

  #load(): StoredHistory {
    try {
      return readHistory(this.#file, this.#ports.genesis) ?? noHistory()
    } catch (error) {
      const sentence = `${this.#file} cannot be used: ${reasonOf(error)}. The last day is shown as unknown; the chain is not affected`
      this.#ports.log.warn({ event: 'availability-lost' }, sentence)
      return noHistory()
    }
  }

  /** Never rejects. */
  async #save(): Promise<void> {
    const { genesis, noteObstacle } = this.#ports
    try {
      await writeHistory(this.#file, genesis, this.#history.stored)
      noteObstacle(null)
    } catch (error) {
      noteObstacle(`${this.#file}: ${reasonOf(error)}`)
    }
  }
}
