import { diagnosisLines } from '@baton/shared/insight/describe-diagnosis'
import { diagnose } from '@baton/shared/insight/diagnosis'
import { splitOf } from '@baton/shared/insight/split'
import { expect, test } from 'vitest'
import { unreachedLines } from '../../../node-runtime/src/operator/status/link-lines.ts'
import { overviewOf } from './overviews.ts'

const health = ['no-majority', 'revoked', 'not-following'].map((code) => ({ code, why: 'why' }))
const REVOKED = { site: 'z', links: [], lag: 1_000, obstacles: ['revoked'], health }

/** Of one cluster of three arbiter nodes, each at its own site. */
function diagnosisOf(changes: Record<string, object> = {}) {
  const c1 = { source: 'member', arbiters: ['c1-n1', 'c1-n2', 'c1-n3'] }
  const all = overviewOf({
    c1,
    'c1-n1': { links: ['c1-n2'] },
    'c1-n2': { links: ['c1-n1'] },
    'c1-n3': REVOKED,
    ...changes,
  })
  const overview = { ...all, clusters: all.clusters.slice(0, 1), isSplitTold: true }
  const found = diagnose({ ...overview, split: splitOf(overview) })
  return { codes: found.problems.map(({ code, alert }) => alert ?? code), text: diagnosisLines(found).join('\n') }
}

test.each([
  ['runs', REVOKED, ['revoked', 'no-failover']],
  ['has stopped', { up: false, obstacles: ['revoked'] }, ['no-failover']],
])(
  '[DG2, ID8] a revoked arbiter node that %s is no fault of the network, and is to be replaced',
  (_, node, expected) => {
    const { codes, text } = diagnosisOf({ 'c1-n3': node })
    expect(codes).toEqual(expected)
    expect(text).toContain('replace-a-host-or-its-key')
    expect(text).not.toContain('Fix the network')
  },
)

test('[DG2, ID8] a revoked node hides no cut between the others', () => {
  expect(diagnosisOf({ 'c1-n1': { links: [] }, 'c1-n2': { links: [] } }).text).toContain('split (sites: x, y)')
})

test('[DG2, ID8] a revoked node alone does not show that the others are down', () => {
  expect(diagnosisOf({ 'c1-n1': { up: false }, 'c1-n2': { up: false } }).codes).toEqual(['revoked'])
})

test('[DG2, ID8] status does not list the links that a revoked node lacks', () => {
  const told = (node: string, peer: string, reasons: object[]) =>
    ({ node, answer: { health: { reasons }, status: { peers: { unreached: [{ node: peer }] } } } }) as never
  expect(unreachedLines([told('a', 'b', health), told('b', 'a', [])], [])).toEqual([])
})
