/** The checks of the simulator that no mutant shows to fail. */
import { expect, test } from 'vitest'
import { LONG_RUN_SEEDS, shortfallsOf } from '../../sim/report/shortfalls.ts'
import { becomesWhole } from '../../sim/run/liveness.ts'
import { drawSpec } from '../../sim/run/spec.ts'
import { Clients } from '../../support/world/clients.ts'
import { Random } from '../../support/world/random.ts'
import { eventsOf, killCluster, recovers, worldToRecover } from '../../support/world/recovering.ts'

const LONG = { seeds: LONG_RUN_SEEDS, corpus: 0, excused: [], neverReached: [] }

test('a state that no seed reaches fails a long run, but not a short one or one of a single kind', () => {
  const missed = { ...LONG, neverReached: ['promoted'] }
  expect(shortfallsOf(missed, {})).toEqual(['no seed has reached: promoted'])
  expect([shortfallsOf({ ...missed, corpus: 1 }, {}), shortfallsOf(missed, { restoring: true })]).toEqual([[], []])
})

test('too many excused contradictions fail a run of any kind', () => {
  const excusing = (length: number) => shortfallsOf({ ...LONG, excused: Array(length).fill(1) }, { restoring: true })
  expect([excusing(7), excusing(8)]).toEqual([[], ['8 seeds have an excused contradiction; at most 7 may']])
})

test('[RC3] the alert of a recovering master does not excuse a standstill while the logs could end the recovery', () => {
  const world = worldToRecover({ clusters: 2, nodes: 2 })
  killCluster(world, 'c1')
  world.start('c1-n1')
  const master = recovers(world, 'c1-n1')
  // The defect: this master loses the answers of the other member, so it never finds that a log suffices.
  const feed = master.feed.bind(master)
  master.feed = (input) => (input.kind === 'acts' ? undefined : feed(input))
  const load = { clients: new Clients(world, new Random(1), 100), areChangesMade: () => true }
  const { stuck } = becomesWhole(world, load, { ...drawSpec(1), clusters: 2 })
  expect(eventsOf(master, 'recovery-stuck')).not.toEqual([])
  expect(stuck?.cause).toMatch(/^does not make progress/)
})
