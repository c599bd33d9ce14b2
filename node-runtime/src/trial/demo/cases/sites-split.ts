import { splitSites } from '../faults.ts'
import type { DemoCase } from './case.ts'
import { underLoad } from './under-load.ts'

export const sitesSplit: DemoCase = {
  name: 'sites-split',
  summary: 'the sites lose each other under load; the control plane moves the masters to one side; the link returns',
  kind: 'named',
  when: 'load',
  cutsSiteLink: true,
  shares: 4,
  async run({ network, load, tell }) {
    await network.whole()
    await underLoad(load)
    return splitSites(network, tell)
  },
}
