/** The result of a run: the JSON object that `--json` prints last. */
import type { Judgement, LoggedVote, Verdict } from '../local-network/checker/evidence.ts'
import type { Load } from '../local-network/load/load.ts'
import { isTooBusy, type MachineFigures } from '../local-network/machine-watch.ts'
import type { Timeline } from '../local-network/timeline.ts'
import type { EndedRequest } from './client-requests.ts'
import type { CometbftFindings } from './cometbft-beside.ts'
import {
  acknowledgedDuring,
  type ClientFigures,
  type Commits,
  clientsDuring,
  type Fault,
  type JoinFigures,
  joinFigures,
  loadAt,
  networkStallMs,
  type SwitchFigures,
  switchFigures,
  unexplainedSwitches,
} from './figures.ts'
import { plannedFigures, plannedProblems, type RequestCount, requestsDuring } from './planned-figures.ts'

export interface RunFacts {
  readonly network: string
  readonly clusters: number
  readonly nodes: number
  readonly sites: number
  readonly startMs: number
  /** From the first process to the end of all checks. */
  readonly tookMs: number
  /** When the network was up. A later switch without a fault is a finding. */
  readonly startedAtMs: number
  readonly residentMBPerNode: number
  /** Null when faults were caused by hand: then no switch is a finding. */
  readonly faults: readonly Fault[] | null
  readonly load: Load
  /** The ledger may rightly refuse a line of a user's input, but none of the sample. */
  readonly isUsersInput: boolean
  /** All submissions, counted independently of the load. Null when they were not counted. */
  readonly requests: readonly EndedRequest[] | null
  readonly timeline: Timeline
  readonly commits: Commits
  /** Votes as logged by their receivers. */
  readonly votes: readonly LoggedVote[]
  readonly judgement: Judgement
  /** Null without a CometBFT chain. */
  readonly cometbft: CometbftFindings | null
  readonly broken: BrokenRun | null
  readonly machine: MachineFigures
  /** When a process waited long for a core. */
  readonly lateAtMs: readonly number[]
  /** Folder with the logs of the nodes. */
  readonly logs: string
}

/** A run that ended early. */
export interface BrokenRun {
  readonly why: string
  /** When the case began that was interrupted: switches since then are not judged. Infinite when none was. */
  readonly caseAtMs: number
}

export type CometbftFigures = Omit<CometbftFindings, 'wrong' | 'unknown'>

export interface RunReport {
  readonly network: string
  readonly engine: 'embedded' | 'cometbft'
  readonly clusters: number
  readonly nodes: number
  readonly sites: number
  readonly height: number
  readonly startMs: number
  readonly tookMs: number
  readonly verdict: Verdict
  readonly transactions: {
    readonly submitted: number
    readonly acknowledged: number
    readonly lost: number
    readonly duplicated: number
  }
  readonly switches: readonly SwitchFigures[]
  readonly joins: readonly JoinFigures[]
  readonly acknowledgedDuring: Readonly<Record<string, { before: number; during: number; after: number }>>
  readonly networkStallMs: Readonly<Record<string, number>>
  /** Client submissions that ended between each fault and the end of its case. Every attempt counts. */
  readonly requestsDuring: Readonly<Record<string, RequestCount>>
  readonly clientsDuring: Readonly<Record<string, ClientFigures>>
  /** The load at the moment of each fault. */
  readonly loadAtFault: Readonly<Record<string, { unsubmitted: number; inFlight: number }>>
  readonly resultHashesEqual: boolean
  readonly conflictingVotes: number
  readonly residentMBPerNode: number
  /** Of the chain beside, if there is one. */
  readonly cometbft?: CometbftFigures
  /** What is wrong or could not be checked, as sentences. */
  readonly findings: readonly string[]
  /** `tooBusy`: nodes were late because of it. False when the checker has found an error, which no busy machine explains. */
  readonly machine: MachineFigures & { readonly tooBusy: boolean }
  /** Folder with the logs of the nodes, which is kept unless the verdict is `true`. */
  readonly logs: string | null
}

export function runReport(facts: RunFacts): RunReport {
  const { timeline, judgement, load } = facts
  const faults = facts.faults ?? []
  const figures = faults.map((fault) => ({ fault, switches: figuresOf(fault, facts) }))
  const problems = figures.flatMap(({ fault, switches }) =>
    switches.map((figure) => plannedProblems(fault, figure, facts.requests ?? [])),
  )
  const lostIds = new Set(judgement.lostIds)
  const { starved = [], broken = [] } = unavailability(facts, figures)
  const refused = load.failures
    .filter(({ isRefused }) => isRefused)
    .slice(0, 3)
    .map(({ why }) => `the ledger has refused a line: ${why}`)
  const unsafe = [...(facts.cometbft?.wrong ?? []), ...(facts.isUsersInput ? [] : refused)]
  const tooBusy = judgement.verdict !== 'false' && unsafe.length + broken.length === 0 && isTooBusy(facts.machine)
  const wrong = [...broken.map(({ text }) => text), ...unsafe]
  const unknown = [
    ...starved.map(({ text }) => text),
    ...(facts.isUsersInput ? refused : []),
    ...(facts.broken === null ? [] : [`the run ended early: ${facts.broken.why}`]),
    ...problems.flatMap((problem) => problem.unknown),
    ...uncounted(facts),
    ...(facts.cometbft?.unknown ?? []),
  ]
  const reached = verdict(judgement.verdict, wrong.length > 0, unknown.length > 0)
  return {
    network: facts.network,
    engine: facts.cometbft === null ? 'embedded' : 'cometbft',
    clusters: facts.clusters,
    nodes: facts.nodes,
    sites: facts.sites,
    height: judgement.height,
    startMs: Math.round(facts.startMs),
    tookMs: Math.round(facts.tookMs),
    verdict: reached,
    transactions: {
      submitted: load.submitted,
      acknowledged: load.acknowledged.length,
      lost: judgement.lost,
      duplicated: judgement.duplicated,
    },
    switches: figures.flatMap(({ switches }) => switches),
    joins: joinFigures(faults),
    acknowledgedDuring: Object.fromEntries(
      figures.map(({ fault, switches }) => [fault.case, acknowledgedDuring(fault, switches, load.acknowledged)]),
    ),
    networkStallMs: Object.fromEntries(
      figures.map(({ fault, switches }) => [fault.case, networkStallMs(fault, timeline, switches)]),
    ),
    requestsDuring: Object.fromEntries(
      faults.map((fault) => [fault.case, requestsDuring(fault, facts.requests ?? [])]),
    ),
    clientsDuring: Object.fromEntries(
      faults.map((fault) => [fault.case, clientsDuring(fault, load.acknowledged, lostIds)]),
    ),
    loadAtFault: Object.fromEntries(faults.map((fault) => [fault.case, loadAt(fault, load.count, load.acknowledged)])),
    resultHashesEqual: judgement.resultHashesEqual,
    conflictingVotes: judgement.conflictingVotes,
    residentMBPerNode: facts.residentMBPerNode,
    ...(facts.cometbft === null ? {} : { cometbft: figuresOnly(facts.cometbft) }),
    findings: [...wrong, ...judgement.findings, ...unknown],
    machine: { ...facts.machine, tooBusy },
    logs: reached === 'true' ? null : facts.logs,
  }
}

/** A late process can still cause a switch or a timeout so much later. */
const AFTERMATH_MS = 5_000

/** The guarantees of availability hold only while the nodes get processor time. So each finding is judged by its own time. */
function unavailability(facts: RunFacts, figures: readonly { fault: Fault; switches: SwitchFigures[] }[]) {
  const { faults, timeline, startedAtMs, load, requests, lateAtMs } = facts
  const unordered = faults === null ? [] : unexplainedSwitches(faults, timeline, startedAtMs, facts.broken?.caseAtMs)
  const findings = [
    ...unordered.map(({ text, atMs }) => ({ text, fromMs: atMs, toMs: atMs })),
    ...load.failures
      .filter(({ isRefused }) => !isRefused)
      .slice(0, 3)
      .map(({ why, fromMs, toMs }) => ({ text: `not acknowledged: ${why}`, fromMs, toMs })),
    ...figures.flatMap(({ fault, switches }) =>
      [
        ...switches.flatMap(missingFigure),
        ...switches.flatMap((figure) => plannedProblems(fault, figure, requests ?? []).wrong),
        ...stopped(fault, timeline, switches),
      ].map((text) => ({ text, fromMs: fault.atMs, toMs: fault.healedAtMs })),
    ),
  ]
  return Object.groupBy(findings, ({ fromMs, toMs }) =>
    lateAtMs.some((atMs) => atMs >= fromMs - AFTERMATH_MS && atMs <= toMs) ? 'starved' : 'broken',
  )
}

function figuresOnly({ height, written, votes, signed, signedTwice }: CometbftFindings): CometbftFigures {
  return { height, written, votes, signed, signedTwice }
}

/** 0 only when everything was checked and nothing is wrong. */
export function exitStatus(report: RunReport): number {
  return report.verdict === 'true' ? 0 : 1
}

function figuresOf(fault: Fault, { timeline, commits, requests, votes }: RunFacts): SwitchFigures[] {
  const switches = switchFigures(fault, timeline, commits)
  if (fault.planned !== true) return switches
  return switches.map((figures) => {
    const ending = { cluster: figures.cluster, epoch: figures.fromEpoch }
    return { ...figures, ...plannedFigures(fault, ending, requests ?? [], votes) }
  })
}

function missingFigure({ cluster, fromEpoch, toEpoch, outageMs }: SwitchFigures): string[] {
  if (toEpoch !== fromEpoch + 1)
    return [`${cluster} went from epoch ${fromEpoch} to ${toEpoch}, instead of ${fromEpoch + 1}`]
  return outageMs === null ? [`no decided block has a vote of ${cluster} under epoch ${toEpoch}`] : []
}

/** In these cases the other clusters must continue to decide blocks. The limit is far above what any machine needs. */
const GOES_ON: ReadonlySet<string> = new Set(['wrong-results', 'member-joins', 'member-leaves'])
const STALL_MS_MAX = 10_000

function stopped(fault: Fault, timeline: Timeline, switches: readonly SwitchFigures[]): string[] {
  const stallMs = networkStallMs(fault, timeline, switches)
  if (!GOES_ON.has(fault.case) || stallMs <= STALL_MS_MAX) return []
  return [`${fault.case}: no block was decided for ${stallMs} ms, although the other clusters could continue`]
}

/** Every acknowledgement is an answer. If fewer answers were seen than acknowledgements, failures may have been missed too. */
function uncounted({ requests, load }: RunFacts): string[] {
  if (requests === null) return []
  const answered = requests.filter(({ failure }) => failure === null).length
  const acknowledged = load.acknowledged.length
  return answered < acknowledged ? [`only ${answered} of ${acknowledged} answers to clients were seen`] : []
}

function verdict(judged: Verdict, wrong: boolean, unknown: boolean): Verdict {
  if (wrong || judged === 'false') return 'false'
  return unknown ? 'unknown' : judged
}
