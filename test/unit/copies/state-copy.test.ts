import { NoticeBook } from '@baton/shared/trust/notice-book'
import { expect, onTestFinished, test, vi } from 'vitest'
import { Copies } from '../../../node-runtime/src/daemon/chain/retention/copies.ts'
import { StateTaker } from '../../../node-runtime/src/daemon/chain/snapshots/state-taker.ts'
import { usableAsides } from '../../../node-runtime/src/daemon/store/set-aside.ts'
import { testNode } from '../../support/test-node.ts'
import { KEEPS_ALL, linkedTo, stateOf } from '../daemon/snapshots/donor.ts'
import { freshFolder } from '../retention/long-chain.ts'
import { chainIn, GENESIS } from './stored.ts'

test.each([
  ['keeps all', { lasts: true }, 'warn', 0],
  ['drops too', { lasts: false }, 'warn', 1],
  ['keeps only later blocks', { lasts: true, first: 2 }, 'warn', 1],
  ['drops too, with consent', { lasts: false }, 'drop', 0],
])('[RT10, RT7] a copied state replaces no last copy: the peer %s', async (_, keeping, lastCopy, asides) => {
  const [folder, dataFolder] = [freshFolder(), freshFolder()]
  const [donor, { store, chain }] = [await chainIn(folder, { to: 5 }), await chainIn(dataFolder)]
  for (const one of [donor.store, store]) onTestFinished(() => one.close())
  await donor.decide()
  const config = { dataFolder, cluster: 'c1', archive: null, retention: {}, history: { lastCopy } }
  const links = () => ({ open: () => [{ node: 'c1-1', cluster: 'c1' }] })
  const told = testNode({ config, store, links, state: () => ({ chain }) })
  const copies = new Copies(told)
  await told.deliver('c1-1' as never, { ...KEEPS_ALL.own, height: 6, ...keeping } as never)
  const giving = { ...donor, folder, trust: new NoticeBook(GENESIS).trust, changes: [] }
  const { node, questions, stop } = linkedTo(giving, undefined, { config, store, state: () => stateOf(chain, 6) })
  onTestFinished(stop)
  const restart = vi.fn()
  new StateTaker(node, questions, { aheadMin: 2, copies, restart })
  node.jobs.start()
  await vi.waitUntil(() => restart.mock.calls.length, { timeout: 10_000, interval: 10 })
  expect(usableAsides(dataFolder)).toHaveLength(asides)
})
