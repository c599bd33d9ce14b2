import { type Loss, NO_LOSS, withoutMaster } from '@baton/shared/insight/cluster-outcome'
import { explainLoss } from '@baton/shared/insight/loss'
import { possibleSuccessors } from '@baton/shared/insight/successors'
import { switchesIn } from '@baton/shared/insight/switches'
import { describe, expect, test } from 'vitest'
import { mergeOverviews } from '../../../node-runtime/src/operator/console/local/merge.ts'
import { overviewOf, POLICY, problemsOf } from './overviews.ts'

const PAUSED = { pause: { by: 'ann', why: 'firewall', until: 9 } }
const OWN_ARBITER = { arbiters: ['c1-n1', 'c1-n2', 'c1-n3'] }
const lose = (loss: Partial<Loss>, changes = {}) => explainLoss(overviewOf(changes), { ...NO_LOSS, ...loss })

describe('a loss', () => {
  test.each([
    [[3], {}, false, 'unaffected c1-n1 0'],
    [[], {}, true, 'unaffected c1-n1 0'],
    [[2], {}, false, 'drops-standby c1-n1 500'],
    [[2], PAUSED, false, 'drops-standby c1-n1 500'],
    [[1], {}, false, 'fails-over c1-n2 1000'],
    [[1], { graceMs: 2_500 }, false, 'fails-over c1-n2 2500'],
    [[1], OWN_ARBITER, true, 'fails-over c1-n2 1000'],
    [[1, 2], {}, false, 'recovers c1-n3 30000'],
    [[1, 2, 3], {}, false, 'stops no-node'],
    [[2], {}, true, 'stops no-control-plane'],
    [[1], PAUSED, false, 'stops paused'],
    [[2], { frozen: 'old copy' }, false, 'stops frozen'],
    [[1, 3], OWN_ARBITER, false, 'stops no-majority'],
    [[1, 3], { policy: { ...POLICY, durability: 'required' } }, false, 'stops standby-required'],
    [[1, 2], { policy: { ...POLICY, recovery: 'operator' } }, false, 'stops needs-fencing'],
    [[3], { source: 'outside' }, false, 'unknown'],
  ])('of nodes %j with %j, control plane lost: %s → %s', (lost, c1, controlPlane, expected) => {
    const { outcome, master, silentMs, reasons } = lose({ nodes: lost.map((n) => `c1-n${n}`), controlPlane }, { c1 })
      .clusters[0]!
    expect([outcome, master ?? [], silentMs ?? [], reasons].flat().join(' ')).toBe(expected)
  })

  test('of a site stalls the chain until the third cluster votes again; of one master, not at all', () => {
    expect(lose({ sites: ['x'] })).toMatchObject({
      chain: 'stalls',
      stallMs: 1_000,
      votes: { atOnce: 0, after: 4, needed: 3 },
    })
    expect(lose({ nodes: ['c1-n1'] })).toMatchObject({ chain: 'continues', votes: { atOnce: 3 } })
  })

  test('[RG9] a barred standby does not take over', () => {
    expect(lose({ sites: ['x'] }, { 'c1-n2': { obstacles: ['barred'] } }).clusters[0]!.reasons).toEqual([
      'no-candidate',
    ])
  })

  test('[RG12] a node without a session fails over, or drops its standby later, while any node has a session', () => {
    const away = { obstacles: ['no-session'] }
    const outcome = (lost: string, changes: object) => lose({ nodes: [lost] }, changes).clusters[0]
    expect(outcome('c1-n1', { 'c1-n2': away })).toMatchObject({ outcome: 'fails-over', master: 'c1-n2' })
    expect(outcome('c1-n2', { 'c1-n1': away })).toMatchObject({ outcome: 'drops-standby', silentMs: 2_000 })
    const others = overviewOf({}).clusters.flatMap(({ nodes }) => nodes.filter(({ node }) => node !== 'c1-n1'))
    const all = Object.fromEntries(others.map(({ node }) => [node, away]))
    expect(outcome('c1-n1', all)).toMatchObject({ outcome: 'stops', reasons: ['no-control-plane'] })
  })

  test.each([
    ['member', {}, ['c1-n2', 'c1-n3']],
    ['member', { silence: 'refused' }, ['c1-n2']],
    ['member', { obstacles: ['barred'] }, ['c1-n2']],
    ['control-plane', {}, ['c1-n2']],
  ])('a standby that the %s does not hear, with %j, leaves the successors %j', (source, facts, expected) => {
    const overview = overviewOf({ c1: { source }, 'c1-n3': { role: 'standby', up: false, ...facts } })
    const c1 = overview.clusters[0]!
    expect(possibleSuccessors(c1, withoutMaster(overview, c1))).toEqual(expected)
  })

  test('[RC1] two recoveries at once stop the chain', () => {
    const { chain, clusters } = lose({ nodes: ['c1-n1', 'c1-n2', 'c2-n1', 'c2-n2'] })
    expect([chain, clusters[0]!.reasons]).toEqual(['stops', ['recovery-needs-chain']])
  })

  test('is not guessed when too few clusters are known', () => {
    expect(lose({ sites: ['x'] }, { c1: { source: 'outside' }, c2: { source: 'outside' } }).chain).toBe('unknown')
  })
})

test.each([
  [{}, {}, []],
  [{ c1: PAUSED, 'c2-n1': { up: false } }, {}, ['master-down c2', 'paused c1']],
  [{ 'c1-n2': { up: false } }, {}, ['node-down c1-n2', 'no-failover c1']],
  [
    { 'c1-n2': { up: false } },
    { controlPlaneUp: false },
    ['control-plane-needed c1', 'not-voting c1', 'node-down c1-n2'],
  ],
  [{ 'c1-n3': { lag: 51 }, 'c2-n3': { lag: 50 } }, {}, ['node-lags c1-n3']],
  [{ 'c1-n3': { health: [{ code: 'disk-fills', why: '' }] } }, {}, ['node-unhealthy c1-n3']],
  [{ 'c1-n3': { up: false, obstacles: ['revoked'] } }, {}, []],
])('problems, the cause first: %j %j', (changes, rest, expected) => {
  expect(problemsOf(overviewOf(changes, rest)).map(({ code, subject }) => `${code} ${subject}`)).toEqual(expected)
})

test('[RC3] the outage of a recovery lasts until its end', () => {
  const granted = {
    event: 'granted',
    why: 'no node of the sync set was heard',
    who: 'c1-n3',
    after: {},
    evidence: { kind: 'claim', given: { kind: 'lost', forMs: 30_000 } },
  }
  const log = [
    { seq: 2, at: 1_700, event: { event: 'recovery-ended' } },
    { seq: 1, at: 1_000, event: granted },
  ] as never[]
  expect([log, log.slice(1)].map((events) => switchesIn(events)[0]!.outageMs)).toEqual([30_700, null])
})

test.each([
  [40, 40],
  [null, null],
  [undefined, 280],
])('[RG11] a grant that is measured as %s has the outage %s, although its claim names 280 ms', (measured, outageMs) => {
  const evidence = { kind: 'claim', given: { kind: 'silence', forMs: 280 } }
  const event = { event: 'granted', why: '', who: 'c1-n2', after: {}, evidence, outageMs: measured }
  expect(switchesIn([{ seq: 1, at: 1, event }] as never[])).toMatchObject([{ outageMs }])
})

test.each([undefined, null, 'text', 7, {}])('[MJ1] a grant is listed although its claim gives %j', (given) => {
  const event = { event: 'granted', why: '', who: 'c1-n2', after: {}, evidence: { kind: 'claim', given } }
  expect(switchesIn([{ seq: 1, at: 1, event }] as never[])).toMatchObject([{ to: 'c1-n2', outageMs: null }])
})

describe('after a restart', () => {
  const waits = (kind: string, on: string[], more = {}) => {
    return { waits: { kind, on, away: on, arbiter: true, recovery: 'automatic', ...more } }
  }
  const restarted = (master: string, more = {}) => ({ obstacles: ['restarted'], ...waits('master', [master], more) })
  const said = ({ clusters: [c1], chain, stallMs }: ReturnType<typeof lose>) =>
    [c1!.outcome, ...c1!.reasons, chain, stallMs].join(' ').trim()

  test.each<[string, string[], Record<string, object>, string]>([
    ['a standby can only recover', ['c1-n1'], { 'c1-n2': restarted('c1-n1') }, 'recovers continues 0'],
    [
      'it falls back if the chain needs its vote',
      ['c1-n1', 'c2-n1', 'c2-n2', 'c2-n3'],
      { 'c1-n2': restarted('c1-n1') },
      'falls-back stalls 31000',
    ],
    [
      'an ordinary node has no log to fall back on',
      ['c1-n1', 'c1-n2', 'c2-n1', 'c2-n2', 'c2-n3'],
      { 'c1-n3': restarted('c1-n1') },
      'stops recovery-needs-chain stops',
    ],
    [
      'a signer waits for an operator',
      ['c1-n1'],
      { 'c1-n2': restarted('c1-n1', { recovery: 'signer' }) },
      'stops needs-fencing continues 0',
    ],
    ['a master that waits does not vote', [], { 'c1-n1': waits('logs', ['c1-n2']) }, 'stops master-waits continues 0'],
    [
      'a master that needs every node stops with an ordinary one',
      ['c1-n3'],
      { c1: { frozen: 'old copy' }, 'c1-n1': waits('every-node', []) },
      'stops frozen continues 0',
    ],
    [
      'a running recovery ends when its master says so',
      ['c2-n1', 'c2-n2', 'c2-n3'],
      { c1: { recovering: true }, 'c1-n1': waits('recovery', ['c1-n2'], { fallbackMs: 7_000 }) },
      'falls-back stalls 7000',
    ],
  ])('[RG2, RC3] %s', (_, nodes, changes, expected) => {
    expect(said(lose({ nodes }, changes))).toBe(expected)
  })

  test('[RG2] the problems name the node that is waited for, once', () => {
    const told = (changes: Record<string, object>) => problemsOf(overviewOf(changes))
    const health = [{ code: 'returning', why: '' }]
    expect(told({ 'c1-n1': { ...waits('logs', ['c1-n2']), health }, 'c1-n2': { up: false } })).toMatchObject([
      { code: 'master-waits', broken: true, detail: expect.stringContaining('Start c1-n2') },
      { code: 'node-down' },
    ])
    expect(told({ 'c1-n1': { up: false }, 'c1-n2': restarted('c1-n1', { recovery: 'operator' }) })).toMatchObject([
      { code: 'master-down', detail: expect.stringContaining('baton fence c1-n1') },
    ])
    expect(told({ 'c1-n2': restarted('c1-n1') }).map(({ code }) => code)).toEqual(['node-waits', 'no-failover'])
  })
})

test('merged, each cluster is as its arbiter has it, and a node that answers is up', () => {
  const health = [{ code: 'authority-down', why: '' }]
  const central = overviewOf({ c1: OWN_ARBITER, 'c2-n2': { up: false, obstacles: ['no-session'] } })
  const of = (node: string, own: object) =>
    overviewOf(
      {
        c1: { source: 'outside' },
        c2: { source: 'outside' },
        [node.slice(0, 2)]: { source: 'member', version: 7, ...own },
        [node]: { health },
      },
      { node },
    )
  const [c1, c2] = mergeOverviews([central, of('c1-n1', OWN_ARBITER), of('c2-n2', {})]).clusters
  expect([c1!.version, c2!.version]).toEqual([7, 5])
  expect(c2!.nodes[1]).toMatchObject({ up: true, obstacles: ['no-session'], health })
})

describe('an observer', () => {
  const observer = { c4: { observer: true } }

  test('[MB60] has no vote, so its loss is no problem of the chain', () => {
    const { votes, chain, clusters } = lose({ nodes: ['c4-n1'] }, observer)
    expect([votes.total, votes.needed, chain, clusters[3]!.outcome]).toEqual([3, 3, 'continues', 'fails-over'])
    expect(lose({ nodes: ['c1-n1', 'c1-n2', 'c1-n3'] }, observer).chain).toBe('stops')
    expect(problemsOf(overviewOf({ ...observer, 'c4-n1': { up: false } }))).toMatchObject([
      { code: 'master-down', broken: false },
    ])
  })

  test('[MB60] is a voter as soon as the highest node says so', () => {
    const at = (node: string, height: number, changes: Record<string, object>) =>
      overviewOf(changes, { node, chain: { height } })
    const { clusters } = mergeOverviews([at('c4-n1', 5, observer), at('c1-n1', 9, { c4: { source: 'outside' } })])
    expect(clusters.map((facts) => facts.observer)).toEqual([undefined, undefined, undefined, undefined])
  })
})
