/** The driver with the real machine of a master that is alone, over a disk whose syncs end when the test says so. */
import { setImmediate as iteration } from 'node:timers/promises'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Instant, Ms, NodeId, UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { NodeInput, NodeSend } from '@baton/shared/core/node/io'
import type { NodeState } from '@baton/shared/core/node/state'
import type { Proposal, Vote } from '@baton/shared/formats/votes/messages'
import { expect, onTestFinished, test, vi } from 'vitest'
import { withMethods } from '../../../node-runtime/src/daemon/chain/application/with-methods.ts'
import { Driver, type DriverPorts } from '../../../node-runtime/src/daemon/driver.ts'
import { PEER_SAMPLES } from '../../support/samples/peer-samples.ts'
import { World } from '../../support/world/world.ts'
import { testInbox } from './test-inbox.ts'

/** It has written its proposal, and the disk syncs. */
async function proposing(transactions = 0) {
  const world = new World({ clusters: 1, nodes: 1 })
  expect(world.run(10_000, () => world.masterOf('c1')?.state.consensus.kind === 'waiting')).toBe(true)
  const host = world.masterOf('c1')!
  const syncs: PromiseWithResolvers<void>[] = []
  const sent: NodeSend['kind'][] = []
  const flushedAt: NodeState[] = []
  const failures: unknown[] = []
  /** Time passes only when the test says so, and a millisecond for each transaction. */
  const time = { passedMs: 0 }
  const execute: typeof world.application.execute = (...given) => {
    time.passedMs++
    return world.application.execute(...given)
  }
  const waiting = Array.from({ length: transactions }, (_, at) => world.submit(host.node, `key-${at}`))
  const store: DriverPorts['store'] = Object.assign(host.store, {
    commitWithoutSync: vi.fn(),
    isFlushDue: vi.fn(() => false),
    commitInBackground: () => syncs[syncs.push(Promise.withResolvers()) - 1]!.promise,
  })
  const driver: Driver = new Driver(host.state, {
    now: () => (host.clock.now() + time.passedMs) as Instant,
    hash: sha256,
    store,
    application: withMethods(world.application, { execute }),
    perform(send, to) {
      sent.push(send.kind)
      if (send.kind !== 'getTransactions') return
      to.enqueue({
        kind: 'transactions',
        height: send.height,
        round: send.round,
        transactions: waiting,
        time: 1 as UnixMs,
      })
    },
    checkStall() {},
    stepped() {},
    flush: () => void flushedAt.push(driver.state),
    observe() {},
    rejected() {},
    fail: (error) => failures.push(error),
  })
  onTestFinished(() => driver.stop())
  driver.enqueue({ kind: 'work' })
  await expect.poll(() => syncs.length).toBe(1)
  return { driver, sync: syncs[0]!, syncs, sent, failures, time, flushedAt, store }
}

const take = (driver: Driver, input: NodeInput) => new Promise<void>((resolve) => driver.enqueue(input, resolve))

test('[GU2] an act is signed after the sync of its log entry, and what came before the entry does not wait', async () => {
  const { sync, sent } = await proposing()
  await iteration()
  expect(sent).toEqual(['getTransactions'])
  sync.resolve()
  await expect.poll(() => sent).toContain('sign')
})

test('[GU1] the machine takes no step while the disk syncs', async () => {
  const { driver, sync } = await proposing()
  const taken = take(driver, { kind: 'engine', ready: false })
  await iteration()
  await iteration()
  expect(driver.state.mastership.engineReady).toBe(true)
  sync.resolve()
  await taken
  expect(driver.state.mastership.engineReady).toBe(false)
})

test('[GU1] after a failed sync nothing is signed, and the node ends', async () => {
  const { sync, sent, failures } = await proposing()
  sync.reject(new Error('EIO'))
  await expect.poll(() => failures).toEqual([new Error('EIO')])
  expect(sent).not.toContain('sign')
})

test('[API16] a batch without a promise is shown to readers of the folder at once, and is synced only if a flush is due', async () => {
  const { driver, sync, syncs, store } = await proposing()
  sync.resolve()
  await driver.committed
  vi.mocked(store.commitWithoutSync).mockClear()
  await take(driver, { kind: 'engine', ready: true })
  expect(store.commitWithoutSync).toHaveBeenCalled()
  expect(syncs).toHaveLength(1)
  vi.mocked(store.isFlushDue).mockReturnValue(true)
  await take(driver, { kind: 'engine', ready: true })
  expect(syncs).toHaveLength(2)
})

test('[GU2] a node that has stopped during a sync signs nothing after it', async () => {
  const { driver, sync, sent } = await proposing()
  driver.stop()
  sync.resolve()
  await iteration()
  expect(sent).not.toContain('sign')
})

test('a clean stop can wait until the outputs of the running commit have left', async () => {
  const { driver, sync, sent } = await proposing()
  setImmediate(sync.resolve)
  await driver.committed
  expect(sent).toContain('sign')
})

test('a timeout that fires during a commit is dropped when the committed step has ended it', async () => {
  const { driver, sync } = await proposing()
  driver.enqueue({ kind: 'timer', name: 'consensus:propose' })
  expect(driver.queued).toBe(1)
  sync.resolve()
  await driver.committed
  expect(driver.queued).toBe(0)
})

test('[EL2] a signed act passes the inputs that wait, but neither a stall nor an earlier act', async () => {
  const { driver, sync } = await proposing()
  const stepped = new Set<string>()
  let isQueued = false
  /** Notes when the driver first looks at it in the queue. */
  const noted = (name: string, input: object) =>
    new Proxy(input as NodeInput, {
      get(target, field) {
        if (isQueued) stepped.add(name)
        return Reflect.get(target, field)
      },
    })
  const signed = { kind: 'signed', token: { generation: 0, epoch: 0 } }
  const last = take(driver, noted('waiting', { kind: 'execute' }))
  driver.enqueue(noted('first', signed))
  driver.enqueue(noted('stall', { kind: 'stalled', ms: 1 }))
  driver.enqueue(noted('second', signed))
  sync.resolve()
  await driver.committed
  isQueued = true
  await last
  expect([...stepped]).toEqual(['stall', 'first', 'second', 'waiting'])
})

test('[EL1] a heartbeat that is due leaves before the inputs that wait', async () => {
  const { driver, sync, time, flushedAt } = await proposing()
  const { lastTickAt, config } = driver.state.election
  const taken = take(driver, { kind: 'engine', ready: false })
  time.passedMs += config.heartbeatMs
  sync.resolve()
  await taken
  expect(flushedAt.find(({ election }) => election.lastTickAt > lastTickAt)).toMatchObject({
    mastership: { engineReady: true },
  })
})

test('[EL11] a master beats in time while it works on a block for several heartbeat intervals', async () => {
  const { flushedAt, time, driver } = await proposing(90)
  const ticks = [...new Set(flushedAt.map(({ election }) => election.lastTickAt))]
  const gaps = ticks.slice(1).map((at, before) => at - ticks[before]!)
  expect(time.passedMs).toBeGreaterThan(2 * driver.state.election.config.heartbeatMs)
  expect(gaps).not.toEqual([])
  expect(Math.max(...gaps)).toBeLessThanOrEqual(driver.state.election.config.heartbeatMs + LIMITS.iterationMs)
})

test('[EL11] a master repeats its report while the disk syncs, if the arbiter asks', async () => {
  const { driver, sync, syncs, sent } = await proposing()
  const reports = () => sent.filter((kind) => kind === 'report').length
  const { cluster } = driver.state.config.election
  const { token } = driver.state.guard
  const signed = { ...token, cluster, signature: new Uint8Array(64) }
  const [proposal, vote] = driver.state.log.acts.slice(-2).map(({ content }) => ({ ...content, ...signed }))
  driver.enqueue({ kind: 'wantReport' })
  driver.enqueue({ kind: 'signed', token, signed: { kind: 'proposal', proposal: proposal as unknown as Proposal } })
  driver.enqueue({ kind: 'signed', token, signed: { kind: 'vote', vote: vote as unknown as Vote } })
  sync.resolve()
  await expect.poll(() => syncs.length).toBe(2)
  const before = reports()
  driver.enqueue({ kind: 'wantReport' })
  await expect.poll(reports).toBeGreaterThan(before)
})

test('[LM5] while the disk syncs, a peer that floods has only its share of the queue, and none of its messages is lost', async () => {
  const { driver, sync, failures } = await proposing()
  const reached: string[] = []
  const heights: number[] = []
  const { send } = testInbox({
    enqueue(input, taken) {
      if (input.kind === 'peer' && input.message.t === 'wantHeight') heights.push(input.message.height)
      driver.enqueue(input, taken)
    },
    reached: (limit) => reached.push(limit),
  })
  const before = driver.queued
  const sent = Array.from({ length: 1_000 }, (_, at) => at + 1)
  for (const height of sent) send('c2-n1' as NodeId, { ...PEER_SAMPLES.wantHeight, height })
  send('c2-n1' as NodeId, PEER_SAMPLES.heartbeat)
  send('c3-n1' as NodeId, PEER_SAMPLES.getBlocks)
  expect(driver.queued - before).toBe(LIMITS.linkInputs + 2)
  expect(reached).toEqual(Array(sent.length - LIMITS.linkInputs).fill('peer-messages'))
  sync.resolve()
  await expect.poll(() => heights).toEqual(sent)
  expect(failures).toEqual([])
})

test('[LM5] the shares of all links stay below the bound of the queue', () => {
  // A link has two lines, and the last message of a line may make two inputs.
  const share = 2 * (LIMITS.linkInputs + 1)
  expect(LIMITS.clusters * LIMITS.nodesPerCluster * share).toBeLessThan(0.9 * LIMITS.driverInputs)
})

test('[EL2] a full queue still takes the report of a stall', async () => {
  const { driver, failures } = await proposing()
  while (driver.queued < LIMITS.driverInputs) driver.enqueue({ kind: 'wantReport' })
  driver.enqueue({ kind: 'stalled', ms: 1_000 as Ms })
  expect([driver.queued, failures]).toEqual([LIMITS.driverInputs + 1, []])
  driver.stop()
})

test('[LM5] a node whose queue is full ends, and does not go on without an input', async () => {
  const { driver, sync, sent, failures } = await proposing()
  while (driver.queued < LIMITS.driverInputs) driver.enqueue({ kind: 'wantReport' })
  expect(failures).toEqual([])
  driver.enqueue({ kind: 'wantReport' })
  expect(failures).toMatchObject([{ message: expect.stringContaining('a write to the disk does not end') }])
  sync.resolve()
  await driver.committed
  expect([driver.queued, sent.includes('sign')]).toEqual([LIMITS.driverInputs, false])
})
