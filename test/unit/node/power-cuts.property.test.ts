import { expect, test } from 'vitest'
import { times } from '../../checks/long.ts'
import { seedOr } from '../../checks/seed.ts'
import { playPowerCuts } from '../../support/world/power-cuts.ts'

const SEEDS = Array.from({ length: times(200, 3) }, (_, at) => seedOr(12) + at)

test.each(SEEDS)('[RG2, RC3] every member votes within 45 s of the last of several power cuts: seed %i', (seed) => {
  const { story, problems } = playPowerCuts(seed)
  expect(problems, story).toEqual([])
})
