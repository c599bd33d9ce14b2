import { truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { LIMITS } from '@baton/shared/base/limits'
import type { NodeState } from '@baton/shared/core/node/state'
import { expect, test } from 'vitest'
import { catchUpObstacle, checkpointObstacle } from '../../../node-runtime/src/daemon/status/obstacles.ts'
import { JOURNAL_BYTES_MAX } from '../../../node-runtime/src/daemon/store/flush.ts'
import { testNode } from '../../support/test-node.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

test('[HI1] work is stuck when it has failed for a while without going on, whatever the reasons, and no longer once it goes on', () => {
  let now = 0
  const { work, alerts } = testNode({ clock: { now: () => now } })
  work.note('history', 'one reason')
  work.note('index', 'a moment')
  now += LIMITS.stuckAfterMs - 1
  work.note('history', 'another reason')
  work.note('index', null)
  work.note('index', 'another moment')
  expect(work.stuck()).toEqual([])
  now += 1
  expect(work.stuck()).toEqual([{ work: 'history', forMs: now, why: expect.stringMatching(/: another reason$/) }])
  expect(alerts.reasons()).toEqual([{ code: 'history-stuck', why: work.stuck()[0]!.why }])
  work.note('history', null)
  expect(work.stuck()).toEqual([])
})

test('[HI1] work on the data folder shares one alert, which names each work that is stuck', () => {
  let now = 0
  const { work, alerts } = testNode({ clock: { now: () => now } })
  work.note('scan', 'no access')
  work.note('checkpoint', 'a reader')
  now += LIMITS.stuckAfterMs
  expect(alerts.reasons()).toEqual([
    { code: 'upkeep-stuck', why: expect.stringMatching(/blocks.*: no access$/) },
    { code: 'upkeep-stuck', why: expect.stringMatching(/journal.*: a reader$/) },
  ])
})

test('[HI1] a catch-up has an obstacle while the height stays, unless a state is taken', () => {
  let [height, isTaking] = [5, false]
  const state = () => ({ chain: { tip: { height } }, log: { catchUp: { target: 9 } }, results: { differing: null } })
  const obstacle = catchUpObstacle(state as unknown as () => NodeState, () => isTaking)
  expect([obstacle(), obstacle()]).toEqual([null, expect.stringContaining('block 6 of 9')])
  height += 1
  expect(obstacle()).toBeNull()
  isTaking = true
  expect(obstacle()).toBeNull()
})

test('[HI1] checkpoints have an obstacle while the journal is longer than a node lets it grow', () => {
  const folder = temporaryFolder()
  const journal = join(folder, 'node.db-wal')
  writeFileSync(journal, '')
  expect(checkpointObstacle(folder)).toBeNull()
  truncateSync(journal, JOURNAL_BYTES_MAX + 1)
  expect(checkpointObstacle(folder)).toContain(`${journal} has 268 MB`)
})
