/** Gives other nodes the state of the chain in pages (LE20). All pages of a height come from one view. */

import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import { Allowance } from '@baton/shared/base/allowance'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height, NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { withoutYield } from '@baton/shared/base/long-work'
import { isSelfContained } from '@baton/shared/core/chain/execution/earlier-records'
import { firstBlock } from '@baton/shared/core/chain/state/first-block'
import { historyPage } from '@baton/shared/core/chain/state/history-pages'
import { encodeSaidResult, encodeStateHead, stateHead } from '@baton/shared/core/chain/state/state-pages'
import { checkStoredBody } from '@baton/shared/core/chain/state/stored-block'
import type { WantState } from '@baton/shared/formats/peer-messages'
import { makeFolder } from '../../../platform/files/make-folder.ts'
import type { Node } from '../../node.ts'
import { checkpointObstacle } from '../../status/obstacles.ts'
import { keptHeaderIn } from '../../store/next-header.ts'
import { DATABASE_FILE } from '../../store/schema.ts'
import { SERVED_STATES } from '../../store/state-file.ts'
import { LargePages } from './large-pages.ts'
import type { LastBlock } from './last-block.ts'
import { StateView } from './state-view.ts'

const NOTHING = new Uint8Array(0)
/** Pages that the threads have not read yet. A node asks for one at a time. */
const OPEN_PAGES = 32
/** After a failure that has left no long journal, such as a full disk, which may be repaired at any moment. */
const SHORT_PAUSE_MS = 5_000

export class StateServer {
  readonly #node: Node
  readonly #readFailed: (error: unknown) => void
  /** Oldest first, until their threads have ended. */
  readonly #views = new Set<StateView>()
  readonly #openPages = new Allowance(OPEN_PAGES)
  /** `performance.now()` before which no view is opened. */
  #pausedUntil = 0
  /** `performance.now()` before which no view is opened while the disk is short of space. A view cannot be copied then, so it keeps the journal long. */
  #pausedIfShortUntil = 0
  readonly #isDiskShort: () => boolean
  /** RT7: a peer that has taken a state gets as much time again for the blocks since. */
  #taken: { readonly height: number; readonly until: number }[] = []
  readonly #lastBlock: Pick<LastBlock, 'undo'> | undefined
  readonly #large = new LargePages()
  /** Read once: only a backup writes it. */
  #kept: ReturnType<typeof keptHeaderIn> | undefined

  /** @param readFailed gets every error of a read of the chain */
  constructor(
    node: Node,
    readFailed: (error: unknown) => void,
    lastBlock?: Pick<LastBlock, 'undo'>,
    isDiskShort = () => false,
  ) {
    this.#isDiskShort = isDiskShort
    this.#node = node
    this.#lastBlock = lastBlock
    this.#readFailed = readFailed
    node.onPeer('wantState', (from, message) => void this.#serve(from, message))
  }

  /** Infinite when no peer takes a state, or has just taken one. */
  get neededFrom(): number {
    this.#taken = this.#taken.filter(({ until }) => until > performance.now())
    return Math.min(...[...this.#views, ...this.#taken].map(({ height }) => height))
  }

  /** Resolves when no view has a connection to the database any more. */
  async stop(): Promise<void> {
    this.#large.stop()
    this.#pausedUntil = Number.POSITIVE_INFINITY
    for (const view of this.#views) view.close()
    await Promise.all([...this.#views].map(({ closed }) => closed))
  }

  async #serve(from: NodeId, message: WantState): Promise<void> {
    const { send, log } = this.#node
    const { request } = message
    let page: Uint8Array = NOTHING
    try {
      page = await this.#answer(from, message)
    } catch (error) {
      this.#readFailed(error)
      log.warn({ event: 'state-not-served', peer: from, error: String(error) }, `${from} gets no state: ${error}`)
    }
    send(from, { t: 'statePage', request, page: this.#large.answerWith(from, request, page) })
  }

  async #answer(from: NodeId, { page, height, after }: WantState): Promise<Uint8Array> {
    const { slices, store } = this.#node
    if (page === 'piece') return this.#large.piece(from, height, Number(after))
    if (page === 'result')
      return slices.run(
        from,
        withoutYield(() => this.#result(height as Height)),
      )
    if (page === 'history')
      return (
        (await slices.run(
          from,
          historyPage(sha256, store, height as Height, Number.parseInt(after, 10) || undefined),
        )) ?? NOTHING
      )
    return slices.run(
      from,
      withoutYield(() => this.#page(from, page, height, after)),
    )
  }

  async #page(
    from: NodeId,
    page: Exclude<WantState['page'], 'piece' | 'history' | 'result'>,
    height: number,
    after: string,
  ): Promise<Uint8Array> {
    if (!this.#openPages.has(from, 1)) return NOTHING
    this.#openPages.take(from, 1)
    try {
      const view =
        height === 0
          ? this.#newest(from)
          : this.#open().find((each) => [each.height, each.firstHeight].includes(height as Height))
      await view?.opened
      if (view === undefined || !view.isOpen || view.height < 2) return NOTHING
      // A peer that needs a later state than this one repeats its first question, and gets a new view only when this one has ended.
      if (height !== 0) view.use()
      if (page !== 'head') return (await view.page(page, after, height || view.height)) ?? NOTHING
      if (view.height > 2) view.undo ??= this.#lastBlock?.undo(view.height) ?? null
      const head = this.#head(view.firstHeight)
      // A disk that fills drops the blocks of a view too. Each question would keep that view open, in the place of a usable one.
      if (head === NOTHING) view.close(new Error(`the blocks at height ${view.firstHeight} are dropped`))
      return head
    } finally {
      this.#openPages.giveBack(from, 1)
    }
  }

  #result(height: Height): Uint8Array {
    const { store, state } = this.#node
    // RC5: a block that the network has given up confirms nothing.
    const stored = height < (state().results.givenUpFrom ?? Number.POSITIVE_INFINITY) ? store.block(height) : null
    return stored === null ? NOTHING : encodeSaidResult({ block: stored.hash, result: stored.result })
  }

  /** What it has does not change with later blocks. */
  #head(height: Height): Uint8Array {
    const { store, genesisState } = this.#node
    const head = stateHead(sha256, store, genesisState.tip.result, height)
    if (head === null) return NOTHING
    for (const one of [height - 1, height]) checkStoredBody(sha256, store, one as Height)
    return encodeStateHead({ ...head, next: head.next ?? this.#keptAfter(height) })
  }

  #keptAfter(height: Height) {
    const { store, config } = this.#node
    if (this.#kept === undefined) this.#kept = keptHeaderIn(config.dataFolder)
    return this.#kept?.after === store.block(height)!.hash ? this.#kept.next : null
  }

  #open(): readonly StateView[] {
    return [...this.#views].filter(({ isOpen }) => isOpen)
  }

  /** A recent view serves several nodes. A peer can have only one view opened. Otherwise it could take all places, and the others would get only old heights. */
  #newest(from: NodeId): StateView | undefined {
    const { state, store } = this.#node
    const { chain } = state()
    if (!isSelfContained(chain, store)) return undefined
    const open = this.#open()
    const newest = open.at(-1)
    const oldest = Math.max(chain.tip.height - LIMITS.stateAheadMin / 2, firstBlock(store) - 2)
    const isRecent = newest !== undefined && (newest.height === 0 || newest.height > oldest)
    const mayOpen =
      open.length < this.#node.memory.stateViews &&
      performance.now() >= Math.max(this.#pausedUntil, this.#isDiskShort() ? this.#pausedIfShortUntil : 0) &&
      open.every(({ openedFor }) => openedFor !== from)
    return isRecent || !mayOpen ? newest : this.#openFor(from)
  }

  #openFor(peer: NodeId): StateView {
    const folder = this.#node.config.dataFolder
    makeFolder(join(folder, SERVED_STATES))
    const file = join(folder, SERVED_STATES, `${randomUUID()}.db`)
    const view = new StateView(peer, {
      database: join(folder, DATABASE_FILE),
      file,
      journalGrowthMax: LIMITS.journalGrowthBytes,
    })
    const began = performance.now()
    this.#views.add(view)
    void view.closed.then((failure) => {
      this.#views.delete(view)
      // A view can also fail after its last page.
      if (view.height > 0 && this.#node.config.retention) {
        this.#taken.push({ height: view.height, until: 2 * performance.now() - began })
      }
      if (failure !== null) this.#failed(peer, failure)
    })
    return view
  }

  /** Without the pause, a peer could keep the journal long by asking again. */
  #failed(peer: NodeId, { message }: Error): void {
    const { log, reached, config } = this.#node
    const pauseMs = checkpointObstacle(config.dataFolder) === null ? SHORT_PAUSE_MS : LIMITS.statePauseMs
    this.#pausedUntil = Math.max(this.#pausedUntil, performance.now() + pauseMs)
    this.#pausedIfShortUntil = performance.now() + LIMITS.statePauseMs
    reached('state-copy')
    log.warn({ event: 'state-not-served', peer, error: message }, `${peer} gets no state: ${message}`)
  }
}
