import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { describe, expect, test } from 'vitest'
import { bindNode, bindSeat } from '../../../node-runtime/src/daemon/host/folder-owner.ts'
import { openSeatStore } from '../../../node-runtime/src/daemon/store/seat-store.ts'
import { openSqliteStore } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import type { NodeConfig } from '../../../node-runtime/src/setup/config/types.ts'
import { RELEASED, unpackReleased } from '../../support/released/folders.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

/** A master of cluster c2 with a seat. Its data folder has no owner mark yet. */
const HELD = RELEASED.find(({ node }) => node === 'c2-n2')!
const released = () => unpackReleased(HELD, temporaryFolder())

function startNode(config: NodeConfig) {
  const store = openSqliteStore({ folder: config.dataFolder })
  try {
    bindNode(store, config)
    return store.owner()
  } finally {
    store.close()
  }
}

function startSeat(config: NodeConfig) {
  const store = openSeatStore({ folder: config.dataFolder, injectFsyncMs: 0, onCommit: () => {} })
  try {
    bindSeat(store, config)
    return store.owner()
  } finally {
    store.close()
  }
}

const as = (config: NodeConfig, other: Partial<Record<'cluster' | 'node', string>>) =>
  ({ ...config, ...other }) as NodeConfig
const foreign = (place: RegExp, remedy: string) =>
  expect.objectContaining({
    code: 'DATA_FOLDER_FOREIGN',
    message: expect.stringMatching(place),
    remedy: expect.stringContaining(remedy),
  })

describe.each([
  ['a new folder', (config: NodeConfig) => rmSync(config.dataFolder, { recursive: true })],
  ['a folder without an owner mark', () => {}],
])('%s', (_, prepare) => {
  test('[EL6] is bound to its node at the first start; another node is refused and changes nothing', () => {
    const config = released()
    prepare(config)
    const owner = startNode(config)
    expect(owner).toMatchObject({ network: 'e2e', cluster: 'c2', node: 'c2-n2' })
    for (const other of [{ node: 'c2-n1' }, { cluster: 'c1', node: 'c1-n2' }, { cluster: 'c1' }]) {
      expect(() => startNode(as(config, other))).toThrow(foreign(/belongs to c2-n2 of cluster c2/, 'an empty one'))
    }
    expect(startNode(config)).toEqual(owner)
  })

  test('[MJ1] this also applies to the seat of an arbiter node, whose vote is never deleted for it', () => {
    const config = released()
    prepare(config)
    startNode(config)
    const owner = startSeat(config)
    expect(owner).toMatchObject({ network: 'e2e', cluster: 'c2', node: 'c2-n2' })
    expect(() => startSeat(as(config, { node: 'c2-n1' }))).toThrow(
      foreign(/seat\.db belongs to c2-n2/, 'move this one away'),
    )
    expect(startSeat(config)).toEqual(owner)
  })
})

test('[EL6, MJ1] a folder without an owner mark that was copied to another cluster is recognized by its content', () => {
  const config = released()
  const copied = as(config, { cluster: 'c1', node: 'c1-n2' })
  expect(() => startNode(copied)).toThrow(foreign(/belongs to cluster c2/, 'an empty one'))
  expect(() => startSeat(copied)).toThrow(foreign(/belongs to cluster c2/, 'move this one away'))
  expect(startNode(config)).toMatchObject({ node: 'c2-n2' })
})

test('[EL6] a folder of a network that was created again under the same name is refused, with and without an owner mark', () => {
  const config = released()
  const anew = { ...config, genesis: { ...config.genesis, createdAt: '2020-01-01T00:00:00.000Z' } }
  const refused = expect.objectContaining({ code: 'GENESIS_INVALID' })
  expect(() => startNode(anew)).toThrow(refused)
  startNode(config)
  expect(() => startNode(anew)).toThrow(refused)
})

test('[EL6] a changed owner name on disk is reported as damage, not as another owner', () => {
  const config = released()
  startNode(config)
  startSeat(config)
  for (const file of ['node.db', 'seat.db']) {
    const database = new DatabaseSync(join(config.dataFolder, file))
    expect(database.prepare("UPDATE owner SET node = 'c2-n3'").run().changes).toBe(1)
    database.close()
  }
  expect(() => startNode(config)).toThrow(expect.objectContaining({ code: 'STORAGE_DAMAGED' }))
  const seat = { code: 'STORAGE_DAMAGED', remedy: expect.stringContaining('seat.db') }
  expect(() => startSeat(config)).toThrow(expect.objectContaining(seat))
})
