import { expect, test } from 'vitest'
import { SCENES } from '../../sim/restoring/scenes.ts'
import { drawRestoringSpec, sceneSpec } from '../../sim/restoring/spec.ts'
import { run } from '../../sim/run/run.ts'

for (const name of Object.keys(SCENES) as (keyof typeof SCENES)[]) {
  test(SCENES[name].title, { timeout: 120_000 }, () => {
    const { violations, excused, world } = run({ ...drawRestoringSpec(1), ...sceneSpec(name) })
    expect([violations, excused], world).toEqual([[], null])
  })
}
