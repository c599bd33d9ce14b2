import type { NodeId } from '@baton/shared/base/ids'
import { describeObjection } from '@baton/shared/core/mastership/signer/sign-gate'
import type { NodeEngine, Standing } from '@baton/shared/formats/engine-report'
import { votingIn, votingOf } from '@baton/shared/insight/voting'
import { votingLine } from '@baton/shared/insight/voting-lines'
import { engineReportSchema } from '@baton/shared/wire/control-schemas'
import { expect, test } from 'vitest'
import { engineReasons, watchEngine } from '../../../node-runtime/src/daemon/engines/engine-status.ts'
import { healthOf } from '../../../node-runtime/src/daemon/status/health.ts'
import { mergeOverviews } from '../../../node-runtime/src/operator/console/local/merge.ts'
import { absentOf, votingsIn } from '../../../node-runtime/src/operator/status/network-lines.ts'
import { testNode } from '../../support/test-node.ts'
import { overviewOf, problemsOf } from '../console/overviews.ts'

const [MASTER, STANDBY] = ['n1', 'n2'] as [NodeId, NodeId]

function inStep(node: NodeId, change: Partial<Standing> = {}, missed = change.missedInRow ?? 0): NodeEngine {
  const usual = { id: 'hub-4', height: 812, lastBlockMsAgo: 2_000, stalled: false, missedInRow: 0 }
  const standing = { ...usual, membership: 'in', ...change } as const
  const read = { blocks: 100, missed, evidence: 0, accusedAt: null }
  return { node, kind: 'cometbft', problem: null, chain: { height: 812, result: '', signed: 813, ...read, standing } }
}

const behind = (node: NodeId): NodeEngine => ({ node, kind: 'cometbft', problem: 'it does\nnot answer', chain: null })
const exec = (node: NodeId, problem: string | null): NodeEngine => ({ node, kind: 'exec', problem, chain: null })
const older = (node: NodeId): NodeEngine => ({ node, problem: null, chain: null })

test.each([
  ['votes', 'two missed blocks are what a takeover costs', [inStep(MASTER, { missedInRow: 2 })]],
  ['misses', 'three are not', [inStep(MASTER, { missedInRow: 3 })]],
  [
    'misses',
    'the master is cut off',
    [inStep(MASTER, { height: 700, stalled: true }), inStep(STANDBY, { missedInRow: 9 })],
  ],
  ['votes', 'a standby is cut off', [inStep(STANDBY, { height: 700, stalled: true }), inStep(MASTER)]],
  [
    'misses',
    'a standby still has the old chain',
    [inStep(MASTER, { id: 'hub-5', height: 9, missedInRow: 8 }), inStep(STANDBY)],
  ],
  ['stalled', 'no engine gets a block', [inStep(MASTER, { stalled: true }), behind(STANDBY)]],
  ['held-back', 'the last blocks are good, and the master is behind', [behind(MASTER), inStep(STANDBY)]],
  ['jailed', 'that comes before all else', [behind(MASTER), inStep(STANDBY, { membership: 'jailed', missedInRow: 9 })]],
  ['out-of-set', 'a chain without jail', [inStep(MASTER, { membership: 'out', missedInRow: 1 })]],
  ['unknown', 'the master is silent, and the standby behind', [behind(STANDBY)]],
  ['unknown', 'the master tells no more than that it is ready', [older(MASTER)]],
  ['takes-part', 'the probe of the master succeeds', [exec(MASTER, null), exec(STANDBY, 'no')]],
  ['held-back', 'the fence of the master fails', [exec(MASTER, 'fence has failed'), exec(STANDBY, null)]],
  ['unknown', 'only the probe of a standby succeeds', [exec(STANDBY, null)]],
  ['unknown', 'the node that the registry names does not lead', [{ ...exec(MASTER, null), isIdle: true as const }]],
])('[SG8] %s: %s', (state, _, engines) => {
  expect(votingOf(engines, MASTER).state).toBe(state)
})

test('[SG8, WL6] the votes of a guarded engine count as guarded only while its node leads', () => {
  const voting = (more: object) => {
    const engine = engineReportSchema.parse({ kind: 'guarded', problem: null, chain: null, ...more })
    return votingOf([{ node: MASTER, ...engine }], MASTER)
  }
  expect(voting({})).toEqual({ state: 'takes-part', why: null, chain: null, isGuarded: true })
  expect(voting({ isIdle: true })).toEqual({ state: 'unknown', why: null, chain: null })
})

test('[SG8] the first line has the verdict, and only figures that are known', () => {
  const line = (...engines: NodeEngine[]) => votingLine('c1', votingOf(engines, MASTER))
  expect(line(inStep(MASTER, {}, 1))).toBe(
    'c1 votes in its chain. The chain hub-4 is at height 812, its last block came 2 s ago, and 1 of its last 100 blocks lack the vote.',
  )
  expect(line(behind(MASTER))).toBe(
    'NOT VOTING: c1 does not vote, because the engine of n1 cannot take part: it does not answer.',
  )
  expect(line(inStep(MASTER, { height: 0, stalled: true }))).toMatch(
    /Its engines have no block of the chain hub-4 yet\.$/,
  )
  expect(line(behind(STANDBY))).toBe('UNKNOWN: c1 may be absent from its chain: no node can tell now whether it votes.')
  expect(line(inStep(MASTER, { membership: 'jailed' }))).toMatch(/^NOT VOTING: c1 is jailed .* unjail/)
})

/** The codes of `/health` at the node of the first report. */
function health(own: NodeEngine, ...others: NodeEngine[]) {
  const voting = () => votingOf([own, ...others], MASTER)
  const engine = { behind: () => own.problem, signsNothing: () => null, report: () => own, voting }
  const { reasons, warnings = [] } = healthOf(engineReasons(engine, own.node === MASTER), own.node !== MASTER)
  return [reasons, warnings].map((said) => said.map(({ code }) => code))
}

test('[SG8] a validator that does not vote makes its master unhealthy, and leaves the other nodes to the load balancer', () => {
  const absent = { missedInRow: 5 }
  expect(health(inStep(MASTER))).toEqual([[], []])
  expect(health(inStep(MASTER, {}, 5))).toEqual([[], ['missed-blocks']])
  expect(health(inStep(MASTER, absent))).toEqual([['not-voting'], ['missed-blocks']])
  expect(health(inStep(STANDBY, absent))).toEqual([[], ['not-voting', 'missed-blocks']])
  expect(health(behind(MASTER), inStep(STANDBY))).toEqual([['engine-behind'], []])
  expect(health(inStep(STANDBY), behind(MASTER))).toEqual([[], ['not-voting']])
  expect(health(exec(STANDBY, null))).toEqual([[], ['votes-unknown']])
  expect(health({ ...behind(STANDBY), kind: 'missing' }, inStep(MASTER))).toEqual([[], ['engine-missing']])
})

const reporting = ({ node: _, ...engine }: NodeEngine) => ({ engine })

test('[SG8] status believes the node that sees most, and fails only for the clusters that were asked', () => {
  const votings = votingsIn(
    overviewOf({
      'c1-n2': reporting(inStep(STANDBY, { missedInRow: 4 })),
      'c1-n1': reporting(inStep(MASTER, { height: 807 })),
      'c2-n1': reporting(inStep(MASTER)),
      'c2-n2': reporting(behind(STANDBY)),
      'c3-n2': reporting(behind(STANDBY)),
    }),
  )
  expect([votings.c1?.state, votings.c2?.state, votings.c3?.state]).toEqual(['misses', 'votes', 'unknown'])
  expect(absentOf(votings, [{ cluster: 'c2' }])).toEqual([])
  expect(absentOf(votings, [{ cluster: 'c1' }, { cluster: 'c3' }]).toSorted()).toEqual(['c1', 'c3'])
})

test('[SG8] status believes a master whose engine cannot take part before an older report of it, unless it is replaced', () => {
  const source = 'member'
  const ofMaster = overviewOf({ c1: { source }, 'c1-n1': reporting(behind(MASTER)) }, { node: 'c1-n1' })
  const stateWith = (c1: object) => {
    const reports = { 'c1-n1': reporting(inStep(MASTER)), 'c1-n2': reporting(inStep(STANDBY)) }
    const ofStandby = overviewOf({ c1: { source, ...c1 }, ...reports }, { node: 'c1-n2' })
    return votingsIn(mergeOverviews([ofStandby, ofMaster])).c1?.state
  }
  expect([stateWith({}), stateWith({ version: 6, master: { node: 'c1-n2', epoch: 2 } })]).toEqual([
    'held-back',
    'votes',
  ])
})

test('[SG8] the diagnosis names the votes of the engine once, after what can cause their loss', () => {
  const codes = (engine: NodeEngine) => {
    const health = [{ code: 'missed-blocks', why: '' }]
    const overview = overviewOf({ 'c2-n2': { engine, health }, 'c1-n1': { up: false } })
    return problemsOf(overview).map(({ code, subject }) => `${code} ${subject}`)
  }
  expect(codes(inStep(STANDBY, { membership: 'jailed' }))).toEqual(['engine-jailed c2', 'master-down c1'])
  expect(codes(behind(STANDBY))).toEqual(['master-down c1', 'engine-unknown c2'])
  expect(codes(inStep(STANDBY, {}, 5))).toEqual(['master-down c1', 'engine-misses c2'])
})

test('[SG8] before adopt, status names the next step, and says NOT VOTING only if the old signer does not vote either', () => {
  const master = (isFirst: boolean, change: Partial<Standing> = {}) => ({
    ...inStep(MASTER, change),
    problem: describeObjection({ kind: 'signed-elsewhere', height: 812, isFirst }),
  })
  const verdict = (engine: NodeEngine) => votingLine('c1', votingOf([engine], MASTER)).split(':')[0]
  expect(verdict(master(true))).toBe('NOT ADOPTED')
  for (const engine of [master(false), master(true, { missedInRow: 3 }), master(true, { stalled: true })])
    expect(verdict(engine)).toBe('NOT VOTING')
  const { node: _, ...engine } = master(true)
  expect(JSON.stringify(problemsOf(overviewOf({ 'c1-n1': { engine } }))[0])).toContain('cometbft.md#bring-a-validator')
})

test('[SG8] a master that waits for a standby does not vote, although the last blocks of its engine have the vote', () => {
  const { node: _, ...engine } = inStep(MASTER)
  const overview = overviewOf({ 'c1-n1': { engine, health: [{ code: 'stalled', why: '' }] } })
  expect(absentOf(votingsIn(overview), [{ cluster: 'c1' }])).toEqual(['c1'])
  expect(votingIn(overview.clusters[0]!)).toMatchObject({ state: 'held-back' })
  expect(problemsOf(overview).map(({ code }) => code)).not.toContain('engine-absent')
})

test.each([
  ['stalled', 0],
  ['disk-fills', 1],
])('[SG8] while the last blocks have the vote, the gauge of a master with the alert %s is %i', (code, value) => {
  const gauges = new Map<string, number>()
  const metrics = { clear() {}, set: gauges.set.bind(gauges) }
  const node = {
    ...testNode(),
    metrics,
    alerts: { watchAll() {}, reasons: () => [{ code }] },
    on: (_: string, refresh: () => void) => refresh(),
  }
  const engine = { behind: () => null, report: () => ({ kind: 'cometbft' }), voting: () => ({ state: 'votes' }) }
  watchEngine(node as never, engine as never)
  expect(gauges.get('baton_engine_voting')).toBe(value)
})
