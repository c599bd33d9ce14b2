import { describe, expect, test } from 'vitest'
import type { NodeFiles } from '../../../node-runtime/src/operator/network/init.ts'
import { describe as lines } from '../../../node-runtime/src/trial/demo/describe.ts'
import type { Fault } from '../../../node-runtime/src/trial/demo/figures.ts'
import { exitStatus, type RunFacts, runReport } from '../../../node-runtime/src/trial/demo/report.ts'
import type { Judgement } from '../../../node-runtime/src/trial/local-network/checker/evidence.ts'
import type { Load } from '../../../node-runtime/src/trial/local-network/load/load.ts'
import { gapIn, type MachineFigures } from '../../../node-runtime/src/trial/local-network/machine-watch.ts'
import { Timeline } from '../../../node-runtime/src/trial/local-network/timeline.ts'

const C1 = { node: 'c1-n2', cluster: 'c1', site: 'y' } as NodeFiles
const CLEAN: Judgement = {
  verdict: 'true',
  lost: 0,
  duplicated: 0,
  resultHashesEqual: true,
  conflictingVotes: 0,
  height: 9,
  findings: [],
}
const FAULT: Fault = {
  case: 'master-killed',
  atMs: 1_000,
  healedAtMs: 5_000,
  lostMasters: [{ cluster: 'c1', epoch: 1 }],
}

const IDLE: MachineFigures = { cores: 2, load: 5, eventLoopDelayMs: 90, heartbeatGapMs: 150, suspectAfterMs: 1_000 }
const BUSY: MachineFigures = { ...IDLE, load: 24.4, heartbeatGapMs: 2_500 }

function facts(changes: Partial<RunFacts> = {}): RunFacts {
  const timeline = new Timeline()
  timeline.record(C1, { event: 'decided', height: 4, at: 990 })
  timeline.record(C1, { event: 'suspected', at: 1_005 })
  timeline.record(C1, { event: 'granted', generation: 0, epoch: 2, at: 1_030 })
  timeline.record(C1, { event: 'promoted', generation: 0, epoch: 2, resumed: false, at: 1_035 })
  timeline.record(C1, { event: 'decided', height: 5, at: 1_060 })
  timeline.record(C1, { event: 'decided', height: 6, at: 1_100 })
  const acknowledged = [
    { id: 'a', height: 4, index: 0, atMs: 995, latencyMs: 10 },
    { id: 'b', height: 5, index: 0, atMs: 1_061, latencyMs: 80 },
    { id: 'c', height: 6, index: 0, atMs: 1_101, latencyMs: 20 },
  ]
  return {
    network: 'demo',
    clusters: 4,
    nodes: 12,
    sites: 2,
    startMs: 1,
    tookMs: 2,
    startedAtMs: 0,
    residentMBPerNode: 100,
    faults: [FAULT],
    load: { acknowledged, failures: [], submitted: 3, count: 3 } as unknown as Load,
    isUsersInput: true,
    requests: null,
    cometbft: null,
    timeline,
    commits: new Map([
      [4, [{ cluster: 'c1', epoch: 1 }]],
      [5, [{ cluster: 'c2', epoch: 1 }]],
      [6, [{ cluster: 'c1', epoch: 2 }]],
    ]),
    votes: [],
    judgement: CLEAN,
    broken: null,
    machine: IDLE,
    lateAtMs: [],
    logs: '/tmp/demo/logs',
    ...changes,
  }
}

describe('the report', () => {
  test('[NW5] while a master computes wrong results, the chain must not stop for long', () => {
    const wrong = { ...FAULT, case: 'wrong-results' }
    expect(runReport(facts({ faults: [wrong] }))).toMatchObject({ verdict: 'true', findings: [] })
    const timeline = new Timeline()
    timeline.record(C1, { event: 'decided', height: 4, at: 990 })
    timeline.record(C1, { event: 'granted', generation: 0, epoch: 2, at: 1_030 })
    timeline.record(C1, { event: 'promoted', generation: 0, epoch: 2, resumed: false, at: 1_035 })
    timeline.record(C1, { event: 'decided', height: 5, at: 13_000 })
    timeline.record(C1, { event: 'decided', height: 6, at: 13_040 })
    const late = runReport(facts({ faults: [{ ...wrong, healedAtMs: 15_000 }], timeline }))
    expect(late).toMatchObject({ verdict: 'false', findings: [expect.stringContaining('no block was decided for')] })
    // After the kill of a master it is only a figure: without a quorum the chain has to wait for the successor.
    const killed = runReport(facts({ faults: [{ ...FAULT, healedAtMs: 15_000 }], timeline }))
    expect(killed.findings.filter((finding) => finding.includes('no block'))).toEqual([])
  })

  test('times a switch from the fault to the first decided block with a vote under the new epoch', () => {
    const report = runReport(facts())
    expect(report.switches).toEqual([
      { case: 'master-killed', cluster: 'c1', fromEpoch: 1, toEpoch: 2, detectMs: 5, grantMs: 30, outageMs: 100 },
    ])
    // 60 ms until block 5, then 40 ms until block 6.
    expect(report.networkStallMs).toEqual({ 'master-killed': 60 })
    expect(report.acknowledgedDuring).toEqual({ 'master-killed': { before: 1, during: 1, after: 1 } })
    expect(report.loadAtFault).toEqual({ 'master-killed': { unsubmitted: 1, inFlight: 1 } })
    expect([report.verdict, exitStatus(report)]).toEqual(['true', 0])
  })

  test('is false when a cluster switched without a fault', () => {
    const report = runReport(facts({ faults: [] }))
    expect(report.verdict).toBe('false')
    expect(report.findings).toEqual(['c1 switched to c1-n2 under epoch 2 without a fault'])
    expect(exitStatus(report)).toBe(1)
  })

  test('does not count a master that continues after a restart as a switch', () => {
    const timeline = new Timeline()
    timeline.record(C1, { event: 'promoted', generation: 0, epoch: 1, resumed: true, at: 2_000 })
    expect(runReport(facts({ faults: [], timeline })).verdict).toBe('true')
  })

  test('is false when the new epoch never voted, or was not the next one', () => {
    expect(runReport(facts({ commits: new Map() })).verdict).toBe('false')
    const jumped = { ...FAULT, lostMasters: [{ cluster: 'c1', epoch: 0 }] }
    expect(runReport(facts({ faults: [jumped] })).findings).toContain('c1 went from epoch 0 to 2, instead of 1')
  })

  test('is false when a transaction was given up', () => {
    const load = { acknowledged: [], failures: [{ why: 'UNREACHABLE' }], submitted: 1, count: 1 } as unknown as Load
    expect(runReport(facts({ load })).verdict).toBe('false')
  })

  test('is unknown, with a failing exit status, when the checker could not see everything or the run was interrupted', () => {
    const blind = runReport(facts({ judgement: { ...CLEAN, verdict: 'unknown', findings: ['c4-n3 is silent'] } }))
    expect([blind.verdict, exitStatus(blind)]).toEqual(['unknown', 1])
    const broken = runReport(facts({ broken: { why: 'no new master', caseAtMs: 900 } }))
    expect([broken.verdict, exitStatus(broken)]).toEqual(['unknown', 1])
    expect(lines(broken)).toContain('! the run ended early: no new master')
  })

  test('judges no switch since the beginning of a case that was interrupted, because its fault was not recorded', () => {
    const broken = { why: 'no new master', caseAtMs: 900 }
    expect(runReport(facts({ faults: [], broken })).verdict).toBe('unknown')
    const later = { ...broken, caseAtMs: 2_000 }
    expect(runReport(facts({ faults: [], broken: later })).verdict).toBe('false')
  })

  test('says that the machine was too busy, with its load and what was late, and where the logs are', () => {
    const broken = { why: 'no new master', caseAtMs: 900 }
    const busy = runReport(facts({ broken, machine: BUSY }))
    expect(busy).toMatchObject({ verdict: 'unknown', machine: { tooBusy: true }, logs: '/tmp/demo/logs' })
    const said = lines(busy).slice(-3)
    expect(said[0]).toContain('this machine was too busy: load 24.4 on 2 cores, living masters were silent for 2500 ms')
    expect(said.slice(1)).toEqual(['logs of the nodes: /tmp/demo/logs', 'verdict: unknown'])
    expect(lines(runReport(facts({ broken }))).join()).not.toContain('too busy')
    const good = runReport(facts({ machine: BUSY }))
    expect([good.verdict, good.logs, lines(good).at(-2)]).toEqual(['true', null, expect.not.stringContaining('busy')])
  })

  test('is false only if a guarantee was broken: timeouts on an overloaded machine and a refused input are unknown', () => {
    const failing = (failure: object) => ({ ...facts().load, failures: [failure] }) as unknown as Load
    const ofSample = { load: failing({ why: 'VERSION_CONFLICT', isRefused: true }), isUsersInput: false, machine: BUSY }
    expect(runReport(facts(ofSample)).verdict).toBe('false')
    const late = runReport(
      facts({
        faults: [],
        load: failing({ why: 'UNREACHABLE', fromMs: 0, toMs: 2_000 }),
        machine: BUSY,
        lateAtMs: [900],
      }),
    )
    expect([late.verdict, exitStatus(late), late.findings.length]).toEqual(['unknown', 1, 2])
    expect(lines(runReport(facts({ load: failing({ why: 'VERSION_CONFLICT', isRefused: true }) }))).at(-1)).toBe(
      'verdict: unknown',
    )
  })

  test('a late process excuses only what happened at its time', () => {
    const verdicts = [900, -60_000, 60_000].map(
      (at) => runReport(facts({ faults: [], machine: BUSY, lateAtMs: [at] })).verdict,
    )
    expect(verdicts).toEqual(['unknown', 'false', 'false'])
  })

  test('has a table of each fault, the response, the longest wait of a client and what was lost', () => {
    const judgement = { ...CLEAN, verdict: 'false', lost: 2, lostIds: ['a', 'c'] } as const
    expect(lines(runReport(facts({ judgement }))).slice(1, 3)).toEqual([
      'FAULT          WHAT BATON DID                  LONGEST CLIENT WAIT  LOST',
      'master-killed  promoted the standby in 0.03 s  0.08 s               1',
    ])
    expect(lines(runReport(facts({ judgement: { ...CLEAN, verdict: 'unknown' } })))[2]).toMatch(/unknown$/)
  })

  test('never blames the machine for a loss', () => {
    const judgement = { ...CLEAN, verdict: 'false', lost: 1, findings: ['lost: t1'] } as const
    const lost = runReport(facts({ judgement, machine: BUSY }))
    expect(lost).toMatchObject({ verdict: 'false', machine: { tooBusy: false } })
    expect(lines(lost).join()).not.toContain('too busy')
  })

  const answers = [995, 1_061, 1_101].map((atMs) => ({ atMs, failure: null }))

  test('is false when a planned switch cost a client a failed request, and reports the cost of each planned switch', () => {
    const vote = { cluster: 'c1', generation: 0, round: 0, type: 'precommit', block: 'b', signature: 's' } as const
    const votes = [
      { ...vote, height: 4, epoch: 1 },
      { ...vote, height: 6, epoch: 2 },
    ]
    const planned = { faults: [{ ...FAULT, case: 'planned', planned: true }], votes } as const
    const good = runReport(facts({ ...planned, requests: answers }))
    expect(good.switches).toEqual([
      expect.objectContaining({ case: 'planned', outageMs: 100, failedRequests: 0, missedBlocks: 1 }),
    ])
    expect(good.requestsDuring).toEqual({ planned: { ended: 2, failed: 0 } })
    expect(good.verdict).toBe('true')

    const bad = runReport(facts({ ...planned, requests: [...answers, { atMs: 1_050, failure: 'HTTP 503' }] }))
    expect([bad.verdict, bad.switches[0]?.failedRequests]).toEqual(['false', 1])
    expect(bad.findings).toEqual(['planned: 1 client request(s) failed, the first with HTTP 503'])

    const unseen = runReport(facts({ ...planned, votes: [], requests: answers }))
    expect(unseen.verdict).toBe('unknown')
  })

  test('failed requests during a fault are counted, but are not a finding', () => {
    const report = runReport(facts({ requests: [...answers, { atMs: 1_050, failure: 'HTTP 503' }] }))
    expect(report.requestsDuring).toEqual({ 'master-killed': { ended: 3, failed: 1 } })
    expect(report.switches[0]).not.toHaveProperty('failedRequests')
    expect(report.verdict).toBe('true')
  })

  test('is unknown when fewer answers were seen than transactions were acknowledged, because failures may be missing too', () => {
    const report = runReport(facts({ requests: answers.slice(1) }))
    expect([report.verdict, exitStatus(report)]).toEqual(['unknown', 1])
    expect(report.findings).toEqual(['only 2 of 3 answers to clients were seen'])
  })

  test('reports when a joining node ran and when it could be elected; the join does not explain a switch', () => {
    const joined = { node: 'c1-n4', cluster: 'c1', joinMs: 1_234.56, eligibleMs: 2_345.67 }
    const join: Fault = { case: 'join', atMs: 1_000, healedAtMs: 1_090, lostMasters: [], joined }
    const report = runReport(facts({ faults: [join], timeline: new Timeline() }))
    expect(report.joins).toEqual([{ case: 'join', ...joined, joinMs: 1_234.6, eligibleMs: 2_345.7 }])
    // From the start of the join until the network was complete. Block 6 and its acknowledgement came later.
    expect(report.acknowledgedDuring).toEqual({ join: { before: 1, during: 1, after: 1 } })
    expect([report.switches, report.verdict]).toEqual([[], 'true'])
    expect(lines(report)[2]).toContain('made the new node electable in 2.35 s')
    expect(runReport(facts({ faults: [join] })).findings).toEqual([
      'c1 switched to c1-n2 under epoch 2 without a fault',
    ])
  })

  test('the longest wait for a block during a join covers the whole time', () => {
    const joined = { node: 'c1-n4', cluster: 'c1', joinMs: 1, eligibleMs: 2 }
    const join: Fault = { case: 'join', atMs: 1_000, healedAtMs: 5_000, lostMasters: [], joined }
    expect(runReport(facts({ faults: [join] })).networkStallMs).toEqual({ join: 3_900 })
  })
})

test('the silence of a living master is the lower limit of the highest bucket that the nodes have measured', () => {
  const metrics = (...counts: number[]) =>
    ['0.06', '0.5', '2.5', '+Inf']
      .map((le, at) => `baton_heartbeat_gap_seconds_bucket{le="${le}"} ${counts[at]}\n`)
      .join('')
  expect(gapIn(metrics(7, 7, 7, 7))).toBe(0)
  expect(gapIn(metrics(7, 8, 9, 9))).toBe(500)
  expect(gapIn(metrics(7, 8, 9, 10))).toBe(2_500)
  expect([gapIn(metrics(0, 0, 0, 0)), gapIn('')]).toEqual([null, null])
})
