/** The memory that a node keeps for finished requests: after a hundred thousand requests as much as after a few. */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height } from '@baton/shared/base/ids'
import { encodeReceipt } from '@baton/shared/core/chain/codec/receipt'
import { transactionId } from '@baton/shared/core/chain/codec/transaction'
import type { Receipt } from '@baton/shared/core/chain/types'
import type { PeerMessage } from '@baton/shared/formats/peer-messages'
import { expect, onTestFinished, test } from 'vitest'
import { TimeSlices } from '../../../node-runtime/src/api/time-slices.ts'
import { signPut } from '../../../node-runtime/src/client/sign.ts'
import { TransactionProofs } from '../../../node-runtime/src/daemon/chain/api-thread/transaction-proofs.ts'
import { Mempool } from '../../../node-runtime/src/daemon/chain/transactions/mempool.ts'
import { Submissions } from '../../../node-runtime/src/daemon/chain/transactions/submissions.ts'
import { StoredReceipts } from '../../../node-runtime/src/daemon/chain/verification/stored-receipts.ts'
import { ed25519Verifier } from '../../../node-runtime/src/daemon/chain/verifier/verifier.ts'
import { openSqliteStore } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { times } from '../../checks/long.ts'
import { OUTSIDER } from '../../support/samples/fixed-network.ts'
import { encodeSigned } from '../../support/whole-forms.ts'
import { settledWorld } from '../../support/world/settled.ts'
import { storedBlocksOf } from './stored-blocks.ts'

const PER_BLOCK = 500
/** One map entry per forwarded transaction, which is a fifth of them, would exceed this. */
const BYTES_PER_REQUEST = 12

const world = settledWorld()
const proven = world.submit('c1-n1', 'key').id
world.run(2_000, () => world.acknowledged.has(proven))
const master = world.masterOf('c1')!
const standby = world.host(master.node === 'c1-n1' ? 'c1-n2' : 'c1-n1')
const { network } = world.genesis

setFlagsFromString('--expose-gc')
const collectGarbage = runInNewContext('gc') as () => void
/** The heap size covers everything that is kept, also by mistake. */
function heapBytes(): number {
  collectGarbage()
  return process.memoryUsage().heapUsed
}

/** A node with its chain on disk, so that executed blocks are not in its memory. */
function daemon() {
  const folder = mkdtempSync(join(tmpdir(), 'baton-held-'))
  const store = openSqliteStore({ folder })
  const slices = new TimeSlices()
  const mempool = new Mempool()
  const sent: Extract<PeerMessage, { t: 'submit' }>[] = []
  const node = { is: standby }
  let height = 0
  const submissions = new Submissions({
    state: () => node.is.state,
    application: world.application,
    hash: sha256,
    mempool,
    reader: store,
    receipts: new StoredReceipts(sha256, store, () => world.now),
    verifier: ed25519Verifier(),
    send: (_, message) => sent.push(message as never) > 0,
    spread: () => {},
    hasWork: () => {},
    slices,
  })
  onTestFinished(() => {
    submissions.stop()
    store.close()
    rmSync(folder, { recursive: true })
  })
  function execute(all: readonly Uint8Array[]): readonly Receipt[] {
    height++
    const receipts = all.map((bytes, index): Receipt => {
      return { id: transactionId(sha256, bytes), height: height as Height, index, ok: true }
    })
    store.apply(receipts.map((each) => ({ kind: 'transaction', ...each, receipt: encodeReceipt(each) })))
    store.flush()
    mempool.remove(receipts.map(({ id }) => id))
    submissions.executed(height as Height, receipts)
    return receipts
  }
  return { submissions, mempool, slices, sent, node, execute, held: () => submissions.held(height as Height) }
}

type Daemon = ReturnType<typeof daemon>
let nonce = 0

/** Transactions of a standby's clients, which its master answers. */
async function forwarded({ submissions, sent, execute }: Daemon): Promise<void> {
  const all = Array.from({ length: PER_BLOCK }, () => {
    const action = { kind: 'put', key: 'k', value: 'v' } as const
    return encodeSigned({ network, sender: OUTSIDER.publicKey, nonce: String(nonce++), action }, new Uint8Array(64))
  })
  const answers = all.map((bytes) => submissions.submit(bytes))
  const receipts = execute(all)
  for (const [index, { request }] of sent.splice(0).entries()) {
    const outcome = { ok: true, receipt: encodeReceipt(receipts[index]!) } as const
    submissions.onPeer(master.node, { t: 'submitResult', request, outcome })
  }
  await Promise.all(answers)
}

/** Transactions from the clients of this master and of other masters. */
async function acknowledged({ submissions, mempool, execute, held }: Daemon): Promise<void> {
  const put = () => signPut({ network, pair: OUTSIDER }, { key: 'k', value: 'v' })
  const all = (await Promise.all(Array.from({ length: PER_BLOCK }, put))).map(({ bytes }) => bytes)
  const answers = all.slice(1).map((bytes) => submissions.submit(bytes))
  await submissions.receive(all.slice(0, 1))
  await expect.poll(() => mempool.size).toBe(PER_BLOCK)
  execute(all)
  held()
  await Promise.all(answers)
}

async function read({ slices }: Daemon, proofs: TransactionProofs): Promise<void> {
  let answers = 0
  for (let n = 0; n < PER_BLOCK; n++) {
    if ((await slices.run(`reader ${n}`, proofs.prove(proven)))?.id === proven) answers++
  }
  expect(answers).toBe(PER_BLOCK)
}

/** 100,000 in `.ci/run`. */
const REQUESTS = times(100_000, 20_000)

test('[API10] after a hundred thousand requests, a node keeps nothing of them in memory', async () => {
  const node = daemon()
  const proofs = new TransactionProofs(sha256, master.store, storedBlocksOf(master.store))
  async function serve(requests: number): Promise<void> {
    const blocks = requests / PER_BLOCK
    node.node.is = standby
    for (let n = 0; n < blocks * 0.2; n++) await forwarded(node)
    node.node.is = master
    node.submissions.mastershipChanged()
    for (let n = 0; n < blocks * 0.02; n++) await acknowledged(node)
    for (let n = 0; n < blocks * 0.78; n++) await read(node, proofs)
  }
  // Compiled code and caches grow at first, whatever the number of requests that follows.
  await serve(30_000)
  const before = heapBytes()
  await serve(REQUESTS)
  expect([node.submissions.open, node.mempool.size, node.slices.waiting]).toEqual([0, 0, 0])
  expect((heapBytes() - before) / REQUESTS).toBeLessThan(BYTES_PER_REQUEST)
}, 120_000)
