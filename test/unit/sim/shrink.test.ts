import { expect, test } from 'vitest'
import { specOf } from '../../sim/run/overrides.ts'
import type { RunResult } from '../../sim/run/run.ts'
import { shrink } from '../../sim/run/shrink.ts'

test('a seed of a validator that always fails shrinks to no faults and a short time', async () => {
  const failed = { broken: 'anything' } as RunResult
  const { overrides } = await shrink(1233, { validator: true }, failed, async () => failed)
  const { faults, safetyMs } = specOf(1233, overrides)
  expect([faults, safetyMs]).toEqual([{}, 312])
})
