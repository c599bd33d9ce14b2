import { expect, test } from 'vitest'
import { drawSpec } from '../../sim/run/spec.ts'

test('a third of the seeds aim at restarts and old disks, also with one cluster, with engines and without the arbiter', () => {
  const aimed = Array.from({ length: 300 }, (_, n) => drawSpec(n + 1)).filter((spec) => spec.aimed === true)
  expect(aimed).toHaveLength(100)
  const hard = aimed.filter(({ clusters, signsEveryMs, faults }) => {
    return clusters === 1 && signsEveryMs !== undefined && 'putBackUnseen' in faults && 'cutEdge' in faults
  })
  expect(hard.length).toBeGreaterThan(1)
})
