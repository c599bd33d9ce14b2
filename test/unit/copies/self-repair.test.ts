/** The daemon's part of a self-repair, on a node with the blocks 1 to 3 whose peer has six. */

import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Hash } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { NoticeBook } from '@baton/shared/trust/notice-book'
import { expect, onTestFinished, test, vi } from 'vitest'
import { noteFirst } from '../../../node-runtime/src/daemon/chain/application/module-folder.ts'
import { Copies } from '../../../node-runtime/src/daemon/chain/retention/copies.ts'
import { StateTaker } from '../../../node-runtime/src/daemon/chain/snapshots/state-taker.ts'
import { DATABASE_FILE } from '../../../node-runtime/src/daemon/store/schema.ts'
import { ASIDES_MAX, repairedAt, usableAsides } from '../../../node-runtime/src/daemon/store/set-aside.ts'
import { adoptStateFile } from '../../../node-runtime/src/daemon/store/state-file.ts'
import { useLimits } from '../../support/limits.ts'
import { testNode } from '../../support/test-node.ts'
import { type Alter, KEEPS_ALL, linkedTo, stateOf } from '../daemon/snapshots/donor.ts'
import { freshFolder } from '../retention/long-chain.ts'
import { chainIn, GENESIS } from './stored.ts'

interface Scene {
  readonly hasArbiter?: boolean
  readonly aheadMin?: number
  readonly alter?: Alter
}

async function wrongNode({ hasArbiter = true, aheadMin = 100, alter }: Scene = {}) {
  const [folder, dataFolder] = [freshFolder(), freshFolder()]
  const [donor, { store, chain }] = [await chainIn(folder, { to: 5 }), await chainIn(dataFolder, { to: 3 })]
  for (const one of [donor.store, store]) onTestFinished(() => one.close())
  await donor.decide()
  const token = { generation: 0, epoch: 1 }
  const master = { linkUp: true, asMaster: { at: 0, token }, heartbeat: { height: 6 } }
  const state = {
    ...stateOf(chain, 6),
    config: { election: { cluster: 'c1' } },
    delivery: { told: new Map() },
    election: {
      config: { suspectAfterMs: Number.POSITIVE_INFINITY },
      authority: { linkUp: hasArbiter },
      view: { frozen: null },
      own: { node: 'c1-1', token },
      peers: new Map([['c1-1', master]]),
      log: { complete: false },
    },
    results: { verifying: null, damage: null, differing: { at: 4, ofResultSince: -1e6 } },
  }
  const giving = { ...donor, folder, trust: new NoticeBook(GENESIS).trust, changes: [] }
  const { node, questions, stop } = linkedTo(giving, alter, { config: { dataFolder }, store, state: () => state })
  onTestFinished(stop)
  const restart = vi.fn()
  const taker = new StateTaker(node, questions, { aheadMin, copies: KEEPS_ALL, restart })
  async function copy() {
    node.jobs.start()
    await vi.waitUntil(() => restart.mock.calls.length, { timeout: 10_000, interval: 10 })
    store.close()
  }
  /** The next start, beside a peer that keeps these blocks. Returns its alert. */
  async function startAgain(keeping: object | null = null) {
    const next = testNode({
      config: { dataFolder, cluster: 'c1', archive: null, retention: null, history: {} },
      store: { tip: () => 5, stateValue: () => null },
      links: () => ({ open: () => [{ node: 'c1-1', cluster: 'c1' }] }),
    })
    const copies = new Copies(next)
    vi.spyOn(copies, 'own', 'get').mockReturnValue({ ...KEEPS_ALL.own, first: 6, height: 5 } as never)
    if (keeping !== null) await next.deliver('c1-1' as never, { ...KEEPS_ALL.own, height: 6, ...keeping } as never)
    new StateTaker(next, questions, { copies, restart })
    return next.alerts.reasons().find(({ code }) => code === 'state-repaired')?.why
  }
  return { node, taker, dataFolder, restart, copy, startAgain }
}

test('[GU8, RT10] the evidence of a repair is to be deleted only while its blocks have a lasting copy', async () => {
  const { dataFolder, copy, startAgain } = await wrongNode()
  await copy()
  adoptStateFile(dataFolder)
  const [evidence, ...more] = usableAsides(dataFolder)
  expect(more).toEqual([])
  expect(await startAgain({})).toContain(`then delete ${evidence}`)
  expect(await startAgain({ first: 3 })).toMatch(/then move .* last copy of the blocks 1 to 2$/)
  for (const peer of [null, { drops: true, lasts: false }]) expect(await startAgain(peer)).toMatch(/blocks 1 to 3$/)
  writeFileSync(join(evidence!, DATABASE_FILE), 'damaged')
  expect(await startAgain({})).toMatch(/blocks from 7 on$/)
})

test.each([true, false])('[GU8] a repair counts only if its state has replaced the database (%s)', async (isDone) => {
  const { dataFolder, copy, startAgain } = await wrongNode()
  await copy()
  if (isDone) adoptStateFile(dataFolder)
  const alert = await startAgain()
  const signs = [repairedAt(dataFolder) > 0, usableAsides(dataFolder).length > 0, alert !== undefined]
  expect(signs).toEqual([isDone, isDone, isDone])
})

test('[GU8] the wait for the next repair ends when the module is replaced', async () => {
  const { dataFolder, copy, startAgain } = await wrongNode()
  await copy()
  adoptStateFile(dataFolder)
  await startAgain()
  expect(repairedAt(dataFolder)).toBeGreaterThan(0)
  noteFirst(dataFolder, 'a'.repeat(64) as Hash)
  expect(repairedAt(dataFolder)).toBe(0)
})

test.each([
  ['repairs itself', true, 0, true],
  ['waits for its arbiter', false, 0, false],
  ['does not repair itself twice a day', true, 1, false],
])('[GU8, LE20] a node with a wrong result that is far behind %s', async (_, hasArbiter, repairs, isTaking) => {
  const { node, taker, dataFolder } = await wrongNode({ hasArbiter, aheadMin: 2 })
  if (repairs > 0) writeFileSync(join(dataFolder, 'repaired'), '')
  vi.useFakeTimers()
  node.jobs.start()
  vi.advanceTimersByTime(1)
  const asks = taker.isTaking
  vi.useRealTimers()
  expect(asks).toBe(isTaking)
})

test('[GU8, RG2] a node that loses its arbiter during a repair does not restart', async () => {
  const { node, dataFolder, restart } = await wrongNode({
    alter: (page) => {
      Object.assign(node.state().election.authority, { linkUp: false })
      return page
    },
  })
  const warn = vi.spyOn(node.log, 'warn')
  node.jobs.start()
  await vi.waitUntil(() => warn.mock.calls.length + restart.mock.calls.length, { timeout: 10_000, interval: 10 })
  expect([restart.mock.calls, usableAsides(dataFolder)]).toEqual([[], []])
  expect(warn.mock.lastCall?.[1]).toContain('the arbiter was lost')
})

test.each<[string, Alter | undefined, number, RegExp]>([
  ['its peer gives no state', (page) => ({ ...page, page: new Uint8Array(0) }), 0, /c1-1: it gives no state/],
  ['it has no room for the evidence', undefined, ASIDES_MAX, /has 8 folders aside-/],
])('[GU8, HI1] a repair raises snapshot-stuck, and does not count, if %s', async (_, alter, asides, why) => {
  const { node, dataFolder } = await wrongNode({ ...(alter && { alter }) })
  for (let at = 0; at < asides; at++) mkdirSync(join(dataFolder, `aside-${at}`))
  useLimits({ stuckAfterMs: LIMITS.stuckAfterMs / 1_000 })
  node.jobs.start()
  await expect.poll(() => node.work.stuck()).toMatchObject([{ work: 'snapshot', why: expect.stringMatching(why) }])
  expect(repairedAt(dataFolder)).toBe(0)
})
