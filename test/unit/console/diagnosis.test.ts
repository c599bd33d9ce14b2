/** c1 and c2 are led from x, c3 and c4 from y. The standby of each is at the other site. */

import { ALERT_CODES, ALERTS } from '@baton/shared/insight/alerts'
import { diagnosisLines, summaryOf } from '@baton/shared/insight/describe-diagnosis'
import { diagnose } from '@baton/shared/insight/diagnosis'
import { type NodeFacts, type Overview, withResults } from '@baton/shared/insight/overview'
import { splitOf } from '@baton/shared/insight/split'
import { expect, test } from 'vitest'
import { mergeOverviews } from '../../../node-runtime/src/operator/console/local/merge.ts'
import { problemLines } from '../../../node-runtime/src/operator/drill/redundancy.ts'
import { overviewOf, POLICY } from './overviews.ts'

const CLUSTERS = ['c1', 'c2', 'c3', 'c4']
const STANDS = { chain: { height: 9, lastBlockMsAgo: 60_000, stands: true } }
const NO_PLANE = { controlPlaneUp: false }
const ofAll = (change: object) => Object.fromEntries(CLUSTERS.map((cluster) => [cluster, change]))
const BY_NODES = ofAll({ source: 'member' })
const NODES = overviewOf().clusters.flatMap(({ nodes }) => nodes)
const nodesWith = (is: (node: NodeFacts) => boolean, change: object) =>
  Object.fromEntries(NODES.filter(is).map(({ node }) => [node, change]))
const down = (names: RegExp) => nodesWith(({ node }) => names.test(node), { up: false })
const X_DOWN = nodesWith(({ site }) => site === 'x', { up: false })
const LINKED = nodesWith(() => true, { links: null })
const without = (names: RegExp) => ({ links: NODES.map(({ node }) => node).filter((node) => !names.test(node)) })
const ARBITERS = { source: 'member', arbiters: ['c1-n1', 'c1-n2', 'c1-n3'] }
const engine = (problem: string | null) => ({ engine: { kind: 'exec', problem, chain: null } })

function said(overview: Overview): string {
  const found = diagnose({ ...overview, split: splitOf(overview) })
  const [cause] = found.problems
  const remedy = cause === undefined || cause.remedy === cause.code ? [] : `→ ${cause.remedy}`
  return [found.chain, cause?.code ?? [], cause?.subject ?? [], remedy, `[${found.silent}]`].flat().join(' ')
}

test.each<[string, Record<string, object>, object, string]>([
  ['all is well', {}, {}, 'moves []'],
  ['no node has told a height', {}, { chain: null }, 'unknown []'],
  ['the chain stands for no known reason', {}, STANDS, 'stands chain-stands trade []'],
  ['a site has just been lost', X_DOWN, {}, 'unknown site-down x [c1,c2]'],
  [
    'a site is lost with the control plane',
    { ...BY_NODES, ...X_DOWN },
    { ...STANDS, ...NO_PLANE, controlPlaneSite: 'x' },
    'stands control-site-down x [c1,c2,c3,c4]',
  ],
  ['a member is dead', down(/c4/), {}, 'moves member-down c4 [c4]'],
  ['two are', down(/c[34]/), STANDS, 'stands member-down c3 [c3,c4]'],
  ['the control plane is lost', BY_NODES, NO_PLANE, 'moves control-plane-down trade []'],
  ['then a master', { ...BY_NODES, ...down(/c1-n1/) }, NO_PLANE, 'moves control-plane-needed c1 [c1]'],
  [
    'then a master of another member',
    { ...BY_NODES, c2: { source: 'outside' }, ...down(/c2-n1/) },
    NO_PLANE,
    'moves control-plane-needed c2 [c2]',
  ],
  [
    'then two nodes of an own arbiter',
    { ...BY_NODES, c1: ARBITERS, ...down(/c1-n[13]/) },
    NO_PLANE,
    'moves master-down c1 → no-majority [c1]',
  ],
  [
    'a master dies in a pause',
    { c1: { pause: { by: 'ann', why: 'firewall', until: 9 } }, ...down(/c1-n1/) },
    {},
    'moves master-down c1 → paused [c1]',
  ],
  [
    'the host of one master is cut off, and the chain needs its vote',
    { ...LINKED, ...down(/c4/), 'c1-n1': without(/c[23]/) },
    STANDS,
    'stands master-cut-off c1 [c1,c4]',
  ],
  ['it is cut off from all', { ...LINKED, 'c1-n1': without(/-/) }, {}, 'moves master-cut-off c1 [c1]'],
  ['one link is cut one way', { ...LINKED, 'c1-n1': without(/c3-n1/) }, {}, 'moves masters-unlinked c1-n1 ↔ c3-n1 []'],
  [
    'a site is lost with the master of a validator',
    { ...X_DOWN, 'c1-n2': engine('it is behind') },
    {},
    'unknown site-down x [c1,c2]',
  ],
  ['the engine of a master hangs', { 'c1-n1': engine('it hangs') }, {}, 'moves engine-absent c1 []'],
  ['the control plane hears no node', down(/c/), {}, 'unknown nobody-heard trade [c1,c2,c3,c4]'],
  ['one node hears nothing', { ...BY_NODES, ...down(/c[234]|n[23]/) }, NO_PLANE, 'unknown alone c1-n1 [c1,c2,c3,c4]'],
  ['an authority does not answer', { c4: { source: 'nobody', nodes: [] } }, {}, 'moves cluster-unknown c4 []'],
])('[DG2] the cause comes first: %s', (_, changes, rest, expected) => {
  expect(said(overviewOf(changes, rest))).toBe(expected)
})

test('[DG2] a lost site is said once, not for each of its nodes, and only nodes doubt it', () => {
  const { problems, mayMoveElsewhere } = diagnose(overviewOf(X_DOWN))
  expect(problems.filter(({ code, repeats }) => code === 'node-down' && !repeats)).toEqual([])
  const ofNodes = [false, true].map((isSplitTold) => diagnose(overviewOf({ ...BY_NODES, ...X_DOWN }, { isSplitTold })))
  expect([mayMoveElsewhere, ...ofNodes.map((one) => one.mayMoveElsewhere)]).toEqual([false, true, false])
})

test('[DG2] masters with different results are named, once they stall the chain', () => {
  const results = CLUSTERS.map((cluster) => ({
    node: `${cluster}-n1` as never,
    height: 9,
    result: `${cluster === 'c2'}`,
  }))
  const differing = (rest: object) => withResults(overviewOf(down(/c4/), rest), results.slice(0, 3))
  expect(said(differing(STANDS))).toBe('stands results-differ c1-n1, c3-n1 ≠ c2-n1 [c4]')
  expect(said(differing({}))).toBe('moves member-down c4 [c4]')
})

test('[DG4, LE55] after differing results, only a node that has itself said that it is not rebuilt is told to rebuild', () => {
  const results = CLUSTERS.map((cluster, at) => ({ node: `${cluster}-n1` as never, height: 9, result: `${at < 2}` }))
  const todo = (changes: Record<string, object>) =>
    diagnosisLines(diagnose(withResults(overviewOf(changes, STANDS), results))).join('\n')
  expect(todo({})).not.toContain('baton rebuild')
  const retired = nodesWith(({ role }) => role !== 'master', { up: false, obstacles: ['revoked'] })
  expect(todo({ ...LINKED, ...retired }), 'each master has the last log').not.toContain('baton rebuild')
  const first = /On (c\d-n2), run:\n {2}baton rebuild/.exec(todo(LINKED))![1]!
  expect(todo({ ...LINKED, [first]: { links: null, isRebuilt: true } })).toContain(
    `On ${first.replace('n2', 'n3')}, run:\n  baton rebuild`,
  )
  expect(todo(nodesWith(() => true, { links: null, isRebuilt: true }))).toContain('To do: Wait')
})

test.each(ALERT_CODES.filter((code) => ALERTS[code].traits?.join().match(/own-problem|of-voting/) == null))(
  '[DG2] the alert %s is a cause, with the remedy of its row',
  (code) => {
    const [cause, , remedy] = diagnosisLines(diagnose(overviewOf({ 'c2-n2': { health: [{ code, why: 'a\nb' }] } })))
    expect(cause).toMatch(code === 'not-following' ? /c2-n2/ : `c2-n2 reports a problem. (${code}: a b)`)
    expect(remedy).not.toMatch(/See its log|`|\]\(|\bc1\b|CLUSTER/)
  },
)

test('[DG2] the alert of a newer program is shown too', () => {
  const found = diagnose(overviewOf({ 'c2-n2': { health: [{ code: 'constructor', why: 'new' }] } }))
  expect(summaryOf(found)).toMatchObject({
    well: false,
    chain: 'moves',
    cause: 'node-unhealthy',
    subject: 'c2-n2',
    text: 'c2-n2 reports a problem. (constructor: new)\nThe chain moves.\nTo do: See docs/reference/alerts.md.',
  })
})

test('[DG2] one master that is cut off does not outvote the others on whether the chain stands', () => {
  const seen = ['c1-n1', 'c2-n1', 'c3-n1'].map((node, at) => overviewOf(BY_NODES, { node, ...(at === 0 && STANDS) }))
  expect(diagnose(mergeOverviews(seen)).chain).toBe('moves')
})

test('[DG2] a drill names the lost site first, but not the site that it has crashed itself', () => {
  expect(problemLines(overviewOf(X_DOWN))[0]).toBe('Site x is unreachable: none of its nodes is heard.')
  expect(problemLines(overviewOf(X_DOWN), ({ cluster }) => cluster === null)).toEqual([])
  const neverLed = overviewOf({ c4: { master: null }, ...down(/c4/) })
  expect(problemLines(neverLed, ({ broken }) => broken)).toEqual(['c4 is unreachable: none of its nodes is heard.'])
})

const alerts = (...codes: string[]) => ({ health: codes.map((code) => ({ code, why: code })) })
const silent = (silence: string) => nodesWith(({ site }) => site === 'x', { up: false, silence })
const RESTORED = nodesWith(() => true, alerts('resync'))
const CANNOT_REPEAT = {
  health: [{ code: 'resync', why: '', cause: 'log-lost' }, ...alerts('differs-from-network').health],
  height: 5,
}
const SETTING = { why: 'a typo', step: { kind: 'act', act: 'fix-setting', on: ['c1-n1'], what: 'log.level' } }

test.each<[string, Record<string, object>, object, RegExp]>([
  ['hosts that refuse are down', silent('refused'), {}, /^Site x is down.*To do: Start c1-n1/s],
  ['silent hosts are only unreachable', silent('unreachable'), {}, /^Site x is unreachable.*Fix the network/s],
  ['nodes that hang are no lost site', silent('hangs'), {}, /^c1-n1 hangs.*To do: Restart c1-n1;/s],
  [
    'a node is not started before its setting is right',
    { 'c1-n1': { up: false, silence: 'refused', blockers: [SETTING] } },
    {},
    /^c1-n1 cannot start.*To do: Correct log.level in the baton.toml of c1-n1. Start c1-n1.$/s,
  ],
  [
    'nobody waits after a restore of all nodes',
    RESTORED,
    STANDS,
    /To do: Make sure that no earlier.*\n {2}baton recovery continue c1\n/,
  ],
  [
    'the control plane comes back before a recovery that needs it',
    { ...RESTORED, ...BY_NODES },
    { ...STANDS, ...NO_PLANE },
    /^No node of .* has a complete log.*To do: Bring the control plane back/s,
  ],
  [
    'a pause ends before a recovery that it would refuse',
    { ...RESTORED, c3: { pause: { by: 'ann', why: 'work', until: 9 } } },
    STANDS,
    /^No node of .* has a complete log.*To do: An operator has paused .* First ask .* run:\n {2}baton resume c3/s,
  ],
  [
    'a cluster whose restored nodes cannot repeat a certified result does not recover with the others',
    { ...RESTORED, ...nodesWith(({ node }) => /c[234]/.test(node), CANNOT_REPEAT) },
    STANDS,
    /To do: Make sure.*\n {2}baton recovery continue c1\n {2}A recovery needs/,
  ],
  [
    'its nodes are rebuilt afterwards',
    nodesWith(({ node }) => /c[234]/.test(node), CANNOT_REPEAT),
    STANDS,
    /To do: Stop c2-n1, .*, c4-n3. On c2-n1, .*, run:\n {2}baton rebuild/,
  ],
  [
    'they are not rebuilt if no other node has later blocks',
    nodesWith(({ node }) => /c[234]/.test(node), { ...CANNOT_REPEAT, height: 9 }),
    STANDS,
    /To do: Make sure that no earlier/,
  ],
  [
    'restored arbiter nodes first learn their last epoch from the control plane, unless it is lost too',
    { ...RESTORED, ...BY_NODES, c1: ARBITERS },
    { ...STANDS, ...NO_PLANE },
    /To do: Bring the control plane back.*If that does not help.*baton recovery continue c1/s,
  ],
  [
    'the cluster with the most blocks recovers first',
    { ...RESTORED, 'c4-n3': { ...alerts('resync'), height: 12 } },
    STANDS,
    /continue c4.*continue c1.*continue c2.*continue c3/s,
  ],
  [
    'no block is given up while a node is down',
    { ...RESTORED, ...down(/c4-n3/) },
    STANDS,
    /To do: Start c4-n3\..*\n.*Fix the network of c4-n3.*\n {2}baton status\n.*lost for good/,
  ],
  [
    'nobody is advised to start a revoked node',
    { ...down(/c4/), 'c4-n3': { up: false, obstacles: ['revoked'] } },
    {},
    /^c4 is unreachable.*To do: Start c4-n1, c4-n2\./s,
  ],
  [
    'a node that does not start is examined before its blocks are given up',
    { ...RESTORED, 'c4-n3': { up: false, silence: 'refused' } },
    STANDS,
    /To do: Start c4-n3\..*On c4-n3, run:\n {2}baton status\n.*lost for good/s,
  ],
  [
    'a node whose process runs is not down, and is not started',
    { 'c1-n3': { up: false, silence: 'starts', blockers: [] } },
    {},
    /^c1-n3 is unreachable.*To do: See docs.operate.host.md#logs\.\n.*Restart c1-n3/s,
  ],
  [
    'a person decides whether an eviction ends',
    { 'c1-n3': { obstacles: ['barred'], bar: { evicted: true, verified: null, why: 'bad disk' } } },
    {},
    /To do: An operator has evicted .* First ask why.*baton clear c1-n3/s,
  ],
  [
    'nobody waits for a revoked master and standby',
    {
      ...nodesWith(({ node }) => /c1-n[12]/.test(node), { up: false, obstacles: ['revoked'] }),
      c1: { policy: { ...overviewOf({}).clusters[0]!.policy, recovery: 'operator' } },
    },
    {},
    /To do: Go on only if .* switched off: c1-n1, c1-n2.*baton fence c1-n1 c1-n2/s,
  ],
  [
    'one restored member recovers by itself',
    nodesWith(({ node }) => node.startsWith('c1'), alerts('resync')),
    {},
    /To do: Wait: .* within \d+ s/,
  ],
  [
    'a full disk comes before the stall that it causes',
    { 'c1-n1': alerts('stalled'), 'c1-n2': alerts('disk-stopped') },
    STANDS,
    /To do: Free space on c1-n2/,
  ],
  [
    'a node that has stopped for its disk knows nothing of the control plane or of other nodes',
    { ...BY_NODES, ...down(/./), 'c1-n2': { ...alerts('disk-stopped'), links: [] } },
    { ...STANDS, ...NO_PLANE },
    /^c1-n2 reports a problem.*To do: Free space on c1-n2/s,
  ],
  [
    'its missing links are no fault of the network',
    { ...LINKED, 'c1-n2': { ...alerts('disk-stopped'), links: [] } },
    {},
    /^c1-n2 reports a problem.*To do: Free space on c1-n2/s,
  ],
  [
    'nor are they while that node waits for its master',
    {
      ...LINKED,
      'c1-n3': {
        ...alerts('disk-stopped'),
        links: [],
        waits: { kind: 'master', on: ['c1-n1'], away: [], arbiter: true },
      },
    },
    {},
    /^c1-n3 reports a problem.*To do: Free space on c1-n3/s,
  ],
  [
    'a node whose host shows no cause may hang early in its start',
    { 'c1-n3': { up: false, silence: 'refused', blockers: [] } },
    {},
    /To do: Start c1-n3.\n {2}If that does not help: Restart c1-n3.* See docs.operate.host.md#logs/,
  ],
  [
    'the host of a master is not blamed when its successors are evicted',
    {
      ...nodesWith(({ node }) => /c1-n[23]/.test(node), { obstacles: ['barred'], bar: { evicted: true } }),
      c1: { orders: [{ why: 'old host' }] },
    },
    {},
    /^The master of c1 must be replaced.*To do: An operator has evicted .* First ask why.*baton clear c1-n2/s,
  ],
  [
    'a control plane that others reach is not blamed',
    { 'c1-n2': alerts('authority-down') },
    {},
    /To do: Fix the network of c1-n2.*\n.*outbound.*\n.*authority.url/,
  ],
  [
    'a rebuild names its host, and first asks whether another node has the log',
    { 'c1-n2': alerts('differs-from-network') },
    {},
    /To do: Correct its program.*\n {2}On c1-n2, run:\n {2}baton can-stop --wait 5m\n {2}Stop c1-n2. On c1-n2, run:\n {2}baton rebuild --config baton.toml\n {2}Start c1-n2/,
  ],
  [
    'the only node of a cluster is not told to rebuild, which would destroy its log',
    { c1: { nodes: [{ ...NODES[0], ...alerts('differs-from-network') }] } },
    {},
    /To do: See docs.network.nodes.md#rebuild-a-node/,
  ],
  [
    'two nodes that both must have the log are given a third, and no time to wait',
    { c1: { policy: { ...POLICY, durability: 'required' }, nodes: NODES.slice(0, 2) } },
    {},
    /needs a standby too.*To do: See docs.network.keys.md#join-a-new-node/s,
  ],
  [
    'a master that needs a standby, and has only retired ones, is given a new node',
    {
      ...nodesWith(({ node }) => /c1-n[23]/.test(node), { up: false, obstacles: ['revoked'] }),
      c1: { policy: { ...POLICY, durability: 'required' } },
    },
    {},
    /To do: See docs.network.keys.md#join-a-new-node/,
  ],
  [
    'a member whose nodes all have a wrong chain rebuilds a follower first, and is not sent to check its host',
    {
      ...nodesWith(({ node }) => node.startsWith('c4'), alerts('differs-from-network')),
      c4: { orders: [{ why: '3 × result-mismatch' }] },
    },
    {},
    /^The master of c4 must be replaced.*To do: On c4-n2, run:.*baton rebuild/s,
  ],
  [
    'a follower that differs again after its rebuild is not rebuilt again',
    {
      ...nodesWith(({ node }) => node.startsWith('c4'), { ...alerts('differs-from-network'), isRebuilt: true }),
      c4: { orders: [{ why: '3 × result-mismatch' }] },
    },
    {},
    /To do: Wait.*See docs.ledger.applications.md#if-results-differ/s,
  ],
  [
    'a barred node that differs again is cleared only by a person',
    { 'c1-n3': { ...alerts('differs-from-network'), isRebuilt: true, obstacles: ['barred'] } },
    {},
    /To do: See docs.ledger.applications.md#if-results-differ.*baton clear c1-n3/s,
  ],
  [
    'a cluster that lacks a node is also told of its silent node that is evicted',
    { c1: { nodes: [NODES[0], { ...NODES[1], role: 'ordinary', up: false, bar: { evicted: true } }] } },
    {},
    /To do: See docs.network.keys.md#join-a-new-node.*Start c1-n2. Fix the network of c1-n2/s,
  ],
  [
    'nor is the last node of a cluster whose others are retired',
    {
      ...nodesWith(({ node }) => /c1-n[23]/.test(node), { up: false, obstacles: ['revoked'] }),
      'c1-n1': alerts('differs-from-network'),
    },
    {},
    /To do: See docs.network.nodes.md#rebuild-a-node/,
  ],
  [
    'giving up old blocks is a choice for a person, and no correction',
    { 'c1-n3': alerts('last-copy') },
    {},
    /To do: Let one node .* See docs.reference.alerts.md(?!.*Correct)/s,
  ],
])('[DG4] %s', (_, changes, rest, expected) => {
  expect(diagnosisLines(diagnose(overviewOf(changes, rest))).join('\n')).toMatch(expected)
})

test('[DG4, RG5] where both nodes must have the log, a person chooses the rebuild, and only while the master has the log', () => {
  const planWith = (master: object) => {
    const nodes = [
      { ...NODES[0], ...master },
      { ...NODES[1], ...alerts('differs-from-network') },
    ]
    const { problems } = diagnose(overviewOf({ c1: { policy: { ...POLICY, durability: 'required' }, nodes } }))
    return problems.find(({ alert }) => alert === 'differs-from-network')!.plan
  }
  const [choice, stop] = [{ act: 'decide' }, { act: 'stop', on: ['c1-n2'] }]
  expect(planWith({ links: null })).toMatchObject({
    steps: [choice],
    otherwise: [stop, { kind: 'run' }, { act: 'start' }],
  })
  for (const master of [{}, { links: null, ...alerts('resync') }])
    expect(planWith(master)).toMatchObject({ steps: [choice], otherwise: [choice] })
})

test('[DG4] a problem has its evidence and its steps as data', () => {
  const { problems } = summaryOf(diagnose(overviewOf({ 'c1-n3': { up: false, silence: 'hangs' } })))
  const evidence = ['c1-n3 is not heard, and its API accepts connections and does not answer']
  expect(problems).toMatchObject([
    { code: 'node-hangs', evidence, remedy: { steps: [{ kind: 'act', act: 'restart', on: ['c1-n3'] }] } },
  ])
})

test('[DG5] a fault keeps a drill from beginning, a notice does not, and with neither is the network well', () => {
  const seen = [[], ['memory-short'], ['log-damaged']].map((codes) => overviewOf({ 'c1-n3': alerts(...codes) }))
  expect(seen.map((one) => problemLines(one).length)).toEqual([0, 0, 1])
  expect(seen.map((one) => summaryOf(diagnose(one)).well)).toEqual([true, false, false])
  expect(summaryOf(diagnose(overviewOf({}, { chain: null }))).well).toBe(false)
})

test('[DG4] the wait for a rebuilt node grows with the blocks that it lacks', () => {
  const waitMs = (lag: number) => {
    const [first] = diagnose(overviewOf({ 'c1-n3': { lag, health: [{ code: 'resync', why: '' }] } })).problems
    expect(first).toMatchObject({ alert: 'resync' })
    return (first!.plan.steps[0] as { withinMs: number }).withinMs
  }
  expect(waitMs(1_500) - waitMs(0)).toBe(150_000)
})

test.each(['slow-node', 'stalled'])(
  '[DG4] with %s, the host to check is that of the late node, not of its master',
  (code) => {
    const stepsFor = (named: object) => {
      const { plan } = diagnose(overviewOf({ 'c1-n1': { health: [{ code, why: '', ...named }] } })).problems[0]!
      return [...plan.steps, ...plan.otherwise]
    }
    expect(stepsFor({ nodes: ['c1-n2'] })).toContainEqual({ kind: 'act', act: 'fix-host', on: ['c1-n2'] })
    expect(stepsFor({})).toContainEqual({ kind: 'act', act: 'fix-host', on: ['c1-n1'] })
  },
)

test.each<[string, Record<string, object>, object, RegExp]>([
  ['nothing', {}, {}, /To do: On c1-n1, run:\n {2}baton can-stop/],
  ['the control plane', BY_NODES, NO_PLANE, /To do: Bring the control plane back/],
  ['the end of a pause', { c1: { pause: { by: 'ann', why: 'work', until: 9 } } }, {}, /To do: .*\n {2}baton resume c1/],
  [
    'the end of an eviction',
    nodesWith(({ node }) => /c1-n[23]/.test(node), { isRebuilt: true, bar: { evicted: true, verified: null } }),
    {},
    /To do: An operator has evicted .* First ask why.*baton clear c1-n2/s,
  ],
])('[DG4] the rebuild of a master, for results that differ, first needs %s', (_, changes, rest, advice) => {
  const rebuilt = nodesWith(({ node }) => /c1-n[23]/.test(node), { isRebuilt: true })
  const differing = { ...LINKED, ...rebuilt, 'c2-n1': { links: null, otherResults: ['c1-n1'] } }
  const found = diagnose(overviewOf({ ...differing, ...changes }, { ...STANDS, ...rest }))
  expect(found.problems[0]!.code).toBe('results-differ')
  expect(diagnosisLines(found).join('\n')).toMatch(advice)
})

test('[DG4, RC5] a stuck master is told to continue with what is here', () => {
  const stuck = { c1: { recovering: true }, 'c1-n1': alerts('recovery-stuck') }
  const command = 'baton recovery continue c1'
  expect(diagnose(overviewOf(stuck, STANDS)).problems[0]!.plan.steps.at(-1)).toMatchObject({ command })
})

test('[DG4] why a node cannot start comes before a problem of other clusters that needs this node', () => {
  const restored = nodesWith(({ node }) => /c[12]/.test(node), alerts('resync'))
  const blocked = { 'c3-n3': { up: false, silence: 'refused', blockers: [{ why: 'node.db belongs to root' }] } }
  const { problems } = diagnose(overviewOf({ ...restored, ...blocked }, STANDS))
  expect(problems.slice(0, 2).map(({ code }) => code)).toEqual(['node-cannot-start', 'logs-lost'])
})

test.each([
  [{}, /To do: Wait/],
  [{ policy: { ...POLICY, recovery: 'operator' } }, /To do: Make sure .*baton recovery continue c1/s],
  [{ pause: { by: 'ann', why: 'work', until: 9 } }, /To do: .*baton resume c1/s],
])('[DG4, RG6] one member without a log does not vote, and waits only if that helps: %#', (c1, advice) => {
  const emptied = nodesWith(({ node }) => /c1/.test(node), alerts('resync'))
  const text = diagnosisLines(diagnose(overviewOf({ ...emptied, c1 }))).join('\n')
  expect(text).toMatch(/^c1 is recovering and does not vote. .no node of its sync set has a complete log/)
  expect(text).toMatch(advice)
})

test('[DG4, AR5] after a restore, an archive that is not mounted is named before any block is given up', () => {
  const gap = { code: 'archive-gap', why: 'the archive in /srv/a: it has no file', cause: 'archive-empty' } as const
  const restored = {
    ...nodesWith(() => true, alerts('resync')),
    'c1-n2': { health: [{ code: 'resync', why: '' }, gap] },
  }
  expect(diagnosisLines(diagnose(overviewOf(restored, STANDS))).join('\n')).toMatch(
    /srv.a: .*To do: On c1-n2, fix the mount.* Restart c1-n2.*If that does not help: See docs.storage.backup/s,
  )
})

test('[DG4, AR5] beside an archive that cannot be executed, a node that is down is started before any block is given up', () => {
  const gap = { code: 'archive-gap', why: 'block 9 gets another result', cause: 'archive-unexecuted' } as const
  const restored = {
    ...nodesWith(() => true, alerts('resync')),
    'c1-n2': { health: [{ code: 'resync', why: '' }, gap] },
    'c2-n3': { up: false },
  }
  expect(diagnosisLines(diagnose(overviewOf(restored, STANDS))).join('\n')).toMatch(
    /another result.*To do: See docs.storage.backup.*If the first problem remains: Start c2-n3.*baton recovery continue/s,
  )
})

test('[DG4, RG12] a restored cluster that the control plane does not hear must reach it before its recovery', () => {
  const restored = {
    ...nodesWith(() => true, alerts('resync')),
    ...nodesWith(({ node }) => node.startsWith('c1'), alerts('resync', 'authority-down')),
  }
  expect(diagnosisLines(diagnose(overviewOf(restored, STANDS))).join('\n')).toMatch(
    /To do: Fix the network of c1-n1, c1-n2, c1-n3.*authority.url/s,
  )
})

test('[DG4, AR5] beside an archive that cannot be executed, a pause still ends before the recovery', () => {
  const gap = { code: 'archive-gap', why: '', cause: 'archive-unexecuted' } as const
  const restored = {
    ...nodesWith(() => true, alerts('resync')),
    'c1-n2': { health: [{ code: 'resync', why: '' }, gap] },
    c1: { pause: { by: 'ann', why: 'firewall', until: 9 } },
  }
  const { otherwise } = diagnose(overviewOf(restored, STANDS)).problems[0]!.plan
  expect(otherwise).toMatchObject([{ command: 'baton resume c1' }])
})

test('[DG4] a voter that misses only observers is not told to fix its own network', () => {
  const observers = Object.fromEntries(['c2', 'c3', 'c4'].map((name) => [name, { source: 'outside', observer: true }]))
  const [first] = diagnose(overviewOf({ c1: { source: 'member' }, ...observers, ...down(/c[234]/) })).problems
  expect(first!.nodes).not.toEqual([])
  expect(first!.plan.steps[0]).toMatchObject({ act: 'start' })
})

test('[DG4, MJ1] arbiter nodes are started before a command that needs their majority', () => {
  const c1 = { ...ARBITERS, pause: { by: 'ann', why: 'firewall', until: 9 } }
  const [first] = diagnose(overviewOf({ ...BY_NODES, c1, ...down(/c1-n[13]/) })).problems
  expect(first!.plan.steps).toEqual([{ kind: 'act', act: 'start', on: ['c1-n1', 'c1-n3'] }])
})

test('[DG4] on its own host, an evicted node still says why it cannot start', () => {
  const evicted = { up: false, obstacles: ['barred'], bar: { evicted: true } }
  const codes = (more: object) =>
    diagnose(overviewOf({ 'c1-n3': { ...evicted, ...more } })).problems.map(({ code }) => code)
  expect(codes({})).toEqual([])
  expect(codes({ blockers: [{ why: 'a typo' }] })[0]).toBe('node-cannot-start')
})

test('[DG4, RC5] a silent node that is evicted is started before its blocks are given up', () => {
  const evicted = { up: false, health: [], obstacles: ['barred'], bar: { evicted: true } }
  const { plan } = diagnose(overviewOf({ ...RESTORED, 'c1-n3': evicted }, STANDS)).problems[0]!
  expect(plan.steps).toEqual([{ kind: 'act', act: 'start', on: ['c1-n3'] }])
  expect(plan.otherwise).toContainEqual({ kind: 'act', act: 'fence', on: ['c1-n3'] })
})

test('[DG4, AR5] an archive that cannot be executed does not hide why a node of another member cannot start', () => {
  const gap = { health: [...alerts('resync').health, { code: 'archive-gap', why: '', cause: 'archive-unexecuted' }] }
  const blocked = { up: false, health: [], blockers: [{ why: 'a typo' }] }
  const [first] = diagnose(overviewOf({ ...RESTORED, 'c1-n2': gap, 'c4-n2': blocked }, STANDS)).problems
  expect(first).toMatchObject({ code: 'node-cannot-start', subject: 'c4-n2' })
})

test('[DG4] a node that catches up does not hide the fault of another member that needs an operator', () => {
  const [first] = diagnose(overviewOf({ 'c1-n3': alerts('resync'), 'c2-n3': alerts('differs-from-network') })).problems
  expect(first).toMatchObject({ subject: 'c2-n3' })
})

test('[DG4] an evicted node that stays silent does not hide what a recovery needs', () => {
  const evicted = { up: false, health: [], obstacles: ['barred'], bar: { evicted: true } }
  const c2 = { pause: { by: 'ann', why: 'firewall', until: 9 } }
  const { plan } = diagnose(overviewOf({ ...RESTORED, 'c1-n3': evicted, c2 }, STANDS)).problems[0]!
  expect(plan.otherwise.at(-1)).toMatchObject({ command: 'baton resume c2' })
})

test('[DG4, MJ1] a revoked arbiter node is replaced, and not started', () => {
  const c1 = { ...ARBITERS, pause: { by: 'ann', why: 'firewall', until: 9 } }
  const silent = { 'c1-n1': { up: false }, 'c1-n3': { up: false, obstacles: ['revoked'] } }
  const { plan } = diagnose(overviewOf({ ...BY_NODES, c1, ...silent })).problems[0]!
  expect(plan.steps).toEqual([{ kind: 'act', act: 'start', on: ['c1-n1'] }])
  expect(plan.otherwise.at(-1)).toMatchObject({ what: expect.stringContaining('own-arbiter.md#replace') })
})

test.each([
  ['no-majority', 'key-replaced', 'docs/network/own-arbiter.md#replace-a-host-or-its-key'],
  ['authority-down', 'refused', 'docs/reference/alerts.md'],
])('[DG4] %s with the cause %s is neither awaited nor blamed on the network', (code, cause, what) => {
  const [first] = diagnose(overviewOf({ 'c1-n3': { health: [{ code, why: '', cause }] } })).problems
  expect(first!.plan.steps).toEqual([{ kind: 'act', act: 'decide', on: ['c1-n3'], what }])
})

test('[DG4] an order that waits for a successor to catch up does not blame the host of the master', () => {
  const restarted = nodesWith(({ node }) => /c1-n[23]/.test(node), { obstacles: ['restarted'] })
  const [first] = diagnose(overviewOf({ ...restarted, c1: { orders: [{ why: 'late' }] } })).problems
  expect(first).toMatchObject({ code: 'order-waits', plan: { steps: [{ kind: 'wait' }] } })
})

test('[DG4] without any answer, a program still gets a problem and a step', () => {
  expect(summaryOf(diagnose({ ...overviewOf(), clusters: [], chain: null }))).toMatchObject({
    well: false,
    problems: [{ code: 'nobody-heard', remedy: { steps: [{ act: 'decide' }] } }],
  })
})

test.each([
  [['signs-nothing'], 'decide'],
  [['signs-nothing', 'engine-behind'], 'fix-engine'],
])('[DG4] the engine is blamed only if it is at fault: a master with %j gets the step %s', (codes, act) => {
  const [first] = diagnose(overviewOf({ 'c1-n1': { ...engine('no vote'), ...alerts(...codes) } })).problems
  expect(first).toMatchObject({ code: 'engine-absent', plan: { steps: [{ act, on: ['c1-n1'] }] } })
})

test('[DG4] a cluster without a master gets one first, and no engine is blamed meanwhile', () => {
  const { problems } = diagnose(overviewOf({ c1: { master: null }, 'c1-n1': { role: 'standby', ...engine(null) } }))
  expect(problems).toMatchObject([
    { code: 'no-master' },
    { code: 'engine-unknown', plan: { steps: [{ kind: 'wait', isHeldUp: true }] } },
  ])
})

test('[DG4] a remedy names the control plane once', () => {
  const overview = overviewOf({ ...RESTORED, c1: ARBITERS, 'c1-n3': { up: false } }, { ...STANDS, ...NO_PLANE })
  const { steps, otherwise } = diagnose(overview).problems.find(({ code }) => code === 'logs-lost')!.plan
  expect(JSON.stringify([steps, otherwise]).match(/start-control-plane/g)).toHaveLength(1)
})

const textOf = (...scene: Parameters<typeof overviewOf>) => diagnosisLines(diagnose(overviewOf(...scene))).join('\n')

test('[DG4] nobody is told to wait while a master lacks the log entries of its follower', () => {
  const overview = overviewOf({ 'c2-n2': { health: [{ code: 'old-disk', why: '', cause: 'master-outdated' }] } })
  expect(diagnose(overview).problems[0]!.plan).toEqual({
    steps: [{ kind: 'run', command: 'baton failover c2', on: null, cluster: 'c2' }],
    otherwise: [],
  })
})

test.each([{}, { 'c1-n1': { up: false } }])(
  '[DG4] a control plane that refuses all nodes is not called down',
  (more) => {
    const refused = nodesWith(() => true, {
      health: [{ code: 'authority-down', why: 'no such network', cause: 'refused' }],
    })
    const found = summaryOf(diagnose(overviewOf({ ...BY_NODES, ...refused, ...more }, NO_PLANE)))
    expect(found.problems![0]!.remedy.steps).toMatchObject([
      { act: 'decide' },
      ...Object.keys(more).map((node) => ({ act: 'start', on: [node] })),
    ])
    expect(JSON.stringify(found)).toContain('no such network')
    expect(JSON.stringify(found)).not.toMatch(/start-control-plane|out of reach/)
  },
)

test('[DG4] nobody is told to wait for a standby that the policy rules out', () => {
  const text = textOf({ c1: { policy: { ...POLICY, syncReplicas: 0 } }, 'c1-n2': { role: 'ordinary' } })
  expect(text).toMatch(/asks for no standby.*To do: See docs.network.policies.md/s)
})

test('[DG4] a key that is in use twice comes before a lost spare node', () => {
  expect(textOf({ 'c1-n1': alerts('identity-in-use'), 'c2-n3': { up: false } })).toContain('Stop the copy')
})

test('[DG4] the correction of a program is named before the commands of its rebuild', () => {
  expect(textOf({ 'c1-n3': alerts('differs-from-network') })).toMatch(/To do: Correct its program.*baton rebuild/s)
})

test('[DG4] one refused node does not show that the control plane of the others runs', () => {
  const refused = { health: [{ code: 'authority-down', why: '', cause: 'refused' }] }
  const scene = { ...BY_NODES, ...nodesWith(() => true, alerts('authority-down')), 'c1-n3': refused }
  expect(textOf(scene, NO_PLANE)).toContain('To do: Bring the control plane back')
})

test('[DG4, LE55] a restored member that cannot follow the moving chain is rebuilt without can-stop, which needs a master', () => {
  const text = textOf(nodesWith(({ node }) => node.startsWith('c1'), CANNOT_REPEAT))
  expect(text).toContain('baton rebuild')
  expect(text).not.toContain('can-stop')
  expect(textOf({ 'c1-n2': CANNOT_REPEAT })).toContain('can-stop')
})

test.each([/c1/, /c[12]/])(
  '[DG4] nodes %s with wrong results still have their logs, so none is rebuilt without can-stop',
  (names) => {
    const wrong = nodesWith(({ node }) => names.test(node), { ...alerts('resync', 'differs-from-network'), height: 5 })
    const plans = diagnose(overviewOf(wrong)).problems.map(({ plan }) => JSON.stringify(plan))
    const rebuilds = plans.filter((plan) => plan.includes('baton rebuild'))
    expect(rebuilds.length).toBeGreaterThan(0)
    for (const plan of rebuilds) expect(plan).toMatch(/can-stop --wait 5m","on":"c.-n[23]"/)
  },
)

test.each([
  ['an evicted arbiter node is silent', { up: false, bar: { evicted: true } }, 'start'],
  ['another node has stopped for its disk', alerts('disk-stopped'), 'free-space'],
])('[DG4, MJ1] can-stop is not advised while %s', (_, other, act) => {
  const { problems } = diagnose(overviewOf({ c1: ARBITERS, 'c1-n2': alerts('differs-from-network'), 'c1-n3': other }))
  expect(problems.find(({ subject }) => subject === 'c1-n2')!.plan.steps).toMatchObject([{ act, on: ['c1-n3'] }])
})

test('[DG4] nodes whose hosts refuse connections are not thought to run a chain beyond a cut', () => {
  const mayMove = (silence: string) => {
    const lost = Object.keys(X_DOWN).map((node) => [node, { up: false, silence }])
    return diagnose(overviewOf({ ...BY_NODES, ...Object.fromEntries(lost) })).mayMoveElsewhere
  }
  expect(['unreachable', 'refused'].map(mayMove)).toEqual([true, false])
})
