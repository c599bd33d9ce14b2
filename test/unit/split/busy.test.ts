/** EL10: hosts that pause again and again, in the simulator's world. */

import { describe, expect, test } from 'vitest'
import { violations } from '../../support/world/checks.ts'
import { epochOf, settledWorld, syncSetOf } from '../../support/world/settled.ts'
import type { World } from '../../support/world/world.ts'

const BUSY = [250, 300, 250]

/** The node stands still for each of these times, while its cluster has something to write. */
function pause(world: World, node: string, pausesMs: readonly number[]): void {
  for (const ms of pausesMs) {
    world.submit('c1-n1', `at ${world.now}`)
    world.freeze(node)
    world.run(ms)
    world.thaw(node)
    world.run(500)
  }
}

function failoverMs(world: World): number {
  const begun = world.now
  world.freeze('c1-n1')
  expect(world.run(5_000, () => epochOf(world, 'c1') === 2)).toBe(true)
  return world.now - begun
}

describe.each([
  ['the control plane', {}],
  ['its own arbiter', { majorities: 4 }],
])('a cluster with %s', (_, options) => {
  const start = () => settledWorld({ nodes: 3, codec: false, ...options })

  test.each(['c1-n1', 'c1-n2'])(
    '[EL10] keeps %s through a pause of 850 ms only if shorter ones came before',
    (node) => {
      const keeps = (before: readonly number[]) => {
        const world = start()
        // The arbiter's grace after its start.
        world.run(2_000)
        pause(world, node, [...before, 850])
        expect(violations(world)).toEqual([])
        return epochOf(world, 'c1') === 1 && syncSetOf(world, 'c1').join() === 'c1-n1,c1-n2'
      }
      expect([keeps(BUSY), keeps([])]).toEqual([true, false])
    },
  )

  test('[EL10] replaces a busy master that falls silent after three times its patience at most', () => {
    const world = start()
    pause(world, 'c1-n1', [400, 400, 400, 900, 900, 900])
    expect(failoverMs(world)).toSatisfy((ms: number) => ms > 1_400 && ms < 2_000)
  })

  test('[EL10] lets a dropped standby wait no longer than any other node', () => {
    const world = start()
    const waitsMs = () => world.host('c1-n2').state.election.config.suspectAfterMs
    const usual = waitsMs()
    pause(world, 'c1-n1', [400, 400, 400])
    expect(waitsMs()).toBeGreaterThan(usual)
    world.cut('c1-n1', 'c1-n2')
    world.submit('c1-n1', 'without the standby')
    world.run(5_000)
    expect([syncSetOf(world, 'c1').join(), waitsMs()]).toEqual(['c1-n1,c1-n3', usual])
  })

  test.each<[string, string, readonly number[], number]>([
    ['two pauses', 'c1-n1', [400, 400], 0],
    ['pauses of an ordinary node', 'c1-n3', [400, 400, 400], 0],
    ['pauses that are half a minute ago', 'c1-n1', [400, 400, 400], 30_000],
  ])('[EL10] replaces a silent master as soon as ever after %s', (_, node, pausesMs, calmMs) => {
    const world = start()
    pause(world, node, pausesMs)
    world.run(calmMs)
    expect(failoverMs(world)).toBeLessThan(900)
  })
})
