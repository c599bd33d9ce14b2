import { silenceSite } from '../faults.ts'
import type { DemoCase } from './case.ts'
import { underLoad } from './under-load.ts'

/** In the default run, the cases before have brought two masters back here, so the chain stalls until they are replaced. */
const SITE = 'x'

export const siteSilent: DemoCase = {
  name: 'site-silent',
  summary: 'SIGSTOP of all nodes at site X under load: no connection closes; the site wakes up',
  kind: 'default',
  when: 'load',
  shares: 2,
  async run({ network, load, tell }) {
    await network.whole()
    await underLoad(load)
    return silenceSite(network, SITE, tell)
  },
}
