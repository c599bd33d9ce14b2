/** Cuts the power of a store during and after every commit. Of what was not synced, each sector has then reached the disk or not. */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { NodeId } from '@baton/shared/base/ids'
import { createStateTree } from '@baton/shared/core/chain/state/state-tree'
import type { NodeStore, NodeWrite } from '@baton/shared/core/node/store'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { openSqliteStore, type SqliteStore } from '../../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { times } from '../../../checks/long.ts'
import { seedOr } from '../../../checks/seed.ts'
import { changeState } from '../../../support/unpaused.ts'
import { blockWrites, chainOf, entryWrites, token } from './sample-writes.ts'
import { temporaryFolder } from './temporary-folder.ts'

const FILES = ['node.db', 'node.db-wal', 'node.db-redo']
const SECTOR = 512
const BUCKETS = 16
const STEPS = [
  'entry',
  'entry',
  'block',
  'block',
  'block',
  'compact',
  'token',
  'commit',
  'commit',
  'commit',
  'show',
] as const

function contentOf(store: NodeStore): string {
  const leaves = Array.from({ length: BUCKETS }, (_, bucket) => store.bucketLeaves(bucket))
  const state = [store.statesBetween('', '~', 100), leaves, [...store.bucketHashes()]]
  return sha256(Buffer.from(JSON.stringify([store.load(), store.tip(), state])))
}

/** Makes the writes of a node, one kind at a time. */
function writer(store: SqliteStore) {
  const tree = createStateTree(sha256, BUCKETS)
  let last = chainOf(1)[0]!
  store.apply(entryWrites([last]))
  return {
    entry(size: number): NodeWrite[] {
      last = chainOf(1, size, last)[0]!
      return entryWrites([last])
    },
    block(size: number): NodeWrite[] {
      const changes = [size % 7, 7 + (size % 5)].map((n) => [`k${n}`, size % 8 ? Uint8Array.of(size) : null] as const)
      const state = changes.map(([key, value]): NodeWrite => ({ kind: 'state', key, value }))
      return [...blockWrites(store.tip() + 1), ...state, ...changeState(sha256, tree, changes, store)]
    },
    compact: (): NodeWrite[] => [{ kind: 'compact', base: { index: last.index, hash: last.hash, token: last.token } }],
    token: (size: number): NodeWrite[] => [{ kind: 'ownToken', own: { token: token(size), node: 'c1-a' as NodeId } }],
  }
}

function torn(synced: Buffer, now: Buffer, arrives: () => boolean): Buffer {
  const left = Buffer.concat([synced], Math.max(synced.length, now.length))
  for (let at = 0; at < now.length; at += SECTOR) if (arrives()) now.copy(left, at, at, at + SECTOR)
  return left
}

test('[GU1] after a power cut a store has a state that it has had, and at least that of its last commit', () => {
  const step = fc.tuple(fc.constantFrom(...STEPS), fc.integer({ min: 1, max: 1_500 }))
  const sectors = fc.infiniteStream(fc.boolean())
  fc.assert(
    fc.property(fc.array(step, { minLength: 20, maxLength: 30 }), sectors, (steps, chance) => {
      const [folder, after] = [temporaryFolder(), join(temporaryFolder(), 'after')]
      const store = openSqliteStore({ folder })
      const read = (file: string) => readFileSync(join(folder, file))
      const synced = new Map(FILES.map((file) => [file, read(file)]))
      let allowed = [contentOf(store)]
      const make = writer(store)
      allowed.push(contentOf(store))

      function cut(arrives: () => boolean): void {
        rmSync(after, { recursive: true, force: true })
        mkdirSync(after)
        for (const file of FILES) writeFileSync(join(after, file), torn(synced.get(file)!, read(file), arrives))
        const again = openSqliteStore({ folder: after })
        const found = contentOf(again)
        again.close()
        expect(allowed).toContain(found)
      }
      function commit(): void {
        store.commit()
        cut(() => chance.next().value)
        cut(() => true)
        // A commit syncs one file. `journal-sync.test.ts` shows that it is the one with its writes.
        const file = read('node.db-redo').equals(synced.get('node.db-redo')!) ? 'node.db-wal' : 'node.db-redo'
        synced.set(file, read(file))
        allowed = allowed.slice(-1)
        cut(() => false)
      }
      for (const [kind, size] of steps) {
        if (kind === 'show') store.commitWithoutSync()
        else if (kind === 'commit') commit()
        else {
          store.apply(make[kind](size))
          allowed.push(contentOf(store))
        }
      }
      store.close()
    }),
    { seed: seedOr(1), numRuns: times(80, 10), endOnFailure: true },
  )
}, 120_000)
