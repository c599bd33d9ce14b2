import { describe, expect, test } from 'vitest'
import { times } from '../checks/long.ts'
import { run } from '../sim/run/run.ts'
import { drawSpec } from '../sim/run/spec.ts'

/** `npm run sim` runs any number of seeds. */
const SEEDS = times(40, 3)

describe('random faults on a whole network', () => {
  test('[GU1 GU2 GU7 RG2 RG4 EL5 NW3] violate no invariant, and the network makes progress after the repair', () => {
    let switches = 0
    for (let seed = 1; seed <= SEEDS; seed++) {
      const result = run(drawSpec(seed))
      expect(result.violations, `npm run sim -- --seed ${seed}\n${result.story.join('\n')}\n${result.world}`).toEqual(
        [],
      )
      switches += result.switches
    }
    expect(switches).toBeGreaterThan(0)
  }, 3_600_000)

  test('the same seed gives the same run', () => {
    const spec = { ...drawSpec(9), safetyMs: 2_000 }
    const [first, second] = [run(spec), run(spec)]
    expect(second).toEqual(first)
  }, 60_000)
})
