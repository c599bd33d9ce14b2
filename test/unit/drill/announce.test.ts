import { setImmediate as yielded } from 'node:timers/promises'
import { BatonError } from '@baton/shared/base/errors'
import type { Overview } from '@baton/shared/insight/overview'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { wishOf } from '../../../node-runtime/src/cli/operate/drill-wish.ts'
import { type Arbiters, announce } from '../../../node-runtime/src/operator/drill/announce.ts'
import { planDrill, type Wish } from '../../../node-runtime/src/operator/drill/plan.ts'
import { seedOr } from '../../checks/seed.ts'
import { laidOut, TWO_SITES, withCluster, withNodes } from './layouts.ts'

const WHOLE = laidOut(TWO_SITES)
const OPTIONS = { genesis: '', key: '', hold: '5m', maxOutage: '15s', maxSwitch: '1m', maxReturn: '10m' }

function planOf(clusters: readonly string[]) {
  return planDrill(WHOLE, { ...wishOf(clusters, OPTIONS), operators: [] } as unknown as Wish).plan
}

/** @param delays of the calls, in turns of the event loop */
function arbitersOf(start: Overview, delays: number[] = []) {
  let now = start.clusters.reduce((all, { cluster }) => withCluster(all, cluster, { version: 1 }), start)
  const delayed = async () => {
    for (let left = delays.pop() ?? 0; left > 0; left--) await yielded()
  }
  async function record(cluster: string, against: number | undefined, switchover: object | null): Promise<void> {
    await delayed()
    const version = now.clusters.find((one) => one.cluster === cluster)!.version!
    if (against !== version) throw new BatonError('STALE_VERSION', 'the registry has changed')
    now = withCluster(now, cluster, { version: version + 1, switchover })
  }
  const arbiters: Arbiters = {
    look: () => delayed().then(() => now),
    switchover: ({ id }, { cluster }, _, when) => record(cluster, when?.against, { id: `drill-${id}-0`, due: false }),
    cancelSwitchover: (_, { cluster }, against) => record(cluster, against, null),
  }
  return { arbiters, recorded: () => now.clusters.flatMap(({ switchover }) => switchover?.id ?? []) }
}

test('[DR1] of two drills that begin at once, at most one goes on, and only that one stays recorded', async () => {
  const clusters = fc.subarray(['c1', 'c2', 'c3'], { minLength: 1 })
  const property = fc.property(clusters, clusters, fc.array(fc.nat(3), { minLength: 20 }), async (a, b, delays) => {
    const { arbiters, recorded } = arbitersOf(WHOLE, [...delays])
    const plans = [planOf(a), planOf(b)]
    const refusals = await Promise.all(plans.map((plan) => announce(arbiters, plan)))
    const going = plans.filter((_, at) => refusals[at]!.length === 0)
    expect(going.length).toBeLessThan(2)
    expect(recorded()).toEqual(going.flatMap(({ id, parts }) => parts.map(() => `drill-${id}-0`)))
  })
  await fc.assert(property, { seed: seedOr(7) })
})

test('[DR1] a drill alone goes on, unless a master has moved since its plan', async () => {
  expect(await announce(arbitersOf(WHOLE).arbiters, planOf(['c1']))).toEqual([])
  const moved = withNodes(withNodes(WHOLE, /c3-n1/, { role: 'standby' }), /c3-n2/, { role: 'master' })
  expect(await announce(arbitersOf(moved).arbiters, planOf(['c1']))).toEqual([
    'The master of c3 has changed since the plan was made.',
  ])
})
