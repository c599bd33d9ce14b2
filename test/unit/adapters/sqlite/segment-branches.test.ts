import { toHex, toUtf8 } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { createStateTree } from '@baton/shared/core/chain/state/state-tree'
import { expect, test } from 'vitest'
import { Segment } from '../../../../node-runtime/src/daemon/store/segment.ts'
import { MemoryStore } from '../../../support/memory-store.ts'
import { changeState } from '../../../support/unpaused.ts'
import { Random } from '../../../support/world/random.ts'

test('[LE50] a segment shows the same rows before and after its flush, while buckets split and merge', () => {
  const [random, tree] = [new Random(50), createStateTree(sha256, 16, [], 2)]
  const [before, after] = [new MemoryStore(), new MemoryStore()]
  for (let flush = 0; flush < 10; flush++) {
    const [own, ofReader] = [new Segment(), new Segment()]
    const writes = Array.from({ length: 5 }).flatMap(() => {
      const change = () => [`k${random.integer(80)}`, random.chance(0.5) ? null : toUtf8(`${flush}`)] as const
      const block = changeState(sha256, tree, new Map(Array.from({ length: 20 }, change)), after)
      after.apply(block)
      return block
    })
    for (const write of writes) own.add(write)
    ofReader.addRows(Buffer.from(own.bytesFrom(0)))
    const shown = (read: (row: number) => Uint8Array | null) =>
      writes.map(({ bucket }) => toHex(read(bucket) ?? new Uint8Array(0)))
    for (const segment of [own, ofReader]) {
      for (const tables of [before, after]) {
        expect(shown((row) => segment.bucketLeaves(row, tables))).toEqual(shown((row) => after.bucketLeaves(row)))
      }
      expect([...segment.bucketHashes()].filter(([row]) => row >= 16)).toEqual([])
    }
    before.apply(writes)
  }
})

test('[LE50] the number of a row at depth 12 survives the redo file', () => {
  const [own, ofReader] = [new Segment(), new Segment()]
  const [bucket, keyHash, valueHash] = [2 ** 48 + 5, new Uint8Array(32), sha256(toUtf8('v'))]
  own.add({ kind: 'bucketChange', bucket, hash: keyHash, changes: [{ keyHash, valueHash }] })
  ofReader.addRows(Buffer.from(own.bytesFrom(0)))
  expect(ofReader.bucketLeaves(bucket, new MemoryStore())).toHaveLength(64)
})
