import { installFaultyApplication } from '../../local-network/wrong-application.ts'
import { spoilMaster } from '../faults.ts'
import type { DemoCase } from './case.ts'
import { underLoad } from './under-load.ts'

const CLUSTER = 'c4'

export const wrongResults: DemoCase = {
  name: 'wrong-results',
  summary: 'one master computes wrong results under load; the directory compares results and orders a switch',
  kind: 'default',
  when: 'load',
  prepare({ nodes }) {
    for (const node of nodes.filter(({ cluster }) => cluster === CLUSTER)) installFaultyApplication(node)
  },
  async run({ network, load, tell }) {
    await network.whole()
    await underLoad(load)
    return spoilMaster(network, CLUSTER, tell)
  },
}
