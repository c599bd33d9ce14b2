/** Worlds whose members change, one step at a time. */
import { expect } from 'vitest'
import { describeWorld } from './checks.ts'
import { smallWorld } from './lost-disks.ts'
import type { WorldOptions } from './network.ts'
import { admit, type PlannedChange } from './plan.ts'
import type { World } from './world.ts'

/** Four founders and the hosts of the newcomer c5, which is not admitted yet. */
export function changingWorld(options: Partial<WorldOptions> = {}): World {
  return smallWorld({ clusters: 4, nodes: 2, changes: [admit('c5')], heartbeatBlockMs: 200, ...options })
}

/** Runs until a block has executed the change. Returns the first height at which it is in force. */
export function executes(world: World, change: PlannedChange): number {
  let isDone = false
  world.members.change(change, () => {
    isDone = true
  })
  const { series } = world.watch.voters
  // A promotion is two changes.
  const length = series.length + (change.kind === 'promote' ? 2 : 1)
  expect(
    world.run(10_000, () => isDone || series.length === length),
    describeWorld(world),
  ).toBe(true)
  return series.at(-1)!.from
}

/** Runs until each change is in force. Returns the first height of the last one. */
export function makes(world: World, ...changes: readonly PlannedChange[]): number {
  for (const change of changes) reaches(world, executes(world, change))
  return world.watch.voters.newest.from
}

export function reaches(world: World, height: number): void {
  expect(
    world.run(10_000, () => world.watch.voters.tip >= height),
    describeWorld(world),
  ).toBe(true)
}
