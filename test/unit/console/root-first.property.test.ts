/** Overviews in which a host has shown why its node is out, among other faults. */
import { diagnose } from '@baton/shared/insight/diagnosis'
import { splitOf } from '@baton/shared/insight/split'
import { act } from '@baton/shared/insight/steps'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { seedOr } from '../../checks/seed.ts'
import { overviewOf } from './overviews.ts'

const NODES = ['c1-n1', 'c1-n2', 'c1-n3', 'c2-n1', 'c2-n2', 'c2-n3']
const alert = (code: string) => ({ health: [{ code, why: '' }] })
const waits = (kind: string) => ({ waits: { kind, on: ['c1-n1'], away: [], arbiter: true, recovery: 'automatic' } })

const SHOWN: readonly ((node: string) => object)[] = [
  () => ({ ...alert('disk-stopped'), links: [] }),
  () => ({ ...alert('disk-stopped'), links: [], ...waits('master') }),
  () => ({ up: false, silence: 'hangs' }),
  (node) => ({ up: false, silence: 'refused', blockers: [{ why: 'a typo', step: act('fix-setting', [node]) }] }),
]
const OTHER = [
  {},
  { lag: 500 },
  ...['master', 'grant', 'logs'].map(waits),
  ...['stalled', 'not-following', 'resync', 'no-quorum', 'disk-full', 'authority-down'].map(alert),
]
const OF_CLUSTER = [{}, { recovering: true }, { orders: [{ why: 'late' }] }, { source: 'member' }]

test('[DG4] where a host shows why its node is out, the first remedy neither blames its links nor waits for its cluster', async () => {
  const property = fc.property(
    fc.constantFrom(...NODES),
    fc.constantFrom(...SHOWN),
    fc.tuple(...NODES.map(() => fc.constantFrom<object>({}, {}, ...OTHER))),
    fc.constantFrom<object>(...OF_CLUSTER),
    fc.boolean(),
    (out, shown, others, c1, stands) => {
      const changes = Object.fromEntries(NODES.map((node, at) => [node, { links: null, ...others[at] }]))
      const chain = { height: 9, lastBlockMsAgo: 10, stands }
      const overview = overviewOf({ ...changes, c1, [out]: shown(out) }, { chain })
      const { code, cluster, plan } = diagnose({ ...overview, split: splitOf(overview) }).problems[0]!
      const [step] = plan.steps
      const blamesLinks = step?.kind === 'act' && step.act === 'fix-network' && step.on.includes(out)
      const waitsInVain = step?.kind === 'wait' && (stands || out.startsWith(`${cluster}`))
      expect({ code, blamesLinks, waitsInVain }).toEqual({ code, blamesLinks: false, waitsInVain: false })
    },
  )
  await fc.assert(property, { seed: seedOr(7), numRuns: 300 })
})
