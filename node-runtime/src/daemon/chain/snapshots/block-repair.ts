/** HI3: knows the stored blocks that were found damaged, and replaces each with the copy of a peer. */

import { isDeepStrictEqual } from 'node:util'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { messageOf } from '@baton/shared/base/errors'
import type { Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { LongWork } from '@baton/shared/base/long-work'
import { decodeReceipt } from '@baton/shared/core/chain/codec/receipt'
import { transactionId } from '@baton/shared/core/chain/codec/transaction'
import { repeatedReceipt } from '@baton/shared/core/chain/execution/executed-ids'
import { isDropped } from '@baton/shared/core/chain/retention/dropping'
import { isStateDamage } from '@baton/shared/core/chain/state/checked-state'
import { firstBlock } from '@baton/shared/core/chain/state/first-block'
import type { CheckedPast } from '@baton/shared/core/chain/state/history-pages'
import { type CheckedHeader, checkStoredBlock, damagedHeightIn } from '@baton/shared/core/chain/state/stored-block'
import type { ChainReader, LedgerWrite } from '@baton/shared/core/chain/store'
import type { Job, Pause } from '../../../platform/jobs.ts'
import type { Node } from '../../node.ts'
import { storedSignatures } from '../verification/stored-signatures.ts'
import { fetchPastBlocks, PAST_BLOCK_PAUSES } from './past-blocks.ts'
import { Sources } from './sources.ts'
import type { StateQuestions } from './state-questions.ts'

/** After a block was replaced, and after one was not. */
const PAUSE_MS = 20
const LOOK_MS = 1_000
/** Heights that the alert names. */
const NAMED = 5
/** All repairs together get the time slices of one client. */
const SOURCE = 'repair'

export class BlockRepair {
  readonly #node: Node
  readonly #questions: StateQuestions
  readonly #checkSignatures: (checked: CheckedHeader) => void
  /** In the order in which they are tried. Each has its own sources: a peer that lacks one block may have the next. */
  readonly #damaged = new Map<Height, Sources>()
  readonly #job: Job

  constructor(node: Node, questions: StateQuestions) {
    this.#node = node
    this.#questions = questions
    this.#checkSignatures = storedSignatures(node.store, () => node.state().chain.members)
    this.#job = node.job({ everyMs: PAUSE_MS, firstMs: 'rest' }, () => this.#advance())
    node.alert('block-damaged', () => this.#alert())
    node.on('readFailed', this.failed)
    node.status('blocks', () => ({ first: firstBlock(node.store), damaged: this.damaged }))
    node.on('metrics', () => {
      node.metrics.set('baton_first_block', firstBlock(node.store))
      node.metrics.set('baton_damaged_blocks', this.#damaged.size)
    })
  }

  /** In rising order. */
  get damaged(): readonly Height[] {
    return [...this.#damaged.keys()].sort((a, b) => a - b)
  }

  /** Takes any error of a read, and ignores those that are about no damage. */
  readonly failed = (error: unknown): void => {
    const height = damagedHeightIn(error)
    if (height !== null) this.found(height, messageOf(error))
    else if (isStateDamage(error)) this.#node.enqueue({ kind: 'damaged', why: error.message })
  }

  /** Beyond the limit, the scan finds the block again later. */
  found(height: Height, why: string): void {
    if (this.#damaged.has(height) || this.#damaged.size >= LIMITS.damagedBlocks) return
    const { metrics, log } = this.#node
    this.#damaged.set(height, new Sources(this.#node, PAST_BLOCK_PAUSES))
    metrics.add('baton_damaged_blocks_total', 1)
    log.error({ event: 'block-damaged', height }, why)
    if (this.#damaged.size === 1) this.#job.wake()
  }

  #alert(): string | null {
    const { damaged } = this
    if (damaged.length === 0) return null
    const more = damaged.length > NAMED ? ` and ${damaged.length - NAMED} more` : ''
    return `stored blocks are damaged: ${damaged.slice(0, NAMED).join(', ')}${more}. This node does not serve them, and fetches them again: check its disk`
  }

  async #advance(): Promise<Pause> {
    const [height, sources] = this.#damaged.entries().next().value!
    const isWhole = (await this.#isWhole(height)) || (await this.#repair(height, sources))
    // A block that is still damaged goes to the end of the line.
    this.#damaged.delete(height)
    if (!isWhole) this.#damaged.set(height, sources)
    this.#node.work.note('repair', isWhole ? null : `block ${height}: ${sources.obstacle}`)
    if (!isWhole) return LOOK_MS
    return this.#damaged.size === 0 ? 'rest' : PAUSE_MS
  }

  /** A read may have failed only once, or just before the block was replaced or dropped. */
  #isWhole(height: Height): Promise<boolean> {
    return this.#node.slices.run(SOURCE, this.#check(height)).then(
      () => true,
      () => !this.#node.jobs.isStopped && isDropped(this.#node.store, height),
    )
  }

  async #repair(height: Height, sources: Sources): Promise<boolean> {
    const { slices, log } = this.#node
    const peer = sources.next()
    if (peer === undefined) return false
    try {
      const [past] = await fetchPastBlocks(this.#node, this.#questions, peer, height)
      await slices.run(SOURCE, this.#replace(past!))
    } catch (error) {
      sources.failed(peer, messageOf(error))
      return false
    }
    log.info({ event: 'block-repaired', height, peer }, `the damaged block ${height} was replaced with that of ${peer}`)
    return true
  }

  *#check(height: Height): LongWork<void> {
    this.#checkSignatures(yield* checkStoredBlock(sha256, this.#node.store, height))
  }

  /** @throws Error when the block stays damaged */
  *#replace({ block, writes }: CheckedPast): LongWork<void> {
    const { store, driver, jobs } = this.#node
    const { height } = block.header
    try {
      // A write to a page that SQLite cannot read would end the node. A read fails without harm.
      store.block(height)
      for (const bytes of block.transactions) {
        store.transaction(transactionId(sha256, bytes))
        yield
      }
      if (jobs.isStopped || isDropped(store, height)) return
      const { repeats = [], own = [] } = Object.groupBy(writes, (write) => (isRepeat(store, write) ? 'repeats' : 'own'))
      store.replace(own)
      store.apply(repeats)
      store.flush()
      driver.commitExecuted()
      yield* this.#check(height)
    } catch (error) {
      throw new Error(`its copy does not help (${messageOf(error)}): check the disk, and run baton rebuild`)
    }
  }
}

/** LE4: whether the block only repeats this transaction, whose row is then that of its first execution. Where that is gone, the row can be the repeat's own. */
function isRepeat(store: ChainReader, write: LedgerWrite): boolean {
  if (write.kind !== 'transaction') return false
  const { id, height, index } = write
  const [row, decoded] = [store.transaction(id), decodeReceipt(write.receipt)]
  if (!decoded.ok || (row?.height === height && row.index === index)) return false
  const receipt = decoded.value
  return (
    receipt.height !== height ||
    receipt.index !== index ||
    isDeepStrictEqual(receipt, repeatedReceipt(id, height, index))
  )
}
