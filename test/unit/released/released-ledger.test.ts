/** What a node stores from 0.4.0 on: a split bucket, agreed modules, a sealed record, and an archive in place of its old blocks. */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height } from '@baton/shared/base/ids'
import { readArchived } from '@baton/shared/core/chain/retention/copies'
import { isBranch } from '@baton/shared/core/chain/state/branch'
import { firstBlock } from '@baton/shared/core/chain/state/first-block'
import { assert, describe, expect, onTestFinished, test } from 'vitest'
import { loadReadingKey, openValue, verifyDisclosure, verifyProofFile } from '../../../node-runtime/src/client/index.ts'
import { exportOf } from '../../../node-runtime/src/daemon/chain/application/load.ts'
import { readInstalled } from '../../../node-runtime/src/daemon/chain/application/module-folder.ts'
import { NodeApplications } from '../../../node-runtime/src/daemon/chain/application/node-applications.ts'
import { isOtherArchive } from '../../../node-runtime/src/daemon/chain/archive/identity.ts'
import { isInSeries } from '../../../node-runtime/src/daemon/chain/retention/backup-note.ts'
import { openChain } from '../../../node-runtime/src/daemon/host/open-chain.ts'
import { openSqliteStore } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { Progress } from '../../../node-runtime/src/ledger-tools/submit/progress.ts'
import { openArchive } from '../../../node-runtime/src/operator/archive/open-archive.ts'
import { verifyArchive } from '../../../node-runtime/src/operator/archive/verify-archive.ts'
import { verifyFolder } from '../../../node-runtime/src/operator/backup/verify-folder.ts'
import type { ApplicationModule } from '../../../node-runtime/src/setup/application-module.ts'
import { CROWD } from '../../support/reference-tree.ts'
import {
  unpackPart,
  unpackReleased,
  WITH_FAULTS,
  WITH_GUARDED,
  WITH_REPAIRS,
  WITH_VERSION_4,
} from '../../support/released/folders.ts'
import { answerQuery, verifyAnswer } from '../../support/whole-forms.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

const SEALED = { key: 'loan/7', text: 'rate 3.15' }
const progress = () => {}

describe.each(WITH_VERSION_4)('the ledger of version $version', { timeout: 60_000 }, (release) => {
  const { modules, queries, printed, archiveFolder } = release.ledger
  const unpack = (part: string) => unpackPart(release, `ledger/${part}`, temporaryFolder())
  const unpackNode = () => unpackReleased({ ...release, node: 'ledger/c1-n1' }, temporaryFolder())

  async function open() {
    const config = unpackNode()
    const store = openSqliteStore({ folder: config.dataFolder })
    onTestFinished(() => store.close())
    const applications = await NodeApplications.open(config)
    const { chain } = openChain(config, applications.application, store)
    const ask = (path: string) => {
      const answer = answerQuery(chain, path, { hash: sha256, reader: store, application: applications.next(chain) })
      assert(answer.ok, path)
      return answer.value
    }
    const exported = () => exportOf(readInstalled(config.dataFolder, modules[0]!.module)) as Promise<ApplicationModule>
    return { genesis: config.genesis, store, applications, chain, ask, exported }
  }

  test('its state answers queries as before', async () => {
    const { ask } = await open()
    expect(Object.fromEntries(Object.keys(queries).map((path) => [path, ask(path).value]))).toEqual(queries)
  })

  test('[LE51, LE52] each record of a split bucket is proven, and a saved proof stays valid', async () => {
    const { genesis, store, chain, ask, exported } = await open()
    expect(isBranch(store.bucketLeaves(0)!)).toBe(true)
    for (const key of CROWD) {
      const { value, proof } = ask(`record/${key}`)
      expect(value).toMatchObject({ value: key })
      expect(proof!.state.siblings).toHaveLength(5)
      expect(verifyAnswer(sha256, chain.tip.result, proof!)).toBe(true)
    }
    const saved = readFileSync(join(unpack('files'), 'split-proof.json'), 'utf8')
    const statement = await verifyProofFile(saved, { genesis, application: await exported() })
    expect(statement.shows).toMatchObject({ value: { value: CROWD[0] } })
  })

  test('[LE38] the node has both agreed modules, and goes on with the second', async () => {
    const { applications, chain } = await open()
    expect(modules).toHaveLength(2)
    expect([...applications.modules.keys()]).toEqual(modules.map(({ module }) => module))
    expect(chain.votes.modules?.agreed).toEqual(modules.slice(1))
    expect(applications.next(chain)).toBe(applications.modules.get(modules[1]!.module))
  })

  test('[BK3, LE38] the blocks of its backup, each executed with the module of its height, have the stored results', async () => {
    // Only the second module counts handovers.
    expect(queries['shipment/first']).not.toHaveProperty('handovers')
    expect(queries['shipment/second']).toMatchObject({ handovers: 1 })
    const verified = await verifyFolder(unpack('backup'), { genesis: unpackNode().genesis, execute: true, progress })
    expect(verified).toMatchObject({ stateProof: { kind: 'execution' }, blocks: verified.height })
    expect(printed.backup).toMatchObject({ height: verified.height, results: verified.results })
    expect(verified.height).toBeGreaterThan(modules[1]!.from)
  })

  test('[SE2, SE6] its sealed record opens with the reading key, and the disclosure verifies', async () => {
    const { genesis, ask, exported } = await open()
    const files = unpack('files')
    const { value } = ask(`record/${SEALED.key}`).value as { value: string }
    expect(value).not.toContain(SEALED.text)
    const readingKey = await loadReadingKey(join(files, 'reading.key.json'))
    expect(await openValue(genesis, { key: SEALED.key, value }, readingKey)).toMatchObject({ text: SEALED.text })
    const disclosure = readFileSync(join(files, 'disclosure.json'), 'utf8')
    expect(await verifyDisclosure(disclosure, { genesis, application: await exported() })).toMatchObject(SEALED)
  })

  test('[RT1, AR3] the archive has every block that the node has dropped', async () => {
    const { genesis, store } = await open()
    expect(firstBlock(store)).toBeGreaterThan(modules[1]!.from)
    expect(store.block(1 as Height)).toBeNull()
    const archived = await verifyArchive(await openArchive(unpack('archive'), genesis), progress)
    expect(archived).toMatchObject({ first: { height: 1 }, gaps: [], damaged: [], foreign: [] })
    expect(printed.archive).toMatchObject({ blocks: archived.blocks, transactions: archived.transactions })
    expect(archived.last!.height).toBeGreaterThanOrEqual(firstBlock(store) - 1)
    expect(readArchived(store, archiveFolder)).toEqual({ from: 1, to: archived.last!.height })
  })

  test('[BK3] its folder verifies without the dropped blocks', async () => {
    const { genesis, dataFolder } = unpackNode()
    const { lacks } = await verifyFolder(dataFolder, { genesis, progress })
    expect(lacks).toEqual({ from: 1, to: firstBlock((await open()).store) - 1 })
  })
})

test.each(WITH_FAULTS)(
  '[AR7] a node of version $version tells its archive from an empty mount point',
  async (release) => {
    const { dataFolder } = unpackReleased({ ...release, node: 'ledger/c1-n1' }, temporaryFolder())
    const archive = unpackPart(release, 'ledger/archive', temporaryFolder())
    // The note has the path at which the archive was written.
    const note = join(dataFolder, 'archive.id')
    writeFileSync(note, readFileSync(note, 'utf8').replace(release.ledger.archiveFolder, archive))
    expect(await isOtherArchive(archive, dataFolder)).toBe(false)
    rmSync(archive, { recursive: true })
    expect(await isOtherArchive(archive, dataFolder)).toBe(true)
  },
)

test.each(WITH_REPAIRS)(
  '[BK9] the series of version $version is recognised, and the backup in it verifies',
  { timeout: 60_000 },
  async (release) => {
    const { genesis, node } = unpackReleased({ ...release, node: 'ledger/c1-n1' }, temporaryFolder())
    const series = unpackPart(release, 'ledger/series', temporaryFolder())
    const names = readdirSync(series).filter((name) => isInSeries(`${genesis.network}-${node}`, name))
    expect(names).toHaveLength(1)
    const { height } = await verifyFolder(join(series, names[0]!), { genesis, execute: false, progress })
    expect(height).toBeGreaterThan(release.ledger.modules[1]!.from)
  },
)

test.each(WITH_GUARDED)('the progress file of version $version shows that its records were sealed', (release) => {
  const read = new Progress(
    join(unpackPart(release, 'ledger/files', temporaryFolder()), 'loan.jsonl.progress'),
    'a run',
  )
  onTestFinished(() => read.close())
  expect([read.isSealed, read.executed.total]).toEqual([true, 1])
})
