import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ClusterId } from '@baton/shared/base/ids'
import { lastChangeOf } from '@baton/shared/core/membership/history'
import type { MasterTable } from '@baton/shared/formats/statements/types'
import { expect, onTestFinished, test } from 'vitest'
import { HistoryWatch } from '../../../node-runtime/src/daemon/membership/history-watch.ts'
import { NodeNotices } from '../../../node-runtime/src/setup/identity/node-notices.ts'
import { C1, C4, C5, ejection, FIFTH, FOUR } from '../../support/samples/four-members.ts'
import { ProvenChanges } from '../../support/samples/proven-changes.ts'
import { testNode } from '../../support/test-node.ts'

/** A node at height 30 whose own chain has no change. */
function watching(cluster: ClusterId = C1) {
  const dataFolder = mkdtempSync(join(tmpdir(), 'baton-history-'))
  onTestFinished(() => rmSync(dataFolder, { recursive: true, force: true }))
  const open = () => new NodeNotices({ genesis: FOUR, dataFolder, onTaken: () => {} })
  const [notices, chain] = [open(), new ProvenChanges(FOUR)]
  const state = { chain: { members: chain.members, tip: { height: 30 } }, results: { givenUpFrom: null } }
  const seen = { now: 0, restarts: 0, fed: [] as unknown[] }
  const clock = { now: () => seen.now }
  const node = testNode({
    config: { cluster },
    notices,
    state: () => state,
    clock,
    enqueue: seen.fed.push.bind(seen.fed),
  })
  const watch = new HistoryWatch(node, { directory: null, proven: () => {}, restart: () => void seen.restarts++ })
  const take = async (line: Promise<(typeof chain.lines)[number]>) => {
    await notices.take([await line])
    watch.look()
  }
  return { chain, watch, seen, take, open, reasons: () => node.alerts.reasons() }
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
  await expect(newcomer.take(newcomer.chain.continueFrom(5))).rejects.toThrow('given up the block that admitted c5')
})
