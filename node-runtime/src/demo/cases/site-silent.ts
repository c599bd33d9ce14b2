import { silenceSite } from '../faults.ts'
import type { DemoCase } from './case.ts'
import { underLoad } from './under-load.ts'

const SITE = 'x'

export const siteSilent: DemoCase = {
  name: 'site-silent',
  summary: 'SIGSTOP of all nodes at site X under load: no connection closes; the site wakes up',
  kind: 'named',
  when: 'load',
  shares: 2,
  async run({ network, load, tell }) {
    await network.whole()
    await underLoad(load)
    return silenceSite(network, SITE, tell)
  },
}
