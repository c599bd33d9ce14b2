/** The driver with the real machine of a master that is alone, over a disk whose syncs end when the test says so. */
import { setImmediate as turn } from 'node:timers/promises'
import type { NodeSend } from '@baton/shared/core/node/io'
import { sha256 } from '@baton/shared/crypto/hash-node'
import type { UnixMs } from '@baton/shared/ids'
import { expect, onTestFinished, test } from 'vitest'
import { Driver, type DriverPorts } from '../../../node-runtime/src/daemon/driver.ts'
import { World } from '../../support/world/world.ts'

/** It has written its proposal, and the disk syncs. */
async function proposing() {
  const world = new World({ clusters: 1, nodes: 1 })
  expect(world.run(10_000, () => world.masterOf('c1')?.state.consensus.kind === 'waiting')).toBe(true)
  const host = world.masterOf('c1')!
  const syncs: PromiseWithResolvers<void>[] = []
  const sent: NodeSend['s'][] = []
  const failures: unknown[] = []
  const store: DriverPorts['store'] = Object.assign(host.store, {
    commitWithoutSync() {},
    commitInBackground: () => syncs[syncs.push(Promise.withResolvers()) - 1]!.promise,
  })
  const driver = new Driver(host.state, {
    now: () => host.clock.now(),
    hash: sha256,
    store,
    application: world.application,
    perform(send, to) {
      sent.push(send.s)
      if (send.s !== 'getTransactions') return
      to.enqueue({ i: 'transactions', height: send.height, round: send.round, transactions: [], time: 1 as UnixMs })
    },
    checkStall() {},
    flush() {},
    executed() {},
    observe() {},
    rejected() {},
    fail: (error) => failures.push(error),
  })
  onTestFinished(() => driver.stop())
  driver.enqueue({ i: 'work' })
  await expect.poll(() => syncs.length).toBe(1)
  return { driver, sync: syncs[0]!, sent, failures }
}

test('[GU2] an act is signed after the sync of its record, and what came before the record does not wait', async () => {
  const { sync, sent } = await proposing()
  await turn()
  expect(sent).toEqual(['getTransactions'])
  sync.resolve()
  await expect.poll(() => sent).toContain('sign')
})

test('[GU1] the machine takes no step while the disk syncs', async () => {
  const { driver, sync } = await proposing()
  const taken = driver.take({ i: 'engine', ready: false })
  await turn()
  await turn()
  expect(driver.state.engineReady).toBe(true)
  sync.resolve()
  await taken
  expect(driver.state.engineReady).toBe(false)
})

test('[GU1] after a failed sync nothing is signed, and the node ends', async () => {
  const { sync, sent, failures } = await proposing()
  sync.reject(new Error('EIO'))
  await expect.poll(() => failures).toEqual([new Error('EIO')])
  expect(sent).not.toContain('sign')
})

test('[GU2] a node that has stopped during a sync signs nothing after it', async () => {
  const { driver, sync, sent } = await proposing()
  driver.stop()
  sync.resolve()
  await turn()
  expect(sent).not.toContain('sign')
})
