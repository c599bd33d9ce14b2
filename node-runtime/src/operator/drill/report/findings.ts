/** DR6: the verdict of a drill. It follows from the evidence alone, so `baton verify` derives it again. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { NodeId } from '@baton/shared/base/ids'
import { brokenLink } from '@baton/shared/core/mastership/registry/event-chain'
import * as z from 'zod'
import { type Cause, type ClusterRecord, EVENTS_MAX, type Evidence, isCause, type Step, stepOfKind } from '../format.ts'
import { mayStayAway } from '../plan.ts'
import type { Proven, ProvenCluster } from './proven.ts'

/** A grant to another node. The evidence that an arbiter node reports may have any form (MJ1). */
const takeoverSchema = z.object({
  event: z.literal('granted'),
  evidence: z.object({
    given: z.object({ kind: z.enum(['refused', 'silence', 'resigned', 'ordered', 'planned', 'lost']) }),
  }),
})

export interface ClusterFindings extends ProvenCluster {
  readonly cluster: string
  readonly acknowledged: number
  /** The ids of acknowledged probes that the chain lacks; null without a proof. */
  readonly lost: readonly string[] | null
  /** The longest wait of a probe. */
  readonly outageMs: number
  /** Why the master was replaced first, as the arbiter has recorded it. */
  readonly cause: z.infer<typeof takeoverSchema>['evidence']['given']['kind'] | null
}

export interface Finding<Code> {
  readonly code: Code
  /** Clusters or nodes. */
  readonly names: readonly string[]
}

export type Deviation = ReturnType<typeof deviationsOf>[number]['code']
export type Untested = ReturnType<typeof untestedIn>[number]['code']

export interface Findings {
  /** `interrupted`: by the operator or the end of the process, and nothing else went wrong. */
  readonly verdict: 'passed' | 'failed' | 'interrupted'
  readonly isWhole: boolean
  /** From the beginning of the return until the network was whole. */
  readonly returnMs: number | null
  readonly gaveUp: (Step & Cause) | null
  readonly signerAdmittedBy: readonly string[]
  readonly clusters: readonly ClusterFindings[]
  readonly deviations: readonly Finding<Deviation>[]
  readonly untested: readonly Finding<Untested>[]
}

export function findingsOf(evidence: Evidence, proven: Proven): Findings {
  const clusters = evidence.records.map((record, at) => clusterFindings(record, proven.clusters[at]!))
  const causes = evidence.steps.filter(isCause)
  const deviations = deviationsOf(evidence, clusters)
  const hasFailed = deviations.length > 0 || causes.some(({ kind }) => kind !== 'interrupted' && kind !== 'killed')
  const isComplete = causes.length === 0 && stepOfKind(evidence.steps, 'held') !== undefined
  return {
    verdict: hasFailed ? 'failed' : isComplete ? 'passed' : 'interrupted',
    isWhole: stepOfKind(evidence.steps, 'whole') !== undefined,
    returnMs: returnTime(evidence.steps),
    gaveUp: causes[0] ?? null,
    signerAdmittedBy: proven.members,
    clusters,
    deviations,
    untested: untestedIn(evidence, clusters),
  }
}

function clusterFindings(
  { cluster, probes, unanswered, events }: ClusterRecord,
  proven: ProvenCluster,
): ClusterFindings {
  const { executed } = proven
  const [takeover] = (events ?? []).flatMap(({ event }) => takeoverSchema.safeParse(event).data ?? [])
  return {
    cluster,
    acknowledged: probes.length,
    lost: executed === null ? null : probes.slice(executed).map(({ id }) => id),
    outageMs: probes.reduce((longest, { ms }) => Math.max(longest, ms), unanswered?.ms ?? 0),
    cause: takeover?.evidence.given.kind ?? null,
    ...proven,
  }
}

function deviationsOf({ plan, steps, records, results }: Evidence, clusters: readonly ClusterFindings[]) {
  const where = (test: (found: ClusterFindings, at: number) => boolean) =>
    clusters.filter(test).map(({ cluster }) => cluster)
  const moved = (at: number) => plan.parts[at]!.heir !== null && stepOfKind(steps, 'held') !== undefined
  const takesPart = (node: string) =>
    plan.nodes.some((one) => one.node === node && where(() => true).includes(one.cluster))
  const answers = Map.groupBy(
    results.nodes.filter(({ result }) => result !== null),
    ({ result }) => result,
  )
  const [, ...minorities] = [...answers.values()].sort((a, b) => b.length - a.length)
  const stays = (master: NodeId, at: number) =>
    stepOfKind(steps, 'whole')?.nodes?.includes(master) === true && mayStayAway(plan.nodes, plan.parts[at]!, master)
  return found({
    lost: where(({ lost }) => lost !== null && lost.length > 0),
    'not-whole': stepOfKind(steps, 'whole') === undefined ? [plan.network] : [],
    'late-return': (returnTime(steps) ?? 0) > plan.bounds.returnMs ? [plan.network] : [],
    'results-differ': minorities.flat().map(({ node }) => node),
    outage: where(({ outageMs }) => outageMs > plan.bounds.outageMs),
    unanswered: where((_, at) => records[at]!.unanswered !== null),
    unproven: where(({ lost }) => lost === null),
    'move-unproven': where(
      ({ before: { master }, away }, at) => moved(at) && master !== null && (away?.master ?? master) === master,
    ),
    'not-back': where(({ after }, at) =>
      plan.nodes.some(
        ({ node, site }) => node === after?.master && site !== plan.parts[at]!.home.site && !stays(node, at),
      ),
    ),
    'no-crash': where(
      ({ cause }, at) => plan.crash !== null && moved(at) && (cause === 'resigned' || cause === 'planned'),
    ),
    'no-result': results.nodes.filter(({ node, result }) => result === null && takesPart(node)).map(({ node }) => node),
    'events-broken': where((_, at) => !isChained(records[at]!.events ?? [])),
  })
}

function untestedIn({ plan, steps, records, results }: Evidence, clusters: readonly ClusterFindings[]) {
  const { crash, site, parts, leftOut, despite, network } = plan
  const always = [network]
  const only = (condition: boolean) => (condition ? always : [])
  return found({
    crash: only(crash === null),
    silence: clusters.filter(({ cause }) => cause === 'refused').map(({ cluster }) => cluster),
    'site-loss': only(site === null || crash === null),
    'left-out': leftOut,
    'still-running': stepOfKind(steps, 'held')?.nodes ?? [],
    engine: parts.filter(({ engine }) => engine !== null).map(({ cluster }) => cluster),
    despite,
    'no-vote': clusters.filter(({ before }) => before.master === null).map(({ cluster }) => cluster),
    'return-unprobed': only(stepOfKind(steps, 'killed') !== undefined),
    'no-events': records
      .filter(({ events }) => events === null || events.length === EVENTS_MAX)
      .map(({ cluster }) => cluster),
    'not-asked': results.nodes.filter(({ result }) => result === null).map(({ node }) => node),
    applications: always,
    'other-faults': always,
  })
}

function returnTime(steps: readonly Step[]): number | null {
  const [began, ended] = [steps.findLast(({ kind }) => kind === 'returning'), stepOfKind(steps, 'whole')]
  return began === undefined || ended === undefined ? null : Math.max(0, ended.at - began.at)
}

/** Those with a name. */
function found<Code extends string>(names: Readonly<Record<Code, readonly string[]>>): readonly Finding<Code>[] {
  return (Object.keys(names) as Code[]).flatMap((code) =>
    names[code].length === 0 ? [] : { code, names: names[code] },
  )
}

function isChained(events: NonNullable<ClusterRecord['events']>): boolean {
  const [first] = events
  try {
    return first === undefined || brokenLink(sha256, events, { seq: first.seq - 1, hash: first.previous }) === null
  } catch {
    // It has a number that canonical CBOR does not have, so it was never hashed.
    return false
  }
}
