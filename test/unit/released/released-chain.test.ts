/** The chain that a released version has stored, and what it has stored beside the chain. */

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { toBase64Url } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import type { Hash, Height } from '@baton/shared/base/ids'
import { finish } from '@baton/shared/base/long-work'
import type { Result } from '@baton/shared/base/result'
import { openTransactions } from '@baton/shared/core/chain/blocks/open-transactions'
import { blockTransaction, decodeStoredBlock } from '@baton/shared/core/chain/codec/block'
import { decodeReceipt } from '@baton/shared/core/chain/codec/receipt'
import { transactionId } from '@baton/shared/core/chain/codec/transaction'
import { executeBlock } from '@baton/shared/core/chain/execution/execute-block'
import { firstBlock } from '@baton/shared/core/chain/state/first-block'
import { verifyCredential } from '@baton/shared/trust/credential'
import { peekNotice } from '@baton/shared/trust/notices'
import { describe, expect, onTestFinished, test } from 'vitest'
import { type BatonClient, loadKey } from '../../../node-runtime/src/client/index.ts'
import { TransactionIndex } from '../../../node-runtime/src/daemon/chain/api-thread/transaction-index.ts'
import { loadApplication } from '../../../node-runtime/src/daemon/chain/application/load.ts'
import { openChain } from '../../../node-runtime/src/daemon/host/open-chain.ts'
import { openIndexFile } from '../../../node-runtime/src/daemon/store/index-file.ts'
import { openSqliteStore } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { readLines } from '../../../node-runtime/src/ledger-tools/input/lines.ts'
import { PaymentChecks } from '../../../node-runtime/src/ledger-tools/submit/payment-checks.ts'
import { planOf } from '../../../node-runtime/src/ledger-tools/submit/plan.ts'
import { resume } from '../../../node-runtime/src/ledger-tools/submit/resume.ts'
import { NodeNotices } from '../../../node-runtime/src/setup/identity/node-notices.ts'
import { MemoryStore } from '../../support/memory-store.ts'
import { ANSWERED, RELEASED, trustAt, unpackPart, unpackReleased } from '../../support/released/folders.ts'
import { isAtLeast, RELEASES, type Release } from '../../support/released/releases.ts'
import { startedJobs } from '../../support/started-jobs.ts'
import { answerQuery } from '../../support/whole-forms.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'
import { storedBlocksOf, UNWATCHED } from '../daemon/stored-blocks.ts'

/** A node that was stopped. */
const STOPPED = 'c2-n2'

function valueIn<Value>(result: Result<Value>): Value {
  if (!result.ok) throw new Error(result.why)
  return result.value
}

async function open(release: Release, node: string) {
  const config = unpackReleased({ ...release, node }, temporaryFolder())
  const store = openSqliteStore({ folder: config.dataFolder })
  onTestFinished(() => store.close())
  const application = await loadApplication(config)
  return { config, store, application, ...openChain(config, application, store) }
}

test.each(RELEASES)(
  'the blocks of version $version, executed again, have the results that it stored',
  async (release) => {
    const { config, store, application, genesisState } = await open(release, STOPPED)
    const reader = new MemoryStore()
    const trust = trustAt(config)
    let chain = genesisState
    for (let height = 1; height <= store.tip(); height += 1) {
      const { bytes, certificate, result } = store.block(height as Height)!
      const block = valueIn(decodeStoredBlock(sha256, bytes))
      const transactions = valueIn(openTransactions(sha256, block.transactions))
      const verified = await Promise.all(block.credentials.map((each) => verifyCredential(trust, each)))
      const decided = { block, transactions, masterships: verified.map(valueIn), certificate }
      const executed = executeBlock(chain, decided, { hash: sha256, reader, application })
      expect(executed.result, `height ${height}`).toBe(result)
      reader.apply(executed.writes)
      chain = executed.chain
    }
    expect(chain.tip.height).toBeGreaterThan(1)
  },
)

describe.each(ANSWERED)('version $version', (release) => {
  const nodes = RELEASED.filter(({ version }) => version === release.version).map(({ node }) => node)

  test.each(nodes)('the state of %s answers queries as before', async (node) => {
    const { chain, store, application } = await open(release, node)
    const context = { hash: sha256, reader: store, application }
    const answers = Object.keys(release.queries).map((path) => [path, valueIn(answerQuery(chain, path, context)).value])
    expect(Object.fromEntries(answers)).toEqual(release.queries)
    expect(release.queries['record/line/1']).toMatchObject({ version: 2, value: 'changed' })
  })

  test.each(nodes)('[HI3] no block of %s counts as damaged', async (node) => {
    const { chain, store } = await open(release, node)
    const blocks = storedBlocksOf(store, chain.members)
    for (let height = firstBlock(store); height <= store.tip(); height++) {
      expect(finish(blocks.whole(height))?.parts.height).toBe(height)
    }
  })

  test.each(nodes)('the search index of %s finds the same transactions', async (node) => {
    const { config, store } = await open(release, node)
    const folder = config.dataFolder
    // Before 0.7.0, an index has no checksums (HI3), so it is made anew.
    const file = openIndexFile(folder, 'current')
    expect(file.indexed !== null).toBe(isAtLeast(release, '0.7.0'))
    file.close()
    const warnings: unknown[] = []
    const log = { warn: (warning: unknown) => void warnings.push(warning) }
    const index = new TransactionIndex({ folder, reader: store, log, ...UNWATCHED })
    onTestFinished(() => index.stop())
    index.start(startedJobs())
    for (const { search, places } of release.searches) {
      await expect.poll(() => finish(index.find(search, null, 100)).places).toEqual(places)
    }
    expect(warnings).toEqual([])
  })

  test('[ID1, ID8] the notices of a node still revoke a key and replace that of an owner', () => {
    const { genesis, dataFolder } = unpackReleased({ ...release, node: STOPPED }, temporaryFolder())
    const notices = new NodeNotices({ genesis, dataFolder, onTaken: () => {} })
    expect(notices.trust.clusters[0]?.ownerKeys).toContain(release.publicKeys.owner)
    const revoked = notices.all().flatMap((statement) => {
      const notice = valueIn(peekNotice(statement))
      if (notice.kind !== 'revocation' || notice.payload.subject.kind !== 'node') return []
      return notices.revocations.of({ cluster: notice.payload.cluster, key: notice.payload.subject.key })
    })
    // The new owner key has signed the revocation again.
    expect([...new Set(revoked)]).toMatchObject([{ subject: { node: 'c1-n3' }, reason: 'sold' }])
  })

  test('[CLI22] an interrupted submission resumes with the transactions that are in the chain already', async () => {
    const { store, origin, chain } = await open(release, STOPPED)
    const folder = unpackPart(release, 'submit', temporaryFolder())
    const [input, file] = [join(folder, 'input.jsonl'), join(folder, 'input.jsonl.progress')]
    // The file is only appended to, so this is what a crash before the outcome of the last transaction leaves. 0.2.0 has an outcome for each line.
    const whole = readFileSync(file, 'utf8').split(/(?<=\n)/)
    const end = release.version === '0.2.0' ? -6 : whole.findLastIndex((line) => line.startsWith('{"done"'))
    writeFileSync(file, whole.slice(0, end).join(''))
    const storedAs = (id: string) => {
      const stored = store.transaction(id as Hash)
      if (stored === null) throw new Error('a line was signed as another transaction')
      const bytes = blockTransaction(store.block(stored.height)!.bytes, stored.index)!
      return { signed: toBase64Url(bytes), receipt: valueIn(decodeReceipt(stored.receipt)) }
    }
    const { network, genesis } = origin.members
    const client = {
      chainFacts: async () => ({ network, genesis, rules: release.rules, height: chain.tip.height }),
      // The last transaction is still on its way.
      transaction: async (id: string) => {
        if (whole.findLast((line) => line.startsWith('{"sent"'))!.includes(id))
          throw new BatonError('NOT_FOUND', 'it waits for a block')
        return storedAs(id)
      },
      submit: async (bytes: Uint8Array) => storedAs(transactionId(sha256, bytes)),
    } as unknown as BatonClient
    const lines = () => readLines(input)
    const pair = await loadKey(join(folder, 'client.key.json'))
    const terminal = { tell: expect.unreachable, confirm: expect.unreachable }
    const resumed = await resume({
      file: input,
      options: {},
      isPipe: false,
      isSealed: false,
      client,
      pair,
      plan: await planOf(lines(), pair.publicKey, new PaymentChecks({}, {}, null)),
      lines,
      terminal,
    })
    await resumed.close(true)
    expect([resumed.doneBefore.total, resumed.settled.size]).toEqual([8, 4])
  })
})
