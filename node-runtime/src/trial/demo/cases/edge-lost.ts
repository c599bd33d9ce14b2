import { loseEdgeAndMaster } from '../faults.ts'
import type { DemoCase } from './case.ts'
import { underLoad } from './under-load.ts'

const CLUSTER = 'c4'

export const edgeLost: DemoCase = {
  name: 'edge-lost',
  summary: 'kill -9 of the control plane, then of a master under load; its cluster elects a new master by itself',
  kind: 'default',
  when: 'load',
  notWithEngine: 'clusters have two nodes then, and one of two is no majority',
  majorities: [CLUSTER],
  async run({ network, load, tell }) {
    await network.whole()
    await underLoad(load)
    return loseEdgeAndMaster(network, CLUSTER, tell)
  },
}
