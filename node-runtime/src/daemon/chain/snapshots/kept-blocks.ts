/** RT9: a node with a retention fetches the blocks before its first one, backwards to its bounds. After each step, its store is as after a drop (RT2). */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { messageOf } from '@baton/shared/base/errors'
import type { Height, NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { finish } from '@baton/shared/base/long-work'
import { tokenHistoryRow } from '@baton/shared/core/chain/blocks/token-history'
import { ageOfFirst, countOn, dateOf, writeAge } from '@baton/shared/core/chain/retention/block-age'
import { readHistoryPlace, writeHistoryPlace } from '@baton/shared/core/chain/state/first-block'
import type { CheckedPast } from '@baton/shared/core/chain/state/history-pages'
import type { LedgerWrite } from '@baton/shared/core/chain/store'
import { setNow } from '@baton/shared/core/node/voters'
import type { DiskRoomWatch } from '../../host/disk-room.ts'
import type { Node } from '../../node.ts'
import type { Copies } from '../retention/copies.ts'
import { hasUnflushedDrops } from '../retention/dropper.ts'
import { tokensAfter } from './certified-tokens.ts'
import { fetchPastBlocks, fetchPastPage, NO_ROOM, PAST_BLOCK_PAUSES } from './past-blocks.ts'
import { Sources } from './sources.ts'
import type { StateQuestions } from './state-questions.ts'

const PAUSE_MS = { step: 20, idle: 1_000 }
/** The blocks of a step are in memory together. */
const STEP_BYTES = 2 * LIMITS.blockBytes
/** Of `keepSize`. Nearer to it, the node would drop what it fetches. */
const FILLED = 0.8

export function fetchKeptBlocks(
  node: Node,
  questions: StateQuestions,
  copies: Pick<Copies, 'firstOf' | 'lacksKeptBlocks'>,
  disk: Pick<DiskRoomWatch, 'fits'>,
): void {
  const { store, config, driver, jobs, log, links, clock } = node
  const sources = new Sources(node, PAST_BLOCK_PAUSES)
  let span: number = LIMITS.blockRange
  /** Since when every step has failed. */
  let failingSince: number | null = null
  /** The writes of a step of one block that did not fit on the disk. Nothing is fetched until they would. */
  let tooLarge: readonly LedgerWrite[] = []
  /** The last obstacle was the disk, and not a peer. */
  let lacksRoom = false
  node.alert('history-stuck', () =>
    failingSince === null || clock.now() - failingSince < LIMITS.stuckAfterMs
      ? null
      : `this node lacks blocks that its retention is to keep: ${lacksRoom ? NO_ROOM : sources.obstacle}`,
  )

  const countedAge = () => ageOfFirst(store, setNow(node.state()).policy.heartbeatBlockMs)

  /** Null while no earlier block is wanted, or a fetch from block 1 or a drop is under way. */
  function wantedBefore(): Height | null {
    const { keepMs, keepBytes } = config.retention!
    const place = readHistoryPlace(store)
    if (place === null || place.next > 1 || hasUnflushedDrops(store)) return null
    const since = (height: number) => node.state().chain.tip.time - (dateOf(sha256, store, height as Height) ?? 0)
    // RT4: a time in which the chain stood does not count. Both are upper bounds, so nothing is fetched that is due.
    const { ms, stepMs, upTo } = countedAge()
    const ageMs = Math.min(since(place.end - 1), stepMs + ms + since(upTo))
    return ageMs < (keepMs ?? Infinity) && store.space().usedBytes < FILLED * (keepBytes ?? Infinity) ? place.end : null
  }

  /** The two blocks from `from` on only anchor the step: the proof of the second has the token table. Null: the step is too large. */
  async function writesOf(peer: NodeId, from: Height, end: Height): Promise<readonly LedgerWrite[] | null> {
    const anchor = await fetchPastPage(node, questions, peer, from, from + 1)
    const past: CheckedPast[] = [anchor.blocks.at(-1)!]
    const last = () => past.at(-1)!.block.header.height
    let changed = (last() + 1) as Height
    if (changed + 1 >= end) throw new Error(`its pages begin too late for the blocks before ${end}`)
    while (last() < end - 1) {
      if (past.length > 3 && past.reduce((sum, { block }) => sum + block.bytes.length, 0) > STEP_BYTES) return null
      past.push(
        ...(await fetchPastBlocks(node, questions, peer, (last() + 1) as Height)).filter(
          ({ block }) => block.header.height < end,
        ),
      )
    }
    const isOneChain = past.every(({ block }, at) => at === 0 || block.header.previous === past[at - 1]!.block.hash)
    if (!isOneChain || past[1]!.block.hash !== anchor.last || past.at(-1)!.block.hash !== store.block(last())?.hash)
      throw new Error("its blocks are not of this node's chain")
    let tokens = await tokensAfter(node, null, changed, anchor.credentials)
    const writes: LedgerWrite[] = [
      ...past[0]!.writes.filter(({ kind }) => kind === 'block'),
      ...past[1]!.writes.filter(({ kind }) => kind !== 'transaction'),
      tokenHistoryRow(tokens, changed, 0 as Height),
      writeHistoryPlace({ next: 1 as Height, changed: 0 as Height, end: (changed + 1) as Height }),
    ]
    for (const { block, writes: own } of past.slice(2)) {
      const [{ height }, { masterships }] = [block.header, tokens]
      writes.push(...own)
      tokens = await tokensAfter(node, tokens, height, block.credentials)
      // The row before the old first block is there already, and now gets its predecessor.
      if (tokens.masterships === masterships && height < end - 1) continue
      writes.push(tokenHistoryRow(tokens, height, changed))
      changed = height
    }
    return writes.filter((write) => write.kind !== 'block' || write.height < end - 2)
  }

  node.job({ everyMs: PAUSE_MS.idle }, async () => {
    const end = wantedBefore()
    const hasEarlier = (one: NodeId) => end !== null && copies.firstOf(one) < end - 2
    const isOffered = links()
      .open()
      .some((one) => hasEarlier(one.node))
    const waitsForRoom = isOffered && !disk.fits(tooLarge)
    copies.lacksKeptBlocks = isOffered && !waitsForRoom
    if (waitsForRoom) {
      lacksRoom = true
      failingSince ??= clock.now()
      return PAUSE_MS.idle
    }
    tooLarge = []
    if (!isOffered) [failingSince, lacksRoom] = [null, false]
    const peer = sources.next(hasEarlier)
    if (end === null || peer === undefined) return PAUSE_MS.idle
    try {
      const writes = await writesOf(peer, Math.max(copies.firstOf(peer), end - 2 - span) as Height, end)
      sources.served(peer)
      lacksRoom = writes !== null && !disk.fits(writes)
      if (writes === null || lacksRoom) {
        if (writes !== null && span === 1) tooLarge = writes
        span = Math.ceil(span / 4)
        return PAUSE_MS.step
      }
      span = Math.min(span + 1, 4 * LIMITS.blockRange)
      failingSince = null
      if (jobs.isStopped || wantedBefore() !== end) return PAUSE_MS.step
      const later = countedAge()
      store.apply(writes)
      const fetched = finish(countOn(sha256, { ...store, tip: () => end }, countedAge()))
      if (fetched.upTo === end) store.apply([writeAge({ ...later, first: fetched.first, ms: fetched.ms + later.ms })])
      driver.commitExecuted()
    } catch (error) {
      const why = messageOf(error)
      lacksRoom = false
      failingSince ??= clock.now()
      if (!jobs.isStopped && sources.failed(peer, why))
        log.warn({ event: 'history-refused', peer, why }, `earlier blocks cannot be fetched from ${peer}: ${why}`)
    }
    return PAUSE_MS.step
  })
}
