import { changePolicyAndBack } from '../change-policy.ts'
import type { DemoCase } from './case.ts'
import { underLoad } from './under-load.ts'

const CLUSTER = 'c2'

export const policyChanges: DemoCase = {
  name: 'policy-changes',
  summary: 'an owner changes timings, durability and standbys under load, and changes them back: no master changes',
  kind: 'named',
  when: 'load',
  shares: 2,
  async run({ network, load, tell }) {
    await network.whole()
    await underLoad(load)
    return changePolicyAndBack(network, load, CLUSTER, tell)
  },
}
