/** c1 and c2 are led from x, c3 and c4 from y. The standby of each is at the other site. */

import { type Loss, NO_LOSS } from '@baton/shared/insight/cluster-outcome'
import { explainLoss } from '@baton/shared/insight/loss'
import type { NodeFacts, Overview } from '@baton/shared/insight/overview'
import { splitOf } from '@baton/shared/insight/split'
import { switchesIn } from '@baton/shared/insight/switches'
import { describe, expect, test } from 'vitest'
import { mergeOverviews } from '../../../node-runtime/src/operator/console/local/merge.ts'
import { overviewOfSurvey } from '../../../node-runtime/src/operator/status/survey-overview.ts'
import { QUIET_STATUS } from '../api/memory-service.ts'
import { overviewOf, POLICY, problemsOf } from './overviews.ts'

const CLUSTERS = ['c1', 'c2', 'c3', 'c4']
const PAUSED = { pause: { by: 'ann', why: 'firewall', until: 9 } }
const all = (change: object) => Object.fromEntries(CLUSTERS.map((cluster) => [cluster, change]))

function withNodes(overview: Overview, change: (node: NodeFacts) => object): Overview {
  const clusters = overview.clusters.map((facts) => {
    const nodes = facts.nodes.map((node) => ({ ...node, ...change(node) }))
    return { ...facts, nodes, master: { ...facts.master!, node: nodes.find(({ role }) => role === 'master')!.node } }
  })
  return { ...overview, clusters }
}

const whole = (changes = {}, rest = {}) => withNodes(overviewOf(changes, rest), () => ({ links: null }))

/** Each node reports links with its own site only. */
function cut(overview = overviewOf()): Overview {
  const nodes = overview.clusters.flatMap((facts) => facts.nodes)
  return withNodes(overview, ({ site }) => ({
    links: nodes.filter((one) => one.site === site).map(({ node }) => node),
  }))
}

/** All masters are at x, each alone in its sync set. So they miss no link that they need. */
const CHOSEN = withNodes(cut(), ({ site, role }) => {
  if (site === 'y') return { role: 'ordinary' }
  return { role: role === 'ordinary' ? role : 'master', links: null }
})

const silentAtX = (change: (node: NodeFacts) => object = () => ({})) =>
  withNodes(CHOSEN, (node) => ({
    ...(node.site === 'x' ? { up: false, unheardMs: 10_000, links: undefined } : {}),
    ...change(node),
  }))

function foretold(overview: Overview, loss: Partial<Loss> = {}): string {
  const { chain, stallMs, side, clusters } = explainLoss(overview, { ...NO_LOSS, ...loss })
  const each = clusters.map(({ outcome, reasons }) => reasons.join('+') || outcome)
  return `${[chain, stallMs ?? [], side].flat().join(' ')}: ${each.join(' ')}`
}

function problemsIn(overview: Overview): readonly string[] {
  const problems = problemsOf({ ...overview, split: splitOf(overview) })
  return problems.filter(({ code }) => code !== 'no-failover').map(({ code, subject }) => `${code} ${subject}`)
}

describe('what if two sites lose each other', () => {
  const arbiters = (cluster: string) => ({ arbiters: [1, 2, 3].map((n) => `${cluster}-n${n}`) })
  test.each([
    ['as they are', {}, {}, 'stalls 6000 x: drops-standby drops-standby moves moves'],
    ['with a preferred site', {}, { preferredSite: 'y' }, 'stalls 6000 y: moves moves drops-standby drops-standby'],
    ['with a paused cluster', { c3: PAUSED }, {}, 'stalls 6000 y: moves moves drops-standby drops-standby'],
    [
      'with one on each side',
      { c1: PAUSED, c3: PAUSED },
      {},
      'stalls 6000 x: drops-standby drops-standby cut-off moves',
    ],
    ['with all paused', all(PAUSED), {}, 'stops: no-side no-side no-side no-side'],
    [
      'with own arbiters on both sides',
      Object.fromEntries(CLUSTERS.map((cluster) => [cluster, arbiters(cluster)])),
      {},
      'stops: no-side no-side no-side no-side',
    ],
    [
      'with standbys that would be alone and may not',
      all({ policy: { ...POLICY, durability: 'required' } }),
      {},
      'stops: no-side no-side no-side no-side',
    ],
    ['as one node sees it', all({ source: 'outside' }), {}, 'unknown: unknown unknown unknown unknown'],
  ])('[SP2] %s', (_, changes, rest, expected) => {
    expect(foretold(whole(changes, rest), { cut: ['x', 'y'] })).toBe(expected)
  })

  test('takes as long if one link is missing already', () => {
    const lacking = withNodes(whole(), ({ node }) =>
      node === 'c1-n1' ? { links: ['c1-n2', 'c2-n1', 'c3-n2', 'c4-n2'] } : {},
    )
    expect(foretold(lacking, { cut: ['x', 'y'] })).toMatch(/^stalls 6000 x/)
  })

  test('[MJ1] a standby with the majority of the arbiter nodes takes over without the control plane', () => {
    const changes = { c3: arbiters('c3'), 'c3-n3': { site: 'x' } }
    expect(foretold(whole(changes), { cut: ['x', 'y'] })).toBe(
      'stalls 1000 x: drops-standby drops-standby fails-over moves',
    )
  })

  test('[SP2] no side is chosen without the control plane, or for nodes that never name their links', () => {
    expect(foretold(whole(), { cut: ['x', 'y'], controlPlane: true })).toMatch(/^stops: no-control-plane/)
    expect(foretold(overviewOf(), { cut: ['x', 'y'] })).toMatch(/^stops: no-side/)
  })
})

test.each<[string | undefined, Partial<Loss>, string]>([
  ['outside', { sites: ['x'] }, 'stalls 1000 y: fails-over fails-over drops-standby drops-standby'],
  ['y', { sites: ['x'] }, 'stalls 1000 y: fails-over fails-over drops-standby drops-standby'],
  ['x', { sites: ['x'] }, 'stops: no-control-plane no-control-plane no-control-plane no-control-plane'],
  ['y', { cut: ['x', 'y'] }, 'stalls 1000 y: fails-over fails-over drops-standby drops-standby'],
  [undefined, { sites: ['x'] }, 'unknown: unknown unknown unknown unknown'],
  ['mistyped', { sites: ['x'] }, 'unknown: unknown unknown unknown unknown'],
  [undefined, { cut: ['x', 'y'] }, 'stalls 6000: unknown unknown unknown unknown'],
  [undefined, { nodes: ['c1-n1'] }, 'continues 0 x y: fails-over unaffected unaffected unaffected'],
  [undefined, { sites: ['x', 'y'] }, 'stops: no-node no-node no-node no-node'],
])('[DG1] with the control plane at %s, the loss %j', (controlPlaneSite, loss, expected) => {
  expect(foretold(whole({}, { controlPlaneSite }), loss)).toBe(expected)
})

describe('in a split', () => {
  test('[SP1] the chain stalls already while the silent links are still open', () => {
    const deaf = withNodes(whole(), ({ role }) => (role === 'standby' ? { health: [{ code: 'not-following' }] } : {}))
    expect(foretold(deaf)).toMatch(/^stalls/)
  })

  test('[SP2] the chain stalls until a side is chosen', () => {
    expect(foretold(cut())).toBe('stalls 3000 x: drops-standby drops-standby moves moves')
    expect(splitOf(cut())).toMatchObject({ state: 'stalls', sites: ['x', 'y'], side: ['x'] })
    expect(problemsIn(cut())).toEqual(['split-stalls x, y'])
  })

  test('[SP2] the chain stops if none can be, and nobody is told to start nodes', () => {
    const stalled = cut(overviewOf(all(PAUSED), { chain: { height: 9, lastBlockMsAgo: 60_000, stands: true } }))
    expect(problemsIn(stalled)).toEqual(['split-stops x, y', ...CLUSTERS.map((cluster) => `paused ${cluster}`)])
  })

  test('[SP2] the chain then continues, and needs only the chosen side', () => {
    expect(problemsIn(CHOSEN)).toEqual(['split x, y'])
    expect([[], ['y'], ['x']].map((sites) => foretold(CHOSEN, { sites }).split(':')[0])).toEqual([
      'continues 0 x',
      'continues 0 x',
      'stops',
    ])
  })

  test('a node that sees only its side passes on what the control plane has told it', () => {
    const split = splitOf(CHOSEN)
    expect(mergeOverviews([{ ...silentAtX(), node: 'c1-n2' as never, split }]).split).toEqual(split)
  })

  test('[SP2] a move is a switch with its own cause', () => {
    const evidence = { kind: 'claim', given: { kind: 'planned', switchover: 's' } }
    const chosen = { event: 'side-chosen', why: 'split', evidence: { switchover: { id: 's' } } }
    const log = [{ event: 'granted', after: {}, evidence }, chosen].map((event) => ({ seq: 1, at: 1, event }))
    expect(switchesIn(log as never)).toMatchObject([{ cause: 'split', by: null, why: 'split', outageMs: null }])
  })
})

test('neither a silent site nor one node without links is a split', () => {
  expect(splitOf(withNodes(cut(), ({ site }) => (site === 'x' ? { up: false, links: undefined } : {})))).toBeNull()
  expect(problemsIn(withNodes(whole(), ({ node }) => (node === 'c1-n3' ? { links: [] } : {})))).toEqual([
    'node-cut-off c1-n3',
  ])
})

test('a chain that has stalled for an unseen reason is not said to continue', () => {
  expect(foretold(whole({}, { chain: { height: 9, lastBlockMsAgo: 60_000, stands: true } }))).toMatch(/^unknown:/)
})

describe('the side that ran the chain alone', () => {
  test('[RC4] is lost when nobody has heard it for a while', () => {
    const lost = ['c1-n1', 'c2-n1', 'c3-n2', 'c4-n2']
    expect(splitOf(silentAtX())).toEqual({ state: 'side-lost', sites: ['x'], clusters: CLUSTERS, lost })
  })

  test.each<[string, string, object]>([
    ['one of its masters was heard lately', 'c2-n1', { unheardMs: 9_999 }],
    ['a running node has a link with one', 'c1-n2', { links: ['c2-n1'] }],
    ['a running node misses no master', 'c1-n3', { up: true, links: null }],
    ['a running node does not tell its links', 'c1-n2', { links: undefined }],
  ])('[RC4] is not lost while %s', (_, name, change) => {
    expect(splitOf(silentAtX(({ node }) => (node === name ? change : {})))?.state).not.toBe('side-lost')
  })

  test('[RC4] is not given up if standbys take over, or if too few clusters are left', () => {
    expect(splitOf(silentAtX(({ node }) => (/c[12]-n2|c3-n1/.test(node) ? { role: 'standby' } : {})))).toBeNull()
    expect(splitOf(silentAtX(({ node }) => (/c[12]-n2/.test(node) ? { up: false } : {})))).toBeNull()
  })
})

test('[DG2] nodes that have just started are no split, also if the control plane says so, and hide none', () => {
  const started = withNodes(CHOSEN, ({ site }) => ({ isLinking: site === 'y' }))
  expect(problemsIn(started)).toEqual([])
  const split = splitOf(CHOSEN)
  const merged = (overview: Overview) => mergeOverviews([{ ...overview, node: 'c1-n2' as never, split }]).split
  expect(merged(started)).toBeNull()
  const one = withNodes(CHOSEN, ({ node }) => ({ isLinking: node === 'c1-n2' }))
  expect([splitOf(one)?.sites, merged(one)]).toEqual([['x', 'y'], split])
})

test('[DG2] `baton status` takes the state of the chain from the overviews, as the simulator judges them', () => {
  const status = {
    ...QUIET_STATUS,
    node: 'c1-n1',
    role: 'master',
    height: 9,
    chain: { lastBlockMsAgo: 10, stands: null },
  }
  const chain = { height: 9, lastBlockMsAgo: null, stands: false }
  const answer = { status, health: { reasons: [], warnings: [] }, overview: { ...whole(), node: 'c1-n1', chain } }
  expect(overviewOfSurvey([{ cluster: 'c1', node: 'c1-n1', answer, linked: null }] as never).chain).toEqual(chain)
})

test('[DG2] `baton status` drops an earlier word of the control plane when all nodes of that split show their links', () => {
  const split = splitOf(CHOSEN)
  const splitIn = (overview: Overview, answers: (node: NodeFacts) => boolean) => {
    const asked = overview.clusters.flatMap(({ cluster, nodes }) =>
      nodes.filter(answers).map(({ node }) => {
        const answer = {
          status: { ...QUIET_STATUS, node, split },
          health: { reasons: [], warnings: [] },
          overview: { ...overview, node },
        }
        return { cluster, node, answer, linked: null }
      }),
    )
    return overviewOfSurvey(asked as never).split
  }
  expect(splitIn(whole(), () => true)).toBeNull()
  expect(splitIn(whole(), ({ site }) => site === 'x')).toEqual(split)
  expect(splitIn(CHOSEN, () => true)).toEqual(split)
})
