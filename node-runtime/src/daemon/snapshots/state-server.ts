/**
 * Gives other nodes the state of the chain in pages (LE20). All pages of a height come from one read transaction, while the node goes on executing blocks.
 */
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { encodeCanonical } from '@baton/shared/codec/cbor'
import { isSelfContained } from '@baton/shared/core/ledger/execution/earlier-records'
import { historyPage } from '@baton/shared/core/ledger/state/history-pages'
import { encodeStateHead, STATE_RANGES, stateHead } from '@baton/shared/core/ledger/state/state-pages'
import { withoutYield } from '@baton/shared/core/long-work'
import type { NodeState } from '@baton/shared/core/node/state'
import type { HashFunction } from '@baton/shared/core/step'
import type { Hash, Height, NodeId } from '@baton/shared/ids'
import { LIMITS } from '@baton/shared/limits'
import type { Log } from '@baton/shared/ports/log'
import type { ChainReader } from '@baton/shared/ports/node-store'
import type { PeerMessage, WantState } from '@baton/shared/protocol/peer'
import { chainTables } from '../../adapters/sqlite/chain-tables.ts'
import { DATABASE_FILE } from '../../adapters/sqlite/schema.ts'
import type { TimeSlices } from '../../api/time-slices.ts'
import { compareKeys } from './page-rows.ts'

export interface StateServerPorts {
  readonly folder: string
  readonly state: () => NodeState
  /** Sees everything that is applied. */
  readonly store: ChainReader
  readonly hash: HashFunction
  readonly genesisResult: Hash
  readonly send: (to: NodeId, message: PeerMessage) => boolean
  readonly slices: Pick<TimeSlices, 'run'>
  readonly log: Pick<Log, 'warn'>
}

/** One height, as it was committed. */
interface View {
  readonly height: Height
  readonly database: DatabaseSync
  readonly reader: ChainReader
  /** `performance.now()` */
  readonly since: number
  timer: NodeJS.Timeout
}

const NOTHING = new Uint8Array(0)
/** Counted for each row, so that a page of very small ones stays within the number of values that a message may have. */
const ROW_BYTES = 16

export class StateServer {
  readonly #ports: StateServerPorts
  readonly #views = new Map<Height, View>()

  constructor(ports: StateServerPorts) {
    this.#ports = ports
  }

  stop(): void {
    for (const view of this.#views.values()) this.#close(view)
  }

  async onPeer(from: NodeId, message: WantState): Promise<void> {
    const { slices, send, log } = this.#ports
    let page: Uint8Array = NOTHING
    try {
      page = await slices.run(
        from,
        withoutYield(() => Promise.resolve(this.#page(message))),
      )
    } catch (error) {
      log.warn({ event: 'state-not-served', peer: from, error: String(error) }, `${from} gets no state: ${error}`)
    }
    send(from, { t: 'statePage', request: message.request, page })
  }

  #page({ page, height, after }: WantState): Uint8Array {
    if (page === 'history') return this.#history(height as Height)
    const view = height === 0 ? this.#newest() : this.#views.get(height as Height)
    if (view === undefined) return NOTHING
    // The journal of the database grows as long as somebody reads an old height.
    if (performance.now() - view.since > LIMITS.stateViewMs) {
      this.#close(view)
      return NOTHING
    }
    view.timer.refresh()
    switch (page) {
      case 'head':
        return this.#head(view)
      case 'hashes':
        return rowsOf(view, 'SELECT bucket, hash FROM buckets WHERE bucket > ? ORDER BY bucket', Number(after))
      case 'leaves':
        return rowsOf(view, 'SELECT bucket, leaves FROM buckets WHERE bucket > ? ORDER BY bucket', Number(after))
      case 'entries':
        return entriesAfter(view, after)
    }
  }

  #history(from: Height): Uint8Array {
    const { hash, store, genesisResult } = this.#ports
    return historyPage(hash, store, genesisResult, from) ?? NOTHING
  }

  #head({ height, reader }: View): Uint8Array {
    const { hash, store, genesisResult } = this.#ports
    const head = stateHead(hash, reader, store, genesisResult, height)
    return head === null ? NOTHING : encodeStateHead(head)
  }

  /** A recent view serves several nodes. */
  #newest(): View | undefined {
    const { state, store } = this.#ports
    const { chain } = state()
    if (!isSelfContained(chain, store)) return undefined
    const newest = [...this.#views.values()].at(-1)
    if (newest !== undefined && chain.tip.height - newest.height < LIMITS.stateAheadMin / 2) return newest
    return this.#views.size >= LIMITS.stateViews ? newest : this.#open()
  }

  #open(): View | undefined {
    const database = new DatabaseSync(join(this.#ports.folder, DATABASE_FILE), { readOnly: true })
    database.exec('BEGIN')
    const reader = chainTables(database)
    const height = reader.tip()
    const known = this.#views.get(height)
    if (known !== undefined || height < 2) {
      database.close()
      return known
    }
    const timer = setTimeout(() => this.#close(view), LIMITS.stateIdleMs)
    const view: View = { height, database, reader, since: performance.now(), timer }
    view.timer.unref()
    this.#views.set(height, view)
    return view
  }

  #close(view: View): void {
    clearTimeout(view.timer)
    view.database.close()
    this.#views.delete(view.height)
  }
}

function rowsOf({ database }: View, query: string, after: number): Uint8Array {
  const rows: (readonly [number, Uint8Array])[] = []
  let bytes = 0
  for (const row of database.prepare(query).iterate(after)) {
    const [number, value] = Object.values(row) as [number, Uint8Array]
    rows.push([number, value])
    bytes += value.length + ROW_BYTES
    if (bytes >= LIMITS.statePageBytes) break
  }
  return encodeCanonical([rows])
}

function entriesAfter({ database }: View, after: string): Uint8Array {
  const entries: (readonly [string, Uint8Array])[] = []
  const select = database.prepare('SELECT key, value FROM state WHERE key > ? AND key < ? ORDER BY key')
  let bytes = 0
  for (const [start, end] of STATE_RANGES) {
    if (compareKeys(after, end) >= 0) continue
    for (const row of select.iterate(compareKeys(after, start) > 0 ? after : start, end)) {
      const [key, value] = [row.key as string, row.value as Uint8Array]
      entries.push([key, value])
      bytes += key.length + value.length + ROW_BYTES
      if (bytes >= LIMITS.statePageBytes) return encodeCanonical([entries])
    }
  }
  return encodeCanonical([entries])
}
