/** The real timers around a module with bugs, under the admission and the trial of the core, over a real store. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { SIGNATURE_BYTES } from '@baton/shared/base/codec/field-reader'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height } from '@baton/shared/base/ids'
import type { LogFields } from '@baton/shared/base/log'
import { finish, type LongWork } from '@baton/shared/base/long-work'
import { admitTransaction } from '@baton/shared/core/chain/blocks/admit-transaction'
import { objectionTo, Selection, Trial } from '@baton/shared/core/chain/blocks/trial'
import { genesisChain } from '@baton/shared/core/chain/chain'
import { decodeSigned, encodeTransaction } from '@baton/shared/core/chain/codec/transaction'
import { BlockState } from '@baton/shared/core/chain/execution/block-state'
import { runTransaction } from '@baton/shared/core/chain/execution/execute-transaction'
import { BOUND, Overrun } from '@baton/shared/core/chain/execution/module-bound'
import { answerYielding } from '@baton/shared/core/chain/proofs/queries'
import type { SignedTransaction } from '@baton/shared/core/chain/types'
import { membersOfGenesis } from '@baton/shared/formats/genesis/schema'
import { expect, onTestFinished, test, vi } from 'vitest'
import { ownAction } from '../../../node-runtime/src/client/index.ts'
import { readyTransaction } from '../../../node-runtime/src/client/sign.ts'
import { bounded } from '../../../node-runtime/src/daemon/chain/application/bounded.ts'
import { StoppableInstance } from '../../../node-runtime/src/daemon/chain/application/instances.ts'
import { loadModule } from '../../../node-runtime/src/daemon/chain/application/load.ts'
import { readModuleFile } from '../../../node-runtime/src/daemon/chain/application/module-file.ts'
import { accepted } from '../../../node-runtime/src/daemon/chain/snapshots/accepted.ts'
import { openSqliteStore } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { Snapshot } from '../../../node-runtime/src/daemon/store/stored-view.ts'
import { applicationIn, keyNamed, trialGenesis } from '../../../node-runtime/src/operator/application/trial-genesis.ts'
import { times } from '../../checks/long.ts'

const MODULE = readModuleFile(join(import.meta.dirname, '../../support/samples/hostile-module.mjs'))
const genesis = { ...trialGenesis(), application: (await applicationIn(MODULE.file)).name }
const PUT = { kind: 'put', key: 'r', value: 'v' } as const
const call = (name: string, n: number) => ownAction(name, { n })
vi.setConfig({ testTimeout: 60_000 })

/** A timer goes by the clock. On a busy host, a call may not get enough of the processor to be judged, and is made again. */
function judged<Result>(attempt: () => Result): Promise<Result> {
  return vi.waitFor(
    () => {
      const result = attempt()
      expect(JSON.stringify(result ?? null)).not.toContain('MODULE_BUSY')
      return result
    },
    { timeout: 50_000 },
  )
}

async function master(load = () => loadModule(MODULE, genesis)) {
  const folder = mkdtempSync(join(tmpdir(), 'baton-bounded-'))
  const reader = openSqliteStore({ folder })
  onTestFinished(() => {
    reader.close()
    rmSync(folder, { recursive: true })
  })
  const lines: LogFields[] = []
  const log = { error: (fields: LogFields) => void lines.push(fields) }
  const application = await bounded(await load(), { module: MODULE.hash, log, deaths: () => [], load })
  const bound = application[BOUND]!
  const chain = genesisChain(sha256, { members: membersOfGenesis(sha256, genesis), application, rules: 4, buckets: 16 })
  const [height, time] = [1 as Height, Date.parse(genesis.createdAt)]
  const context = { hash: sha256, reader, application }
  const trial = (date = time) => Trial.of(chain, date, context)!
  let sent = 0

  /** Each has a sender of its own. */
  function signed(...actions: readonly object[]): SignedTransaction {
    const sender = keyNamed(`sender ${sent++}`)
    const transaction = {
      network: chain.network,
      genesis: chain.genesis,
      sender,
      nonce: '1',
      until: height,
      actions,
    } as never
    const { bytes } = readyTransaction(transaction, encodeTransaction(transaction), new Uint8Array(SIGNATURE_BYTES))
    return accepted(decodeSigned(sha256, bytes))
  }

  function proposing(transactions: readonly SignedTransaction[], its = trial()) {
    const selection = new Selection(its)
    return selection.bounded(function* () {
      const taken: SignedTransaction[] = []
      for (const one of transactions) {
        if (selection.takes(one)) taken.push(one)
        yield
      }
      return { taken: taken.map(({ id }) => id), leftOut: selection.leftOut.map(({ objection }) => objection) }
    })
  }

  return {
    bound,
    lines,
    signed,
    trial,
    proposing,
    propose: (...transactions: SignedTransaction[]) => finish(proposing(transactions)),
    vote(...transactions: SignedTransaction[]) {
      const its = trial()
      return finish(its.bounded('vote', () => objectionTo(its, transactions)))
    },
    admit: (one: SignedTransaction) => admitTransaction(sha256, chain, one, reader, application),
    query: (path: string) => finish(bound.query(path, answerYielding(chain, path, context))),
    reused: (its: Trial, transactions: readonly SignedTransaction[]) =>
      its.runsOf(chain.tip, time, transactions).length,
    /** As in a decided block. */
    execute: (one: SignedTransaction) =>
      runTransaction(
        one,
        { id: one.id, height, index: 0, time, rules: 4 },
        new BlockState(reader, chain),
        application,
        null,
      ).receipt,
  }
}

const { ACTIONS } = (await import(MODULE.file)) as { ACTIONS: string[] }

test.each(ACTIONS)(
  '[LE53] a proposer leaves out a call of %s, and logs module, action, sender and transaction',
  async (name) => {
    const { signed, propose, lines } = await master()
    const [before, bad, after] = [signed(PUT), signed(call(name, 1e9)), signed(call(name, 1))]
    expect(await judged(() => propose(before, bad, after))).toMatchObject({
      taken: [before.id, after.id],
      leftOut: [{ code: 'MODULE_LIMIT', why: expect.stringMatching(`^${name} `) }],
    })
    const named = {
      event: 'module-limit',
      module: MODULE.hash,
      action: name,
      sender: bad.transaction.sender,
      transaction: bad.id,
    }
    await expect.poll(() => lines).toContainEqual(expect.objectContaining(named))
  },
)

test('[LE53] a voter refuses a block with an endless call, and an endless query is refused', async () => {
  const { signed, vote, query } = await master()
  expect((await judged(() => vote(signed(PUT), signed(call('loop', 1e9)))))?.why).toContain('MODULE_LIMIT')
  expect(await judged(() => query('loop/1'))).toMatchObject({ code: 'MODULE_LIMIT' })
})

test('[LE53] an endless `check` is refused at admission, and an `accept` that is endless on one date on that date', async () => {
  const { signed, admit, trial, proposing } = await master()
  const [endless, put] = [signed({ ...PUT, key: 'endless' }), signed(PUT)]
  expect(await judged(() => admit(put))).toMatchObject({ ok: true })
  expect(await judged(() => admit(endless))).toMatchObject({
    code: 'TRANSACTION_REJECTED',
    why: 'MODULE_LIMIT: put takes more than 400 ms',
  })
  const { leftOut } = await judged(() => finish(proposing([put], trial(Date.UTC(2096, 1, 29)))))
  expect(leftOut).toMatchObject([{ code: 'MODULE_LIMIT', why: 'accept takes more than 400 ms' }])
})

test('[LE53] a decided block runs to its end, also a call that this node has refused', async () => {
  const { signed, propose, execute } = await master()
  const [long, large] = [signed(call('slow', 450)), signed(call('hidden', 1e8))]
  expect(propose(long, large).taken).toEqual([])
  expect([execute(long), execute(large)]).toMatchObject([{ ok: true }, { ok: true }])
})

test('[LE53] a recursion that passes a trial in optimized code fits the stack of a node that has just started', async () => {
  const [hot, started] = [await master(), await master()]
  // A voter judges each call by itself, but a stop replaces its instance, which is then cold. So nothing is awaited.
  const fits = (n: number) => hot.vote(hot.signed(call('recursion', n))) === null
  for (let warm = 0; warm < 2_000; warm++) fits(200)
  let depth = 1_000
  while (fits(depth + 200)) depth += 200
  expect(depth).toBeGreaterThan(2_000)
  expect(started.execute(started.signed(call('recursion', depth)))).toMatchObject({ ok: true })
})

test('[LE53] an overflow that the module catches ends no node, wherever it falls, and the trial of a failure is not its result', async () => {
  const { signed, vote, trial, proposing, reused, execute } = await master()
  const deep = signed(call('deep-read', 5_000))
  const [its, block] = [trial(), [signed(PUT), deep]]
  await judged(() => finish(proposing(block, its)))
  expect([reused(its, block), execute(deep).ok]).toEqual([1, true])
  for (let n = 1_500; n < 6_000; n += times(1, 3)) vote(signed(call('deep-read', n)))
  expect(execute(signed(PUT)).ok).toBe(true)
})

test('[LE53] a read that is stopped leaves no transaction of the database open', () => {
  using database = new DatabaseSync(':memory:')
  const snapshot = new Snapshot(database)
  const exec = database.exec.bind(database)
  vi.spyOn(database, 'exec').mockImplementationOnce((statement) => {
    exec(statement)
    throw new RangeError('stopped')
  })
  expect(() => snapshot.hold()).toThrow('stopped')
  snapshot.hold()
  snapshot.release()
  expect(database.isTransaction).toBe(false)
})

test.each(['lazy', 'guarded'])(
  '[LE56] an endless call of %s gets into no block by what its stop has left behind',
  async (name) => {
    const { signed, propose, admit, execute, bound } = await master()
    const endless = () => signed(call(name, 1e9))
    expect([propose(endless(), endless()).taken, admit(endless()).ok, bound.isIntact]).toEqual([[], false, false])
    const honest = signed(call(name, 1))
    expect(execute(honest).ok).toBe(true)
    expect((await judged(() => propose(honest))).taken).toEqual([honest.id])
  },
)

test.each([
  ['once', 'propose'],
  ['once', 'vote'],
  ['guarded', 'vote'],
] as const)('[LE56] an instance in which %s was stopped approves no block (%s)', async (name, purpose) => {
  const { signed, propose, vote, bound } = await master()
  const approves = (one: SignedTransaction) => (purpose === 'vote' ? vote(one) === null : propose(one).taken.length > 0)
  const endless = () => signed(call(name, 1e9))
  expect([approves(endless()), bound.isIntact, approves(signed(PUT))]).toEqual([false, false, true])
  // This one ends in the stopped instance, and spoils the one that confirms it.
  expect([approves(endless()), approves(endless())]).toEqual([false, false])
  expect((await judged(() => propose(signed(PUT)))).taken).toHaveLength(1)
})

test('[LE56] however often both instances for trials were stopped, an innocent sender passes after 0.1 s', async () => {
  let loads = 0
  const { signed, vote, propose } = await master(() => loadModule(MODULE, genesis).finally(() => loads++))
  vi.useFakeTimers({ toFake: ['setTimeout', 'performance'] })
  // A busy host must not look like a module that is slow to load.
  vi.spyOn(process, 'threadCpuUsage').mockReturnValue({ user: 0, system: 0 })
  onTestFinished(() => void vi.useRealTimers().restoreAllMocks())
  for (let attack = 1; attack <= 30; attack++) {
    // The first call stops the second instance. The next one ends there, and stops the third.
    for (let count = 0; count < 5; count++) expect(vote(signed(call('huge-once', 1e9)))).not.toBeNull()
    expect(vote(signed(PUT))?.why).toContain('both instances')
    await new Promise(setImmediate)
    await vi.advanceTimersByTimeAsync(100)
    expect([loads, vote(signed(PUT)), propose(signed(call('huge-once', 1))).leftOut]).toEqual([
      3 + 2 * attack,
      null,
      [],
    ])
  }
})

test('[LE56] a module that is slow to load gets a tenth of the time for it, also if the load fails', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'performance'] })
  let loads = 0
  vi.spyOn(process, 'threadCpuUsage').mockImplementation(() => ({ user: 200_000 * loads, system: 0 }))
  onTestFinished(() => void vi.useRealTimers().restoreAllMocks())
  const instance = new StoppableInstance({} as never, async () =>
    ++loads % 2 === 0 ? ({} as never) : Promise.reject(),
  )
  for (let ms = 0; ms < 9_000; ms += 100) {
    instance.stopped('loop')
    await new Promise(setImmediate)
    await vi.advanceTimersByTimeAsync(100)
  }
  expect(loads).toBe(5)
})

test('[LE54 LE56] calls that are slow only in the instance that confirms them get no more time in a block', async () => {
  const { signed, propose } = await master()
  propose(signed(call('slow-once', 1e9)))
  const block = [signed(call('slow-once', 150)), signed(call('slow-once', 150))]
  expect(propose(...block).taken.length).toBeLessThan(2)
})

test('[LE56] a call that exceeds a limit keeps no other transaction out of its block, nor does the same call later', async () => {
  const { signed, propose } = await master()
  for (const name of ['huge', 'recursion', 'huge']) {
    const block = [signed(PUT), signed(call(name, 1e9)), signed(PUT)]
    expect(propose(...block).taken).toEqual([block[0]!.id, block[2]!.id])
  }
})

test('[LE54] a stranger gets no slow call of another sender refused for good', async () => {
  const { signed, propose, admit } = await master()
  propose(signed(call('slow', 1e9)))
  const honest = signed(call('slow', 40))
  expect(admit(honest)).toMatchObject({ code: 'BUSY' })
  expect(await judged(() => admit(honest))).toMatchObject({ ok: true })
})

test('[LE54] the action that has taken the time is suspect, and not the one in which the time ends', async () => {
  const { signed, propose, bound } = await master()
  const bad = signed(call('slow', 210), call('loop', 1e9))
  await judged(() => propose(bad))
  expect(['slow', 'loop'].map((name) => bound.suspects(signed(call(name, 1))))).toEqual([true, false])
})

test('[LE54] other actions pass a slow one, also while admissions come in between', async () => {
  const { signed, proposing, bound } = await master()
  const [slow, put] = [Array.from({ length: 20 }, () => signed(call('slow', 20))), signed(PUT)]
  const steps = proposing([...slow, put])
  let next = steps.next()
  for (; next.done !== true; next = steps.next()) finish(bound.sliced('admit', function* (): LongWork<void> {}))
  expect(next.value.taken).toContain(put.id)
  expect(next.value.taken.length).toBeLessThan(9)
})

test('[LE54] a voter refuses a block of many calls that each stay below the limit', async () => {
  const { signed, vote } = await master()
  const block = Array.from({ length: 60 }, () => signed(call('slow', 50)))
  expect((await judged(() => vote(...block)))?.why).toContain("too much of the block's time")
})

test('[LE54] queries that each stay below the limit do not keep a node busy', async () => {
  const { query } = await master()
  query('record/r')
  const began = process.threadCpuUsage()
  const answers = Array.from({ length: 100 }, (_, at) => query(`slow/${at}`))
  expect(process.threadCpuUsage(began).user / 1_000).toBeLessThan(4_000)
  expect(answers.at(-1)).toMatchObject({ code: 'MODULE_BUSY' })
  expect(query('record/r')).not.toBeInstanceOf(Overrun)
})
