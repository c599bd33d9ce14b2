import type { Overview } from '@baton/shared/insight/overview'
import { expect, test } from 'vitest'
import { type DrillOptions, wishOf } from '../../../node-runtime/src/cli/operate/drill-wish.ts'
import { planDrill, type Wish } from '../../../node-runtime/src/operator/drill/plan.ts'
import { faultsOf } from '../../../node-runtime/src/operator/drill/redundancy.ts'
import { Arrival } from '../../../node-runtime/src/operator/drill/watch.ts'
import { laidOut, TWO_SITES, withCluster, withNodes } from './layouts.ts'

const WHOLE = laidOut(TWO_SITES)
const CRASH = { stop: 'off', start: 'on' }
const DEFAULTS = { genesis: '', key: '', hold: '5m', maxOutage: '15s', maxSwitch: '1m', maxReturn: '10m' }

function planned(overview: Overview, clusters: string[], options: Partial<DrillOptions> = {}, token: object = {}) {
  const operators = ['c1', 'c2', 'c3', 'c4'].map((cluster) => {
    return { cluster, name: 'Ann', role: 'operator', expiresAt: 3_600_000, ...token }
  })
  return planDrill(overview, { ...wishOf(clusters, { ...DEFAULTS, ...options }), operators } as unknown as Wish)
}

test('[DR1] a drill of a site moves the masters there, and its crash takes every node there', () => {
  const { plan, refusals } = planned(WHOLE, [], { site: 'x' })
  expect(refusals).toEqual([])
  expect(plan.parts.map(({ home, heir }) => `${home.node} ${heir?.node}`)).toEqual(['c1-n1 c1-n2', 'c2-n1 c2-n2'])
  expect(planned(WHOLE, [], { site: 'x', ...CRASH })).toMatchObject({
    refusals: [],
    plan: { crash: { nodes: ['c1-n1', 'c1-n3', 'c2-n1', 'c2-n3', 'c3-n2', 'c4-n2'] }, leftOut: [] },
  })
  expect(planned(WHOLE, ['c1'], { site: 'x', ...CRASH }).plan).toMatchObject({
    crash: { nodes: ['c1-n1', 'c1-n3'] },
    leftOut: ['c2', 'c3', 'c4'],
  })
})

const down = (names: RegExp) => withNodes(WHOLE, names, { up: false })
const switchover = (id: string) => ({ switchover: { id, due: false } })

test.each<[string, Overview, Partial<DrillOptions>, object?]>([
  ['c1-n3 is unreachable', down(/c1-n3/), {}],
  ['c4 cannot fail over', down(/c4-n2/), {}],
  ['c1-n2 lags', withNodes(WHOLE, /c1-n2/, { lag: 1_000 }), {}],
  ['control plane is out of reach', { ...WHOLE, controlPlaneUp: false }, {}],
  ['Nothing is known about c3', withCluster(WHOLE, 'c3', { source: 'nobody' }), {}],
  ['Switches of c1 are paused', withCluster(WHOLE, 'c1', { pause: { by: 'Bob', why: '' } }), {}],
  ['A switchover of c1 is planned', withCluster(WHOLE, 'c1', switchover('mine')), {}],
  ['Another drill of c3', withCluster(WHOLE, 'c3', switchover('drill-1')), {}],
  ['no standby outside site x', laidOut(['xx', 'xy', 'yx', 'yx']), { site: 'x' }],
  ['--despite cannot name it', WHOLE, { despite: ['c1'] }],
  ['--max-return must be longer', WHOLE, { maxReturn: '1m' }],
  ['could expire', WHOLE, { hold: '1h' }],
  ['needs the role operator', WHOLE, {}, { role: 'viewer' }],
  ['Only an operator of c1', WHOLE, {}, { cluster: 'c2' }],
  ['would stop the chain', laidOut(['xy', 'xy', 'yx'], { durability: 'required' }), CRASH],
  [
    'c1 would not go on by a failover',
    laidOut(['xxy', 'yx', 'yx', 'yx'], { recovery: 'operator', syncReplicas: 0 }),
    CRASH,
  ],
  ['more than --max-outage', laidOut(['xy'], { masterTtlMs: 20_000 }), CRASH],
])('[DR1] a drill refuses to begin: %s', (refusal, overview, options, token) => {
  expect(planned(overview, ['c1'], options, token).refusals.join(' ')).toContain(refusal)
})

test('[DR1] an observer, or a member that the operator has named, may lack redundancy', () => {
  expect(planned(down(/c4-n2/), ['c1'], { despite: ['c4'] }).refusals).toEqual([])
  const observed = withCluster(laidOut([...TWO_SITES, 'z']), 'c5', { observer: true })
  expect(planned(observed, ['c1']).refusals).toEqual([])
})

test.each<[string, string[], Partial<DrillOptions>]>([
  ['name a cluster', [], {}],
  ['no cluster "c9"', ['c9'], {}],
  ['no site "z"', [], { site: 'z' }],
  ['c3 has no master at site x', ['c3'], { site: 'x' }],
  ['needs both commands', ['c1'], { stop: 'off' }],
  ['--hold 2d is more than 1d', ['c1'], { hold: '2d' }],
  ['not a duration', ['c1'], { maxOutage: '0s' }],
])('[DR1] a wrong wish is an error: %s', (message, clusters, options) => {
  expect(() => planned(WHOLE, clusters, options)).toThrow(message)
})

test('[DR4] the nodes that a drill has stopped are no fault, and any other is one', () => {
  const { plan } = planned(WHOLE, ['c1'], { site: 'x', ...CRASH })
  expect(faultsOf(down(/c1-n3/), plan)).toEqual([])
  expect(faultsOf(down(/c1-n3|c2-n3/), plan)).toEqual(['c2-n3 is unreachable.'])
})

test('[DR2] a switch has ended when the new master itself says that the chain of its engine has gone on with its vote', async () => {
  const seen = withNodes(WHOLE, /^c1-/, { engine: { kind: 'exec', problem: null, chain: null } })
  const [part] = planned(seen, ['c1']).plan.parts
  const answers = [
    ['standby', 'votes', 1],
    ['master', 'votes', 10],
    ['master', 'votes', 12],
    ['master', 'misses', 13],
    ['master', 'votes', 14],
  ]
  const statusOf = async () => {
    const [role, state, height] = answers.shift()!
    return { role, voting: { state, chain: { height } } } as never
  }
  expect(await new Arrival(part!, 'c1-n1', statusOf).missing(seen)).toEqual(['No node has taken over from c1-n1.'])
  const arrival = new Arrival(part!, 'c1-n2', statusOf)
  while (answers.length > 1) expect(await arrival.missing(seen)).toHaveLength(1)
  expect(await arrival.missing(seen)).toEqual([])
})
