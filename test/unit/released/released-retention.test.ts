/** The data folders of released versions are archived, dropped and compacted. */
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { firstBlock } from '@baton/shared/core/chain/state/first-block'
import { RecordsAndTransfers } from '@baton/shared/core/ledger/built-in/records-and-transfers'
import { expect, test } from 'vitest'
import { StoredBlocks } from '../../../node-runtime/src/daemon/chain/api-thread/stored-blocks.ts'
import { openChain } from '../../../node-runtime/src/daemon/host/open-chain.ts'
import { compactDatabase } from '../../../node-runtime/src/daemon/store/compact-database.ts'
import { openSqliteStore } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { openArchive } from '../../../node-runtime/src/operator/archive/open-archive.ts'
import { verifyArchive } from '../../../node-runtime/src/operator/archive/verify-archive.ts'
import { verifyFolder } from '../../../node-runtime/src/operator/backup/verify-folder.ts'
import { storedNotices } from '../../../node-runtime/src/setup/config/stored-notices.ts'
import { useLimits } from '../../support/limits.ts'
import { RELEASED, unpackReleased } from '../../support/released/folders.ts'
import { archiveAll } from '../retention/archived.ts'
import { dropSome, freshFolder } from '../retention/long-chain.ts'

const ONE_OF_EACH = [...new Map(RELEASED.map((held) => [held.version, held])).values()]

test.each(ONE_OF_EACH)('[RT2, AR1] the blocks of $version go into an archive', { timeout: 60_000 }, async (held) => {
  useLimits({ blocksKept: 2 })
  const config = unpackReleased(held, join(freshFolder(), 'node'))
  const { genesis, dataFolder } = config
  const [store, folder] = [openSqliteStore({ folder: dataFolder }), freshFolder()]
  const { chain } = openChain(config, new RecordsAndTransfers(genesis), store)
  const blocks = new StoredBlocks({ hash: sha256, reader: store, checkSignatures() {}, failed() {} })
  const ports = { folder, writer: 'n1', genesis, reader: store, blocks, fileBytes: 1e9, everyMs: 1e9 }
  await archiveAll({ ...ports, notices: () => storedNotices(dataFolder), goesOn() {}, passedOver() {} })
  const archived = await verifyArchive(await openArchive(folder, genesis), () => {})
  expect(archived).toMatchObject({ blocks: chain.tip.height - 1, gaps: [], damaged: [] })
  while (dropSome(store, chain, { excessBytes: 1e9 }) > 0);
  expect(firstBlock(store)).toBe(held.rules === 1 ? 1 : chain.tip.height - 1)
  store.close()
  compactDatabase(dataFolder)
  expect(await verifyFolder(dataFolder, { genesis, progress() {} })).toMatchObject({ height: chain.tip.height })
})
