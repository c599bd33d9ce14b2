/** SG13: when a master leaves the mark that it has stopped last. */
import type { NodeId } from '@baton/shared/base/ids'
import { expect, test } from 'vitest'
import { StopOrder, stoppedLastAt } from '../../../node-runtime/src/daemon/engines/cometbft/stop-order.ts'
import type { Node } from '../../../node-runtime/src/daemon/node.ts'
import { settledWorld } from '../../support/world/settled.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

test.each([
  ['refuse connections ever since', ['refused', 'refused', 'refused'], true],
  ['were out of reach in between', ['refused', 'timeout', 'refused'], false],
])('[SG13] if the nodes that said that they stop %s (%j), the mark is left: %s', async (_, phases, isMarked) => {
  const { state } = settledWorld({
    clusters: 1,
    nodes: 3,
    majorities: 1,
    durability: 'required',
    signs: true,
  }).masterOf('c1')!
  const [dataFolder, now] = [temporaryFolder(), { ms: 0, probe: '', job: () => {} }]
  const node = {
    config: { dataFolder },
    state: () => state,
    clock: { now: () => now.ms },
    links: () => ({ probe: async () => now.probe }),
    on() {},
    job: (_: unknown, job: () => void) => Object.assign(now, { job, wake() {} }),
  } as unknown as Node
  const order = new StopOrder(node)
  for (const other of ['c1-n2', 'c1-n3']) order.onStops(other as NodeId, state.guard.token)
  for (const probe of phases.flatMap((phase) => Array<string>(10).fill(phase))) {
    Object.assign(now, { ms: now.ms + 500, probe }).job()
    await new Promise(setImmediate)
  }
  order.leave(0)
  expect(stoppedLastAt(dataFolder) !== null).toBe(isMarked)
  new StopOrder(node)
  expect(stoppedLastAt(dataFolder)).toBeNull()
})
