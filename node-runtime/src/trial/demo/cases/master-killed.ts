import { killMaster } from '../faults.ts'
import type { DemoCase } from './case.ts'
import { underLoad } from './under-load.ts'

/** Its master is at site Y. After this case it is at X, so that `site-lost` then takes three of four masters. */
const CLUSTER = 'c3'

export const masterKilled: DemoCase = {
  name: 'master-killed',
  summary: 'kill -9 of one master under load; it restarts, rejoins and catches up',
  kind: 'default',
  when: 'load',
  async run({ network, load, tell }) {
    await network.whole()
    await underLoad(load)
    return killMaster(network, CLUSTER, tell)
  },
}
