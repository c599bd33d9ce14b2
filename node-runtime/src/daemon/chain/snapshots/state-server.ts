/** Gives other nodes the state of the chain in pages (LE20). All pages of a height come from one view. */
import { randomUUID } from 'node:crypto'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { Allowance } from '@baton/shared/base/allowance'
import type { Hash, Height, NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { Log } from '@baton/shared/base/log'
import { withoutYield } from '@baton/shared/base/long-work'
import type { HashFunction } from '@baton/shared/base/step'
import { isSelfContained } from '@baton/shared/core/chain/execution/earlier-records'
import { historyPage } from '@baton/shared/core/chain/state/history-pages'
import { encodeStateHead, stateHead } from '@baton/shared/core/chain/state/state-pages'
import type { ChainReader } from '@baton/shared/core/chain/store'
import type { NodeState } from '@baton/shared/core/node/state'
import type { PeerMessage, WantState } from '@baton/shared/formats/peer-messages'
import type { TimeSlices } from '../../../api/time-slices.ts'
import { makeFolder } from '../../../platform/files/make-folder.ts'
import type { ReportLimit } from '../../../platform/metrics/table.ts'
import { DATABASE_FILE } from '../../store/schema.ts'
import { LargePages } from './large-pages.ts'
import { StateView } from './state-view.ts'

export interface StateServerPorts {
  readonly folder: string
  readonly state: () => NodeState
  /** Sees everything that is applied. */
  readonly store: ChainReader
  readonly hash: HashFunction
  readonly genesisResult: Hash
  readonly send: (to: NodeId, message: PeerMessage) => boolean
  readonly slices: Pick<TimeSlices, 'run'>
  /** Gets every error of a read of the chain. */
  readonly failed: (error: unknown) => void
  readonly log: Pick<Log, 'warn'>
  readonly reached?: ReportLimit
  /** Default: `LIMITS.stateJournalBytes`. */
  readonly journalBytesMax?: number
}

const NOTHING = new Uint8Array(0)
/** The folder of the copies, in the data folder. */
const COPIES = 'served-states'
/** Pages that the threads have not read yet. A node asks for one at a time. */
const OPEN_PAGES = 32

export class StateServer {
  readonly #ports: StateServerPorts
  /** Oldest first, until their threads have ended. */
  readonly #views = new Set<StateView>()
  readonly #openPages = new Allowance(OPEN_PAGES)
  /** `performance.now()` before which no view is opened. */
  #pausedUntil = 0
  readonly #large = new LargePages()

  constructor(ports: StateServerPorts) {
    this.#ports = ports
  }

  /** Deletes the copies that a crash has left. */
  start(): void {
    rmSync(join(this.#ports.folder, COPIES), { recursive: true, force: true })
  }

  /** Resolves when no view has a connection to the database any more. */
  async stop(): Promise<void> {
    this.#large.stop()
    this.#pausedUntil = Number.POSITIVE_INFINITY
    for (const view of this.#views) view.close()
    await Promise.all([...this.#views].map(({ closed }) => closed))
  }

  async onPeer(from: NodeId, message: WantState): Promise<void> {
    const { send, failed, log } = this.#ports
    const { request } = message
    let page: Uint8Array = NOTHING
    try {
      page = await this.#answer(from, message)
    } catch (error) {
      failed(error)
      log.warn({ event: 'state-not-served', peer: from, error: String(error) }, `${from} gets no state: ${error}`)
    }
    send(from, { t: 'statePage', request, page: this.#large.answerWith(from, request, page) })
  }

  async #answer(from: NodeId, { page, height, after }: WantState): Promise<Uint8Array> {
    const { slices, hash, store } = this.#ports
    if (page === 'piece') return this.#large.piece(from, height, Number(after))
    if (page === 'history') return (await slices.run(from, historyPage(hash, store, height as Height))) ?? NOTHING
    return slices.run(
      from,
      withoutYield(() => this.#page(from, page, height, after)),
    )
  }

  async #page(
    from: NodeId,
    page: Exclude<WantState['page'], 'piece' | 'history'>,
    height: number,
    after: string,
  ): Promise<Uint8Array> {
    if (!this.#openPages.has(from, 1)) return NOTHING
    this.#openPages.take(from, 1)
    try {
      const view = height === 0 ? this.#newest(from) : this.#open().find((each) => each.height === height)
      await view?.opened
      if (view === undefined || !view.isOpen || view.height < 2) return NOTHING
      view.use()
      return page === 'head' ? this.#head(view.height) : ((await view.page(page, after)) ?? NOTHING)
    } finally {
      this.#openPages.giveBack(from, 1)
    }
  }

  /** What it has does not change with later blocks. */
  #head(height: Height): Uint8Array {
    const { hash, store, genesisResult } = this.#ports
    const head = stateHead(hash, store, genesisResult, height)
    return head === null ? NOTHING : encodeStateHead(head)
  }

  #open(): readonly StateView[] {
    return [...this.#views].filter(({ isOpen }) => isOpen)
  }

  /** A recent view serves several nodes. No node has two views opened for it, so that it cannot keep the others at old heights. */
  #newest(from: NodeId): StateView | undefined {
    const { state, store } = this.#ports
    const { chain } = state()
    if (!isSelfContained(chain, store)) return undefined
    const open = this.#open()
    const newest = open.at(-1)
    const isRecent =
      newest !== undefined && (newest.height === 0 || chain.tip.height - newest.height < LIMITS.stateAheadMin / 2)
    const mayOpen =
      open.length < LIMITS.stateViews &&
      performance.now() >= this.#pausedUntil &&
      open.every(({ openedFor }) => openedFor !== from)
    return isRecent || !mayOpen ? newest : this.#openFor(from)
  }

  #openFor(peer: NodeId): StateView {
    const { folder, journalBytesMax = LIMITS.stateJournalBytes } = this.#ports
    makeFolder(join(folder, COPIES))
    const file = join(folder, COPIES, `${randomUUID()}.db`)
    const view = new StateView(peer, { database: join(folder, DATABASE_FILE), file, journalBytesMax })
    this.#views.add(view)
    void view.closed.then((failure) => {
      this.#views.delete(view)
      if (failure !== null) this.#failed(peer, failure)
    })
    return view
  }

  /** Without the pause, a peer could keep the journal long by asking again. */
  #failed(peer: NodeId, { message }: Error): void {
    const { log, reached } = this.#ports
    this.#pausedUntil = Math.max(this.#pausedUntil, performance.now() + LIMITS.statePauseMs)
    reached?.('state-copy')
    log.warn({ event: 'state-not-served', peer, error: message }, `${peer} gets no state: ${message}`)
  }
}
