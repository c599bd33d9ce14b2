/** What a network stores from 0.5.0 on when its members give up blocks, and when its chain stalls under a module. */
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { NodeApplications } from '../../../node-runtime/src/daemon/chain/application/node-applications.ts'
import { LastBlock } from '../../../node-runtime/src/daemon/chain/snapshots/last-block.ts'
import { openChain } from '../../../node-runtime/src/daemon/host/open-chain.ts'
import { openSqliteStore } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { Progress } from '../../../node-runtime/src/ledger-tools/submit/progress.ts'
import { openArchive } from '../../../node-runtime/src/operator/archive/open-archive.ts'
import { verifyArchive } from '../../../node-runtime/src/operator/archive/verify-archive.ts'
import { verifyFolder } from '../../../node-runtime/src/operator/backup/verify-folder.ts'
import { storedNotices } from '../../../node-runtime/src/setup/config/stored-notices.ts'
import { trustAt, unpackPart, unpackReleased, WITH_FAULTS } from '../../support/released/folders.ts'
import { askKeptAuthority } from '../../support/released/kept-authority.ts'
import { testNode } from '../../support/test-node.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

const progress = () => {}

describe.each(WITH_FAULTS)('the continued chain of version $version', { timeout: 60_000 }, (release) => {
  const { continuation, outcomes } = release.continued
  const unpack = (part: string) => unpackPart(release, `continued/${part}`, temporaryFolder())
  const unpackNode = () => unpackReleased({ ...release, node: 'continued/c1-n1' }, temporaryFolder())

  test('[RC5] the node knows the continuation, and its folder verifies from genesis', async () => {
    const config = unpackNode()
    expect(trustAt(config).continuations).toMatchObject([continuation])
    // Lock files are not kept, and without one a restored folder counts as an untouched backup.
    openSqliteStore({ folder: config.dataFolder }).close()
    const { height } = await verifyFolder(config.dataFolder, { genesis: config.genesis, progress })
    expect(height).toBeGreaterThan(continuation.height)
  })

  test('[RC5] the control plane serves the continuation', async () => {
    expect(await askKeptAuthority(unpack('authority'), 'notices')).toMatchObject({ continuations: [expect.anything()] })
  })

  test('[AR6] the archive has the continued chain, and a folder with the given-up blocks', async () => {
    const [{ genesis, dataFolder }, archive] = [unpackNode(), unpack('archive')]
    const kept = await verifyArchive(await openArchive(archive, genesis), progress)
    expect(kept).toMatchObject({ first: { height: 1 }, gaps: [], damaged: [], givenUp: [] })
    expect(kept.last!.height).toBeGreaterThan(continuation.height)
    const aside = await openArchive(join(archive, 'given-up-1'), genesis, storedNotices(dataFolder))
    const { givenUp } = await verifyArchive(aside, progress)
    expect(givenUp).toHaveLength(aside.folder.files.length)
  })

  test.each([
    ['before.progress', 1],
    ['input.jsonl.progress', 0],
  ])('[RC5] by %s, `baton submit` sends %i transactions again', (name, count) => {
    const read = new Progress(join(unpack('submit'), name), 'a run')
    onTestFinished(() => read.close())
    expect(read.executed.total).toBe(1)
    expect(read.doubtedBy([continuation])).toHaveLength(count)
  })

  test('[LE55] the stalled node knows the outcomes of its last block, and the state before it', async () => {
    const config = unpackNode()
    const store = openSqliteStore({ folder: config.dataFolder })
    onTestFinished(() => store.close())
    const { chain } = openChain(config, (await NodeApplications.open(config)).application, store)
    const node = testNode({ config, store, state: () => ({ chain }) })
    node.status('chain', () => ({
      lastBlockMsAgo: null,
      stands: { since: node.clock.wallNow(), why: '', missing: [] },
    }))
    const { entries } = new LastBlock(node).undo(chain.tip.height)!
    expect(node.readStatus('outcomes')).toEqual(outcomes)
    const textOf = (value: Uint8Array | null) => Buffer.from(value ?? []).toString()
    const changes = entries.map(([key, before]) => [textOf(before), textOf(store.stateValue(String(key)))])
    expect(changes).toContainEqual([expect.stringContaining('overwritten'), expect.stringContaining('not certified')])
  })
})
