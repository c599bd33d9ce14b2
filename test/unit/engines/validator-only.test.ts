import type { Standing } from '@baton/shared/formats/engine-report'
import { diagnosisLines } from '@baton/shared/insight/describe-diagnosis'
import { diagnose } from '@baton/shared/insight/diagnosis'
import { explainCluster } from '@baton/shared/insight/explain-cluster'
import type { Overview } from '@baton/shared/insight/overview'
import { votingIn } from '@baton/shared/insight/voting'
import { expect, test } from 'vitest'
import { validatorHealth } from '../../../node-runtime/src/daemon/status/health.ts'
import { overviewOf } from '../console/overviews.ts'
import { A, B, foundedCluster, POLICY } from '../registry/fixture.ts'

const STANDS = { chain: { height: 9, lastBlockMsAgo: 60_000, stands: true } }

/** The first cluster alone, each host at a site of its own. @param change null: no daemon is in step */
function validator(change: Partial<Standing> | null, nodes: Record<string, object> = {}, rest = {}): Overview {
  const standing = { id: 'hub-4', height: 812, lastBlockMsAgo: 2_000, stalled: false, missedInRow: 0, membership: 'in' }
  const read = { height: 812, result: '', signed: 813, blocks: 100, missed: 0, evidence: 0, accusedAt: null }
  const engine = { kind: 'cometbft', problem: null, chain: change && { ...read, standing: { ...standing, ...change } } }
  const hosts = ['c1-n1', 'c1-n2', 'c1-n3'].map((node) => [node, { site: node, engine, ...nodes[node] }])
  const overview = overviewOf(Object.fromEntries(hosts), rest)
  return { ...overview, clusters: overview.clusters.slice(0, 1) }
}

const said = (overview: Overview) => diagnosisLines(diagnose(overview))

test('[SG10] the diagnosis of a network with one validator is about that validator, whatever Baton’s own chain does', () => {
  expect(diagnose(validator({}, {}, STANDS))).toMatchObject({ chain: 'moves', silent: [], problems: [] })
  expect(said(validator({}, {}, STANDS))).toEqual(['The validator votes.'])
  expect(said(validator({ membership: 'jailed' })).slice(0, 2)).toEqual([
    'c1 is jailed by the chain of its engine.',
    'The validator does not vote.',
  ])
  expect(diagnose(validator({ stalled: true }))).toMatchObject({ chain: 'stands', validator: 'absent' })
  expect(diagnose(validator(null))).toMatchObject({ chain: 'unknown', validator: 'unknown', silent: [] })
})

test('[SG10] a lost host of a validator is named as a node', () => {
  expect(said(validator({}, { 'c1-n3': { up: false, engine: undefined } }))).toEqual([
    'c1-n3 is unreachable.',
    'The validator votes.',
    'To do: Start c1-n3.',
    '  If that does not help: Fix the network of c1-n3: links, firewalls and proxies. On c1-n3, run:',
    '  baton status',
  ])
})

test('[SG10] a recovery of Baton’s own chain that ends by itself is no problem of a validator that votes', () => {
  const overview = validator({})
  const recovering = { ...overview, clusters: [{ ...overview.clusters[0]!, recovering: true }] }
  expect(said(recovering)).toEqual(['The validator votes.'])
})

test('[SG10] a network with other members, or with another kind of engine, keeps the diagnosis of its own chain', () => {
  const alone = validator({}, {}, STANDS)
  const withOthers = { ...alone, clusters: [...alone.clusters, ...overviewOf().clusters.slice(1)] }
  const exec = { engine: { kind: 'exec', problem: null, chain: null } }
  for (const overview of [withOthers, validator({}, { 'c1-n1': exec, 'c1-n2': exec, 'c1-n3': exec }, STANDS)]) {
    expect(said(overview)).toContain('Baton’s own chain has stalled.')
  }
})

test('[SG10] the master of a validator is healthy exactly while it votes', () => {
  const lone = { code: 'no-standby', why: '' } as const
  const jailed = { code: 'out-of-set', why: '' } as const
  const votingOf = (change: Partial<Standing>) => votingIn(validator(change).clusters[0]!)!
  expect(validatorHealth([lone], votingOf({}))).toEqual({ healthy: true, reasons: [], warnings: [lone] })
  expect(validatorHealth([{ code: 'stalled', why: '' }], votingOf({}))).toMatchObject({ healthy: false })
  expect(validatorHealth([jailed], votingOf({ membership: 'jailed' }))).toMatchObject({ healthy: false })
})

test('[SG10] the explanation of a lost validator waits for no other cluster', () => {
  const cluster = foundedCluster()
  cluster.reshape([A])
  const later = (cluster.now + 10 * POLICY.recoverAfterMs) as never
  const engines = [{ node: B, kind: 'cometbft', problem: null, chain: null }] as const
  const told = (isOnlyMember: boolean) =>
    explainCluster(
      'c1' as never,
      cluster.state,
      { now: later, wallClock: later },
      engines,
      null,
      isOnlyMember,
    ).lines.join('\n')
  expect(told(false)).toContain('the directory has not said')
  expect(told(true)).not.toContain('directory')
  expect(told(true)).toContain('run this on a host that remains: baton cometbft confirm-fenced')
})
