/** What a data folder has from 0.3.0 on: changes of the members and of policies, the redo file, and the small files beside the databases. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import { newestSet } from '@baton/shared/formats/members/member-list'
import { describe, expect, onTestFinished, test } from 'vitest'
import { loadApplication } from '../../../node-runtime/src/daemon/chain/application/load.ts'
import { readBackupNote } from '../../../node-runtime/src/daemon/chain/retention/backup-note.ts'
import { coreConfig } from '../../../node-runtime/src/daemon/core-config.ts'
import { openChain } from '../../../node-runtime/src/daemon/host/open-chain.ts'
import { readAddresses } from '../../../node-runtime/src/daemon/membership/address-file.ts'
import { HISTORY_FILE, readHistory } from '../../../node-runtime/src/daemon/status/availability/history-file.ts'
import { redoWrites } from '../../../node-runtime/src/daemon/store/redo.ts'
import { openSqliteStore } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { verifyFolder } from '../../../node-runtime/src/operator/backup/verify-folder.ts'
import {
  LATER,
  RELEASED,
  trustAt,
  unpackReleased,
  WITH_FAULTS,
  WITH_VERSION_4,
} from '../../support/released/folders.ts'
import { redoSegments } from '../../support/released/redo-segments.ts'
import { isAtLeast } from '../../support/released/releases.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

const KILLED = 'c2-n3'
const STOPPED = 'c2-n2'
const DAY_MS = 86_400_000

describe.each(LATER)('version $version', (release) => {
  const nodes = RELEASED.filter(({ version }) => version === release.version)
  const unpack = (node: string) => unpackReleased({ ...release, node }, temporaryFolder())

  test.each(nodes)('[MB6] the chain and the notices of $node have the changed members', async ({ node }) => {
    const config = unpack(node)
    const store = openSqliteStore({ folder: config.dataFolder })
    onTestFinished(() => store.close())
    const { members } = openChain(config, await loadApplication(config), store).chain
    expect(newestSet(members)).toMatchObject({
      number: 6,
      voters: ['c1', 'c2', 'c3'],
      policy: { ownerKeyWaitMs: 3 * DAY_MS },
    })
    expect(newestSet(members).everyone.at(-1)).toMatchObject({ cluster: 'c4', standing: 'former' })
    expect(trustAt(config).members.sets).toEqual(members.sets)
  })

  test.each(nodes)('[PO1] $node has the changed policies of the clusters', ({ node }) => {
    const config = unpack(node)
    const c1 = { sequence: 1, policy: { settleTimeMs: 2_000 } }
    // The second change of c2 frees places among the notices.
    const c2 = { ...c1, sequence: isAtLeast(release, '0.5.0') ? 2 : 1 }
    expect(Object.fromEntries(coreConfig(config, trustAt(config)).policies)).toMatchObject({ c1, c2 })
  })

  test.each(nodes)('[BK3] the folder of $node verifies from genesis', async ({ node, height }) => {
    const { dataFolder, genesis } = unpack(node)
    expect(await verifyFolder(dataFolder, { genesis, progress: () => {} })).toMatchObject({ height, blocks: height })
  })

  test('the killed node gets its last blocks from the redo file', () => {
    const { height, hash } = nodes.find(({ node }) => node === KILLED)!
    const { dataFolder } = unpack(KILLED)
    {
      using tables = new DatabaseSync(join(dataFolder, 'node.db'))
      expect(tables.prepare('SELECT max(height) AS tip FROM blocks').get()!.tip).toBeLessThan(height)
      const kinds = new Set(Array.from(redoWrites(tables, dataFolder), ({ kind }) => kind))
      expect([...kinds]).toEqual(expect.arrayContaining(['entry', 'block', 'transaction', 'state', 'bucketChange']))
    }
    const store = openSqliteStore({ folder: dataFolder })
    onTestFinished(() => store.close())
    expect([store.tip(), store.block(store.tip())?.hash]).toEqual([height, hash])
  })

  test('[AV4, MB40] a node keeps its record of availability, and the signed addresses', () => {
    const { dataFolder, genesis } = unpack(STOPPED)
    const history = readHistory(join(dataFolder, HISTORY_FILE), genesisHash(sha256, genesis))
    expect(history?.masters.get('c3' as never)).toBe('c3-n1')
    expect(readAddresses(dataFolder).statements.length).toBeGreaterThan(0)
  })
})

describe.each(WITH_VERSION_4)('the node of version $version that was killed during a flush', (release) => {
  const unpack = () => unpackReleased({ ...release, node: KILLED }, temporaryFolder()).dataFolder

  test('gets from each of its two redo files the transactions that its tables lack', () => {
    const folder = unpack()
    const tables = new DatabaseSync(join(folder, 'node.db'))
    const segments = redoSegments(tables, folder)
    const tip = Number(tables.prepare('SELECT max(height) AS tip FROM blocks').get()!.tip)
    tables.close()
    expect(segments.map(({ file }) => file).sort()).toEqual(['node.db-redo', 'node.db-redo2'])
    const store = openSqliteStore({ folder })
    onTestFinished(() => store.close())
    for (const { file, transactions } of segments) {
      expect(transactions.length, file).toBeGreaterThan(0)
      for (const { id, height, index } of transactions) {
        expect(height).toBeGreaterThan(tip)
        expect(store.transaction(id)).toMatchObject({ height, index })
      }
    }
  })

  test('[BK7] is refused without its second redo file', () => {
    const folder = unpack()
    rmSync(join(folder, 'node.db-redo2'))
    expect(() => openSqliteStore({ folder })).toThrow('is incomplete')
  })
})

test.each(WITH_FAULTS)('[BK10] a node of version $version knows its newest backup', async (release) => {
  const { dataFolder } = unpackReleased({ ...release, node: STOPPED }, temporaryFolder())
  const { height } = release.printed['verify node-backup'] as { height: number }
  expect(await readBackupNote(dataFolder)).toMatchObject({ height, maxAgeMs: 36_500 * DAY_MS })
})
