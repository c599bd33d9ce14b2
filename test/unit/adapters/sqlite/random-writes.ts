/** The steps of a node with every kind of write, the same for each seed, and what a store that never crashed has after each of them. */
import { encodeCanonical } from '@baton/shared/base/codec/cbor'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height, LogIndex, NodeId } from '@baton/shared/base/ids'
import { childRow, FANOUT, isBranch } from '@baton/shared/core/chain/state/branch'
import { createStateTree, stateRoot } from '@baton/shared/core/chain/state/state-tree'
import type { ChainReader } from '@baton/shared/core/chain/store'
import type { NodeStore, NodeWrite } from '@baton/shared/core/node/store'
import { MemoryStore } from '../../../support/memory-store.ts'
import { changeState } from '../../../support/unpaused.ts'
import { Random } from '../../../support/world/random.ts'
import { blockWrites, chainOf, entryWrites, hashOf, mastership, token } from './sample-writes.ts'

const BUCKETS = 16
/** Buckets split and merge all the time. */
const SPLIT_ABOVE = 2
/** UTF-8 and UTF-16 sort the last two differently. */
const KEYS = [...Array.from({ length: 30 }, (_, n) => `k${n}`), 'k\uffee', 'k\u{1f600}']
const STEP_KEY = 'step'
const KINDS = ['entry', 'entry', 'entry', 'block', 'block', 'block', 'truncate', 'compact', 'reset', 'promise'] as const

export interface Step {
  readonly writes: readonly NodeWrite[]
  readonly chain: string
  readonly log: string
}

/** Step 0 is the empty store. */
export function randomSteps(seed: number, count: number): readonly Step[] {
  const [random, store, tree] = [new Random(seed), new MemoryStore(), createStateTree(sha256, BUCKETS, [], SPLIT_ABOVE)]
  function writesOf(kind: (typeof KINDS)[number]): NodeWrite[] {
    const { base, entries } = store.load()
    const { index, hash, token: held } = random.pick([base, ...entries])
    switch (kind) {
      case 'entry':
        return entryWrites(chainOf(1 + random.integer(3), random.integer(1_500), entries.at(-1) ?? base))
      case 'block': {
        const value = () => (random.chance(0.4) ? null : new Uint8Array(random.integer(200)).fill(random.integer(256)))
        const changes = new Map(Array.from({ length: 5 }, () => [random.pick(KEYS), value()]))
        const state = [...changes].map(([key, value]): NodeWrite => ({ kind: 'state', key, value }))
        const buckets = changeState(sha256, tree, changes, store)
        const someWhole = buckets.map(({ changes, ...whole }) =>
          random.chance(0.1) || !changes ? whole : { ...whole, changes },
        )
        return [...blockWrites(store.tip() + 1, 2), ...state, ...(someWhole as NodeWrite[])]
      }
      case 'truncate':
        return [{ kind: 'truncate', after: index }]
      case 'compact':
        return [{ kind: 'compact', base: { index, hash, token: held } }]
      case 'reset':
        return [{ kind: 'resetLog', base: { index: random.integer(index + 9) as LogIndex, hash, token: held } }]
      case 'promise':
        return [
          { kind: 'ownToken', own: { token: token(random.integer(99)), node: 'c1-a' as NodeId } },
          { kind: 'mastership', mastership: mastership(`c${random.integer(3)}`, random.integer(99)) },
        ]
    }
  }
  return Array.from({ length: count + 1 }, (_, step) => {
    const number: NodeWrite = { kind: 'state', key: STEP_KEY, value: Buffer.from(String(step)) }
    const writes = step === 0 ? [] : [...writesOf(random.pick(KINDS)), number]
    store.apply(writes)
    return { writes, chain: chainIn(store), log: logIn(store) }
  })
}

export function stepIn(store: ChainReader): number {
  return Number(Buffer.from(store.stateValue(STEP_KEY) ?? []).toString())
}

export function chainIn(store: ChainReader): string {
  const root = stateRoot(createStateTree(sha256, BUCKETS, store.bucketHashes()))
  const from = (row: number): unknown[] => {
    const content = store.bucketLeaves(row)
    const children = content !== null && isBranch(content) ? FANOUT : 0
    return [content, ...Array.from({ length: children }, (_, digit) => from(childRow(row, digit)))]
  }
  const leaves = Array.from({ length: BUCKETS }, (_, bucket) => from(bucket))
  const state = [
    store.statesBetween('', '~', 99),
    store.statesBetween('k1', 'k8', 3),
    KEYS.map((key) => store.stateValue(key)),
  ]
  const tip = store.tip()
  const heights = [tip + 1, tip, tip - 1, tip - 5, tip >> 1, 1]
  const blocks = heights.map((height) => [
    store.block(height as Height),
    store.transaction(hashOf(`transaction ${height}/1`)),
  ])
  return `root ${root}, tip ${tip}, rows ${sha256(encodeCanonical([leaves, state, blocks]))}`
}

export function logIn(store: NodeStore): string {
  const { masterships, promised = null, view = null, isDiskIntact = false, ...stored } = store.load()
  const byCluster = Object.fromEntries(masterships.map((one) => [one.cluster, one]))
  const some = store.entries((stored.base.index + 2) as LogIndex, (stored.base.index + 4) as LogIndex, 2_000)
  return sha256(encodeCanonical([stored, promised, view, isDiskIntact, byCluster, some]))
}
