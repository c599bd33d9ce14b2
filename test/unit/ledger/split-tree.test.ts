import { fromHex, toHex, toUtf8 } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Hash, Height } from '@baton/shared/base/ids'
import type { HashFunction } from '@baton/shared/base/step'
import { proveState, type StateProof, verifyStateProof, versionOf } from '@baton/shared/core/chain/proofs/state-proof'
import { isBranch } from '@baton/shared/core/chain/state/branch'
import { bucketHash } from '@baton/shared/core/chain/state/bucket'
import { CheckedRows } from '@baton/shared/core/chain/state/check-rows'
import {
  changingState,
  createStateTree,
  DEFAULT_BUCKETS,
  hashKey,
  openedAt,
  stateRoot,
} from '@baton/shared/core/chain/state/state-tree'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { seedOr } from '../../checks/seed.ts'
import { expectGolden } from '../../support/golden.ts'
import { MemoryDisk, MemoryStore } from '../../support/memory-store.ts'
import { CROWD, leavesIn, referenceRoot } from '../../support/reference-tree.ts'
import { changeState } from '../../support/unpaused.ts'

type Batch = readonly (readonly [string, Uint8Array | null])[]

/** A key `#DIGITS/…` has a hash that begins with these digits, as if somebody had searched for it. */
const ground: HashFunction = (...parts) => {
  const [, digits = ''] = parts[0]?.[0] === 35 ? (/^#([0-9a-f]*)\//.exec(Buffer.concat(parts).toString()) ?? []) : []
  return (digits + sha256(...parts).slice(digits.length)) as Hash
}

class Grown {
  readonly disk = new MemoryDisk()
  readonly store = new MemoryStore(this.disk)
  readonly map = new Map<string, Uint8Array>()
  readonly tree
  height = 1

  constructor(buckets: number, splitAbove?: number) {
    this.tree = createStateTree(ground, buckets, [], splitAbove)
  }

  /** @param first the first height with version 4 of the rules */
  block(batch: Batch, first: number | null = 1) {
    const last = new Map(batch)
    const opened = openedAt(this.tree, first as Height, ++this.height as Height)
    const writes = changeState(ground, this.tree, last, this.store, opened)
    this.store.apply(writes)
    for (const [key, value] of last) value === null ? this.map.delete(key) : this.map.set(key, value)
    return writes
  }

  /** The root is that of the definition, and the store has the rows of this tree and no others. */
  expectShape(opened = this.tree.buckets) {
    const leaves = [...this.map].map(([key, value]) => hashKey(ground, key) + ground(value))
    expect(stateRoot(this.tree)).toBe(referenceRoot(ground, leaves, { ...this.tree, opened }))
    expect(leavesIn(this.disk.buckets.values()).toSorted()).toEqual(leaves.toSorted())
    const loaded = createStateTree(ground, this.tree.buckets, this.store.bucketHashes())
    const checked = new CheckedRows(ground, loaded, this.store)
    expect(this.rows().filter(([row, content]) => checked.accept(row, content) === null).length).toBe(0)
    expect([stateRoot(loaded), checked.missing, checked.leaves]).toEqual([stateRoot(this.tree), 0, this.map.size])
  }

  rows() {
    return [...this.disk.buckets].map(([row, { leaves }]) => [row, leaves] as const).sort(([a], [b]) => a - b)
  }

  prove(key: string): StateProof {
    return proveState(ground, this.tree, this.store, key)
  }

  says(key: string, value: Uint8Array | null, proof: StateProof): boolean {
    return verifyStateProof(ground, stateRoot(this.tree), key, value, proof, this.tree.buckets)
  }
}

const ONE = toUtf8('1')
const written = (all: readonly string[], value: Uint8Array | null = ONE): Batch => all.map((key) => [key, value])
const under = (digits: string, count: number) => Array.from({ length: count }, (_, at) => `#${digits}/${at}`)

const keys = fc.constantFrom(
  ...['', '0', '00', '000', '3a7', '3a7f00', 'ffffffffffffff'].flatMap((digits) => under(digits, 5)),
)
const values = fc.option(fc.uint8Array({ maxLength: 2 }), { nil: null, freq: 3 })
const batches = fc.array(fc.array(fc.tuple(keys, values), { maxLength: 30, size: 'max' }), {
  maxLength: 8,
  size: 'max',
})
const limits = fc.integer({ min: 1, max: 6 })

test('[LE50] the tree and its rows follow from the entries alone, whatever was written and removed before', async () => {
  await fc.assert(
    fc.property(batches, limits, (all, splitAbove) => {
      const grown = new Grown(16, splitAbove)
      for (const batch of all) {
        grown.block(batch)
        grown.expectShape()
      }
      grown.block(written([...grown.map.keys()], null))
      expect(grown.rows()).toEqual([])
    }),
    { seed: seedOr(50), numRuns: 40 },
  )
})

test('[LE50] a bucket splits with its 41st leaf, and is whole again without it', () => {
  const grown = new Grown(16)
  const [last, ...others] = under('7', 41)
  grown.block(written(others))
  const [root, rows] = [stateRoot(grown.tree), grown.rows()]
  expect(rows).toHaveLength(1)
  grown.block(written([last!]))
  expect(isBranch(grown.rows()[0]![1])).toBe(true)
  grown.block(written([last!], null))
  expect([stateRoot(grown.tree), grown.rows()]).toEqual([root, rows])
})

test('[LE50] keys with a long common prefix stop at depth 12, and a change of one writes only the rows on its way', () => {
  const grown = new Grown(DEFAULT_BUCKETS)
  const crowd = under('f'.repeat(20), 45)
  grown.block(written([...crowd, ...under('ffff', 2_000)]))
  grown.expectShape()
  const proof = grown.prove(crowd[0]!)
  expect([proof.siblings.length, proof.leaves.length]).toEqual([12, 45 * 64])
  expect(grown.says(crowd[0]!, ONE, proof)).toBe(true)
  expect(grown.block(written([crowd[0]!], toUtf8('2')))).toHaveLength(9)
  expect(grown.rows().every(([row]) => Number.isSafeInteger(row))).toBe(true)
  expect(Math.max(...under('ffff', 2_000).map((key) => grown.prove(key).leaves.length))).toBeLessThanOrEqual(40 * 64)
})

test('[EL11] the work on one crowded bucket pauses, and leaves the tree as it is until its end', () => {
  const grown = new Grown(16)
  grown.block(written(under('0', 2_000)))
  const root = stateRoot(grown.tree)
  const work = changingState(ground, grown.tree, written(under('0', 2_000), null), grown.store, {
    before: 16,
    after: 16,
  })
  let pauses = 0
  for (; !work.next().done; pauses++) if (stateRoot(grown.tree) !== root) expect.fail('the tree has changed')
  expect(pauses).toBeGreaterThan(2_000 + 256)
})

test('[LE51] from the agreed height on, each block opens 16 more buckets, and the others stay whole', async () => {
  await fc.assert(
    fc.property(batches, limits, fc.integer({ min: 2, max: 5 }), (all, splitAbove, first) => {
      const grown = new Grown(256, splitAbove)
      for (let at = 0; at < 20; at++) {
        grown.block(all[at >> 1] ?? [], first)
        if (at < 9 || at > 14) grown.expectShape(Math.max(0, grown.height - first + 1) * 16)
      }
    }),
    { seed: seedOr(51), numRuns: 8 },
  )
})

test('[LE51] a block of the change writes only below its 16 buckets; without version 4 nothing splits', () => {
  const grown = new Grown(256, 2)
  grown.block(written(under('', 3_000)), null)
  grown.expectShape(0)
  for (let block = 0; block < 16; block++) {
    const tops = grown.block([], 3).filter(({ bucket }) => bucket < 256)
    expect(tops.length).toBeGreaterThan(0)
    expect(tops.filter(({ bucket }) => bucket >> 4 !== block)).toEqual([])
  }
  grown.expectShape()
  expect(grown.block([], 3)).toEqual([])
})

test('[LE8] at any depth, a key has the proof of its value or its absence, and no earlier or foreign proof says otherwise', async () => {
  await fc.assert(
    fc.property(batches, limits, keys, (all, splitAbove, key) => {
      const grown = new Grown(16, splitAbove)
      const [proofs, claims] = [[] as StateProof[], [null, toUtf8('other')] as (Uint8Array | null)[]]
      for (const batch of all) {
        grown.block(batch)
        proofs.push(grown.prove(key))
        claims.push(grown.map.get(key) ?? null)
      }
      const value = grown.map.get(key) ?? null
      expect(grown.says(key, value, grown.prove(key))).toBe(true)
      proofs.push(...[...grown.map.keys()].map((other) => grown.prove(other)))
      const lies = claims.filter((claim) => (claim && toHex(claim)) !== (value && toHex(value)))
      expect(proofs.some((proof) => lies.some((lie) => grown.says(key, lie, proof)))).toBe(false)
    }),
    { seed: seedOr(8), numRuns: 40 },
  )
})

test('[LE8] a prover cannot stop at a branch, go on below a bucket, or turn to another child', () => {
  // The hash of each child begins with its place, so that the 16 hashes read as 8 sorted leaves.
  const grown = new Grown(16, 1)
  const children = [...'0123456789abcdef'].map((digit) => {
    const key = `#5${digit}/`
    for (let at = 0; ; at++) {
      const value = toUtf8(String(at))
      if (bucketHash(sha256, fromHex(hashKey(ground, key) + sha256(value))!)[0] === digit) return [key, value] as const
    }
  })
  grown.block(children)
  const [key, value] = children[3]!
  const { leaves, siblings } = grown.prove(key)
  const branch = grown.store.bucketLeaves(5)!
  expect([siblings.length, grown.says(key, value, { leaves, siblings })]).toEqual([2, true])
  const none = new Uint8Array(0)
  const forged = [
    { leaves: branch.subarray(1), siblings: siblings.slice(1) },
    { leaves: branch, siblings: siblings.slice(1) },
    { leaves: none, siblings: siblings.slice(1) },
    { leaves: none, siblings: [siblings[0]!, ...siblings] },
    { leaves: none, siblings: [] },
    grown.prove(children[4]![0]),
    grown.prove('#63/'),
  ]
  expect(forged.map((proof) => grown.says(key, null, proof))).toEqual(forged.map(() => false))
})

test.each([0, 1])(
  '[LE8] the leaves of a bucket cannot pass for the children of a node, with the prefix %i',
  (prefix) => {
    // The value of the first key is an encoded bucket in which the key `planted` has a value. Its hash is the second half of a leaf.
    const grown = new Grown(16)
    const planted = '#51/planted'
    const bucket = fromHex(hashKey(ground, planted) + sha256(ONE))!
    grown.block([['#50/', Uint8Array.of(prefix, ...bucket)], ...written(under('59', 7))])
    const { leaves, siblings } = grown.prove(planted)
    const others = Uint8Array.of(...leaves.subarray(0, 32), ...leaves.subarray(64))
    expect(others).toHaveLength(480)
    expect(grown.says(planted, ONE, { leaves: bucket, siblings: [others, ...siblings] })).toBe(false)
  },
)

test('[LE20] rows from outside: one that is left out stays missing, and an empty, repeated, moved or changed one is refused', () => {
  const grown = new Grown(16, 2)
  grown.block(written(under('3', 40)))
  const rows = grown.rows()
  const after = (count: number) => {
    const accepted = new Map(rows.slice(0, count))
    const checked = new CheckedRows(ground, grown.tree, { bucketLeaves: (row) => accepted.get(row) ?? null })
    for (const [row, content] of accepted) checked.accept(row, content)
    return checked
  }
  for (const [at, [row, content]] of rows.entries()) {
    const checked = after(at)
    expect(checked.missing).toBeGreaterThan(0)
    const wrong = [
      [0, new Uint8Array(0)],
      [row + 1, content],
      [row + 2 ** 40, content],
      [row, content.map((byte, i) => (i === 40 ? byte ^ 1 : byte))],
      [row, isBranch(content) ? content.subarray(1) : Uint8Array.of(0, ...content)],
      rows[at - 1] ?? [16, content],
    ] as const
    expect(wrong.map(([number, bytes]) => checked.accept(number, bytes))).toEqual(wrong.map(() => null))
    expect(checked.accept(row, content)).not.toBeNull()
  }
})

test('[LE50] golden: roots and proofs before and after a bucket splits', () => {
  const grown = new Grown(DEFAULT_BUCKETS)
  const entries = CROWD.map((record) => [`r/${record}`, toUtf8(record)] as const)
  const vectors = [entries.slice(0, 40), entries.slice(40, 41)].map((batch) => {
    grown.block(batch)
    const proofs = [entries[0]![0], entries[45]![0], 'r/elsewhere'].map((key) => {
      const [state, value] = [grown.prove(key), grown.map.get(key) ?? null]
      expect(grown.says(key, value, state)).toBe(true)
      const [leaves, siblings] = [toHex(state.leaves), state.siblings.map(toHex)]
      return { key, value: value && toHex(value), version: versionOf([{ state }]), leaves, siblings }
    })
    return { entries: grown.map.size, root: stateRoot(grown.tree), proofs }
  })
  grown.expectShape()
  expect(vectors.map(({ proofs }) => proofs.map(({ version }) => version))).toEqual([
    [1, 1, 1],
    [2, 2, 1],
  ])
  expectGolden('state-tree', vectors)
})
