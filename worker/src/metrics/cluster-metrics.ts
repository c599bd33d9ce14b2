/** Metrics of one cluster as its authority sees it. */

import type { EngineReport } from '@baton/shared/formats/engine-report'
import { errorSamples } from '@baton/shared/formats/node-errors'
import type { ClusterExplanation } from '@baton/shared/insight/explain-cluster'
import { votes } from '@baton/shared/insight/voting'
import type { ClusterStatus } from '../objects/authority-api.ts'
import type { MetricSamples, Sample } from './prometheus-text.ts'

type Read = (status: ClusterStatus, explanation: ClusterExplanation) => readonly Sample[]

/** The complete list of the authority's gauges. */
export const CLUSTER_METRICS: Readonly<Record<string, { readonly help: string; readonly read: Read }>> = {
  baton_cluster_generation: { help: 'Recorded generation', read: ({ state }) => one(state?.generation) },
  baton_cluster_epoch: { help: 'Recorded epoch', read: ({ state }) => one(state?.epoch) },
  baton_cluster_version: { help: 'Version of the registry', read: ({ state }) => one(state?.version) },
  baton_cluster_master: {
    help: '1 for the recorded master',
    read: ({ state }) => (state === null ? [] : [{ value: 1, labels: { node: state.master } }]),
  },
  baton_cluster_sync_set_nodes: {
    help: 'Number of nodes in the sync set',
    read: ({ state }) => one(state?.syncSet.length),
  },
  baton_cluster_sessions: {
    help: 'Number of nodes by the state of their session',
    read: ({ heard }) =>
      (['open', 'closed', 'none'] as const).map((session) => {
        return { value: heard.filter((registered) => registered.session === session).length, labels: { session } }
      }),
  },
  baton_cluster_master_heard_seconds: {
    help: 'Seconds since the authority last heard the master as master; absent if not since the authority started',
    read: (_, { masterHeardMs }) => (masterHeardMs === null ? [] : one(masterHeardMs / 1_000)),
  },
  baton_cluster_can_fail_over: {
    help: '1 while a standby could take over if the master failed now',
    read: (_, { couldFailOver }) => one(Number(couldFailOver)),
  },
  baton_cluster_paused: { help: '1 while changes of master are paused', read: ({ state }) => flag(state?.pause) },
  baton_cluster_frozen: {
    help: '1 while the registry is frozen and grants nothing',
    read: ({ state, nextGeneration }) => flag(nextGeneration ?? state?.frozen),
  },
  baton_cluster_recovering: {
    help: '1 while the cluster is recovering without the log of its previous master',
    read: ({ state }) => one(Number(state?.recovering ?? false)),
  },
  baton_cluster_orders: { help: 'Number of active orders', read: ({ state }) => one(state?.orders.length) },
  baton_cluster_barred_nodes: {
    help: 'Number of quarantined nodes',
    read: ({ state }) => one(state?.bars.length),
  },
  baton_cluster_errors: {
    help: 'Errors that count against a node, by kind and by who has seen them; absent without any',
    read: (_, lists) => errorSamples(lists),
  },
  baton_cluster_errors_threshold_ratio: {
    help: 'The errors of a node as a share of their threshold; a master is replaced at 1',
    read: (_, { errors = [] }) =>
      errors.map(({ node, from, score, threshold }) => ({ value: score / threshold, labels: { node, from } })),
  },
  baton_cluster_node_failures: {
    help: 'How often a node has failed as master lately; absent after a good trial',
    read: (_, { failures = [] }) => failures.map(({ node, times }) => ({ value: times, labels: { node } })),
  },
  baton_cluster_engine_voting: {
    help: '1 while the cluster votes in the chain of its foreign engine; absent while that is unknown',
    read: (_, { voting }) => (voting === undefined || voting.state === 'unknown' ? [] : one(Number(votes(voting)))),
  },
  baton_cluster_engine_ready: {
    help: '1 while the foreign engine of the node can take part in its chain',
    read: ofEngines(({ problem }) => Number(problem === null)),
  },
  baton_cluster_engine_height: {
    help: 'Last block that the foreign engine has executed',
    read: ofEngines(({ chain }) => chain?.height),
  },
  baton_cluster_engine_signed_height: {
    help: 'Last height that the cluster has signed for its engine',
    read: ofEngines(({ chain }) => chain?.signed),
  },
  baton_cluster_engine_missed_blocks: {
    help: 'Blocks without the vote of the validator, of the last 100; absent while the node cannot tell',
    read: ofEngines((report) => (isCounting(report) ? report.chain?.missed : undefined)),
  },
  baton_cluster_engine_evidence: {
    help: 'Proofs of double signing by any validator that the node has seen since its start',
    read: ofEngines(({ chain }) => chain?.evidence),
  },
  baton_alert: {
    help: '1 while the alert is active',
    read: (_, { alerts }) => alerts.map(({ code }) => ({ value: 1, labels: { code } })),
  },
}

export function clusterSamples(status: ClusterStatus, explanation: ClusterExplanation): readonly MetricSamples[] {
  return Object.entries(CLUSTER_METRICS).map(([name, { help, read }]) => {
    return { name, help, type: 'gauge', samples: read(status, explanation) }
  })
}

function ofEngines(read: (report: EngineReport) => number | undefined): Read {
  return (_, { engines = [] }) =>
    engines.flatMap((engine) => one(read(engine)).map(({ value }) => ({ value, labels: { node: engine.node } })))
}

function isCounting({ chain }: EngineReport): boolean {
  return chain?.standing !== undefined
}

function one(value: number | undefined): readonly Sample[] {
  return value === undefined ? [] : [{ value }]
}

function flag(present: unknown): readonly Sample[] {
  return one(Number(present !== null && present !== undefined))
}
