import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ClusterId, Hash, Height, Round } from '@baton/shared/base/ids'
import { encodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import { lastChangeOf } from '@baton/shared/core/membership/history'
import type { MasterTable } from '@baton/shared/formats/statements/types'
import { expect, onTestFinished, test } from 'vitest'
import { HistoryWatch } from '../../../node-runtime/src/daemon/membership/history-watch.ts'
import { NodeNotices } from '../../../node-runtime/src/setup/identity/node-notices.ts'
import { C1, C4, C5, ejection, FIFTH, FOUR } from '../../support/samples/four-members.ts'
import { ProvenChanges } from '../../support/samples/proven-changes.ts'
import { startJobs, testNode } from '../../support/test-node.ts'

const OTHER_BLOCK = encodeCertificate({
  height: 7 as Height,
  round: 0 as Round,
  block: '7'.repeat(64) as Hash,
  votes: [],
  credentials: [],
})

/** A node at height 30 whose own chain has no change. */
function watching(cluster: ClusterId = C1) {
  const dataFolder = mkdtempSync(join(tmpdir(), 'baton-history-'))
  onTestFinished(() => rmSync(dataFolder, { recursive: true, force: true }))
  const open = () => new NodeNotices({ genesis: FOUR, dataFolder, onTaken: () => {} })
  const [notices, chain] = [open(), new ProvenChanges(FOUR)]
  const state = {
    chain: { members: chain.members, tip: { height: 30 }, tokens: { entries: [] as object[] } },
    results: { givenUpFrom: null },
    election: { view: null as object | null },
  }
  const seen = { now: 0, restarts: 0, fed: [] as unknown[] }
  const clock = { now: () => seen.now }
  const node = testNode({
    config: { cluster },
    notices,
    state: () => state,
    clock,
    store: { block: (height: number) => (height === 7 ? { certificate: OTHER_BLOCK } : null) },
    enqueue: seen.fed.push.bind(seen.fed),
  })
  const watch = new HistoryWatch(node, {
    directory: null,
    proven: () => {},
    restart: () => void seen.restarts++,
    take: async (lines) => void (await notices.take(lines)),
  })
  const take = async (line: Promise<(typeof chain.lines)[number]>) => {
    await notices.take([await line])
    watch.look()
  }
  return { node, state, chain, watch, seen, take, open, reasons: () => node.alerts.reasons() }
}

test('[RC5] a proven change that the own chain lacks is an alert, until a continuation gives it up for good', async () => {
  const { chain, seen, take, open, reasons } = watching()
  await take(chain.next({ kind: 'admit', member: FIFTH }))
  expect(reasons()).toEqual([])
  seen.now += 10_000
  expect(reasons()).toMatchObject([
    { code: 'history-differs', why: expect.stringContaining('change 1 of the members in block 10') },
  ])
  await take(chain.continueFrom(5))
  expect([reasons(), open().changes()]).toEqual([[], []])
  expect(seen).toMatchObject({ restarts: 0, fed: [{ kind: 'continued', continuations: [{ height: 5 }] }] })
})

test('[RC5] so is such a change in the master table', async () => {
  const { chain, watch, seen, reasons } = watching()
  await chain.next(ejection(C4))
  watch.directoryHas({ lastChange: lastChangeOf(chain.members) } as MasterTable)
  expect(reasons()).toEqual([])
  seen.now += 10_000
  expect(reasons()).toMatchObject([
    { code: 'history-differs', why: expect.stringMatching(/^the control plane has change 1/) },
  ])
})

test('[RC5] a node starts again when a removal is given up, and ends when its own admission is', async () => {
  const [founder, newcomer] = [watching(), watching(C5)]
  await founder.take(founder.chain.next(ejection(C4)))
  await founder.take(founder.chain.continueFrom(5))
  expect(founder.seen.restarts).toBe(1)
  await newcomer.take(newcomer.chain.next({ kind: 'admit', member: FIFTH }))
  await expect(newcomer.take(newcomer.chain.continueFrom(5))).rejects.toThrow('rolled back the block that admitted c5')
})

test('[RC5] a node holds back a continuation from another block than its own, or from another genesis', async () => {
  const { chain, watch } = watching(C5)
  const rehearsal = new ProvenChanges({ ...FOUR, heartbeatBlockMs: FOUR.heartbeatBlockMs + 1 })
  const lines = [await chain.continueFrom(7), await rehearsal.continueFrom(0), await chain.continueFrom(0)]
  expect(watch.withoutForeign(lines, 'c2-a')).toEqual([lines[2]])
})

test('[RC5] a node takes a continuation of its own member only when its arbiter has granted that token', async () => {
  const { node, state, chain, watch } = watching()
  const line = await chain.continueFrom(5)
  for (const view of [null, { generation: 0, epoch: 1 }]) {
    state.election.view = view
    expect(watch.withoutForeign([line], 'c2-a')).toEqual([])
  }
  for (const height of [1, 2, 3, 4]) watch.withoutForeign([await chain.continueFrom(height)], 'a-liar')
  state.election.view = { generation: 0, epoch: 2 }
  startJobs(node)
  await expect.poll(() => node.notices.continuations(), { timeout: 10_000 }).toEqual([line])
})

test('[RC5] a node holds back a continuation from a block of its chain once that chain has reached its tokens', async () => {
  const { state, chain, watch } = watching(C5)
  const line = await chain.continueFrom(6)
  const takesAt = (epoch: number) => {
    state.chain.tokens.entries = [{ cluster: C1, generation: 0, epoch }]
    return watch.withoutForeign([line], 'c2-a').length === 1
  }
  expect([1, 2, 3].map(takesAt)).toEqual([true, false, false])
})
