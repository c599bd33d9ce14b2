import type { ClusterId, Hash, Height, Round } from '@baton/shared/base/ids'
import type { VoteRun } from '@baton/shared/formats/peer-messages'
import { expect, test } from 'vitest'
import { extendRuns, runAt } from '../../../../node-runtime/src/daemon/status/availability/vote-runs.ts'
import { LATE_TICKS, VoteWatch } from '../../../../node-runtime/src/daemon/status/availability/vote-watch.ts'

const names = (text: string) => text.split(' ').filter((name) => name !== '') as ClusterId[]
const hashOf = (height: number) => `block ${height}` as Hash
const run = (from: number, to: number, missing = '', complete = true) => ({
  from,
  to,
  complete,
  missing: names(missing),
})

/** The master of c1, whose tip is 10. */
function master({ ledTicks = LATE_TICKS, inherited = 11 as number | null } = {}) {
  const watch = new VoteWatch({ cluster: 'c1' as ClusterId, tip: 10 as Height, inherited: inherited as Height | null })
  const ticks = (count: number) => Array.from({ length: count }, () => watch.tick()).flat()
  ticks(ledTicks)
  return {
    watch,
    ticks,
    hears(height: number, clusters: string, block: Hash | null = hashOf(height), round = 0) {
      for (const cluster of names(clusters))
        watch.heard({ cluster, height: height as Height, round: round as Round, block })
    },
    executes(height: number, signers: string, voters = 'c1 c2 c3 c4') {
      watch.executed({ height: height as Height, hash: hashOf(height), voters: names(voters), signers: names(signers) })
    },
  }
}

test('[AV1] a vote counts if it comes before its block or soon after, and is missing only when its time is over', () => {
  const { hears, executes, ticks } = master()
  for (const height of [11, 12, 13]) {
    hears(height, height === 11 ? 'c1 c2 c3 c4' : 'c1 c2 c3')
    executes(height, 'c1 c2 c3')
  }
  expect(ticks(LATE_TICKS - 1)).toEqual([run(11, 11)])
  hears(12, 'c4')
  expect(ticks(1)).toEqual([run(12, 12)])
  expect(ticks(1)).toEqual([run(13, 13, 'c4')])
})

test('[AV1] a vote for no block or another one does not count, and does not undo a vote for the decided block', () => {
  const { hears, executes, ticks } = master()
  hears(11, 'c4', null)
  hears(12, 'c4', hashOf(99))
  hears(13, 'c4', hashOf(13), 1)
  hears(13, 'c4', null, 1)
  hears(13, 'c4', hashOf(99), 0)
  for (const height of [11, 12, 13]) {
    hears(height, 'c1 c2 c3')
    executes(height, 'c1 c2 c3')
  }
  expect(ticks(LATE_TICKS + 1)).toEqual([run(11, 12, 'c4'), run(13, 13)])
})

test('[AV1] nobody is missing whose vote may have gone to the master before, or came while this one was away', () => {
  const young = master({ ledTicks: 0 })
  young.hears(11, 'c1 c2 c3')
  young.executes(11, 'c1 c2 c3')
  expect(young.ticks(9)).toEqual([])

  const away = master()
  away.hears(11, 'c1 c2')
  away.executes(11, 'c1 c2 c3')
  expect(away.watch.isFollowing).toBe(false)
  expect(away.ticks(9)).toEqual([])
})

test('[AV1] a new master counts its own cluster as missing in the blocks that it fetches, unless it recovers', () => {
  const fetching = (inherited: number | null) => {
    const { executes, ticks } = master({ ledTicks: 0, inherited })
    for (const height of [11, 12, 13]) executes(height, 'c2 c3 c4')
    return ticks(9)
  }
  expect(fetching(11)).toEqual([run(12, 13, 'c1', false)])
  expect(fetching(null)).toEqual([])
})

test('[AV1] a cluster without a vote at a height is not missing there, not even the own one', () => {
  const { hears, executes, ticks } = master()
  hears(11, 'c2 c3 c4')
  executes(11, 'c2 c3 c4', 'c2 c3 c4')
  hears(12, 'c2 c3 c4')
  executes(12, 'c2 c3 c4', 'c2 c3 c4 c5')
  expect(ticks(9)).toEqual([run(11, 11), run(12, 12, 'c5')])
})

test('[AV2] equal runs join, a gap stays unknown, and a later word replaces an earlier one', () => {
  const runs: VoteRun[] = []
  for (const one of [run(1, 4), run(5, 9), run(12, 20), run(21, 22, 'c4')]) extendRuns(runs, one)
  expect(runs).toEqual([run(1, 9), run(12, 20), run(21, 22, 'c4')])
  expect([1, 9, 10, 12, 22, 23].map((height) => runAt(runs, height)?.from)).toEqual([
    1,
    1,
    undefined,
    12,
    21,
    undefined,
  ])
  extendRuns(runs, run(15, 16, 'c2'))
  expect(runs).toEqual([run(1, 9), run(12, 14), run(15, 16, 'c2')])
})
