/** Every metric that a node exports. Documentation and tests read this table. */

export interface Metric {
  readonly type: 'gauge' | 'counter' | 'histogram'
  readonly help: string
  readonly labels: readonly string[]
  /** Upper bounds of a histogram, in its unit. */
  readonly buckets?: readonly number[]
}

/** The limits that several parties share (LM3), as `baton_limit_reached_total` names them. */
export const SHARED_LIMITS = [
  'api-connections',
  'api-bodies',
  'api-answers',
  'api-calls',
  'subscribers',
  'client-time',
  'gossip',
  'peer-messages',
  'state-copy',
] as const
export type SharedLimit = (typeof SHARED_LIMITS)[number]
export type ReportLimit = (limit: SharedLimit) => void

const LATENCY = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10] as const
const DISK = [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.5, 1] as const

export const METRICS = {
  // mastership
  baton_role: { type: 'gauge', help: '1 for the role this node has now', labels: ['role'] },
  baton_generation: { type: 'gauge', help: 'Generation of the highest token known', labels: [] },
  baton_epoch: { type: 'gauge', help: 'Epoch of the highest token known', labels: [] },
  baton_electable: { type: 'gauge', help: '1 while this node may be elected', labels: [] },
  baton_stalled: {
    type: 'gauge',
    help: '1 while this master cannot get log entries stored by the sync set',
    labels: [],
  },
  baton_switches_total: { type: 'counter', help: 'Changes of master seen', labels: [] },
  baton_claims_total: { type: 'counter', help: 'Claims made by this node, by outcome', labels: ['outcome'] },
  baton_heartbeat_gap_seconds: {
    type: 'histogram',
    help: "Time from one heartbeat of this cluster's master to the next, as this node heard them",
    labels: [],
    buckets: [0.02, 0.03, 0.04, 0.055, 0.06, 0.07, 0.08, 0.1, 0.15, 0.2, 0.25, 0.35, 0.5, 0.75, 1, 2.5],
  },
  baton_certificate_expires_seconds: {
    type: 'gauge',
    help: 'Unix time at which the certificate of this node expires',
    labels: [],
  },
  baton_api_certificate_expires_seconds: {
    type: 'gauge',
    help: 'Unix time at which the TLS certificate of the HTTP API expires; 0 without TLS',
    labels: [],
  },
  baton_alert: { type: 'gauge', help: '1 while the alert is active', labels: ['code'] },

  // replication
  baton_log_durable_index: { type: 'gauge', help: 'Last log entry on stable storage here', labels: [] },
  baton_log_held_index: { type: 'gauge', help: 'Last log entry held by the required set', labels: [] },
  baton_sync_set_nodes: { type: 'gauge', help: 'Nodes in the sync set', labels: [] },
  baton_errors: {
    type: 'gauge',
    help: 'Errors that count against a node of this cluster, by kind and by who has seen them; absent without any',
    labels: ['of', 'from', 'kind'],
  },
  baton_errors_threshold_ratio: {
    type: 'gauge',
    help: 'The errors of a node of this cluster as a share of their threshold; a master is replaced at 1',
    labels: ['of', 'from'],
  },
  baton_node_failures: {
    type: 'gauge',
    help: 'How often a node of this cluster has failed as master lately; absent after a good trial',
    labels: ['of'],
  },
  baton_commit_seconds: {
    type: 'histogram',
    help: 'Time of a group commit, its fsync included',
    labels: [],
    buckets: DISK,
  },
  baton_signatures_total: {
    type: 'counter',
    help: 'Votes and proposals that the engine asked to be signed.',
    labels: ['outcome'],
  },
  baton_signature_seconds: {
    type: 'histogram',
    help: 'From a request of the engine to its signature.',
    labels: [],
    buckets: [0.0005, 0.001, 0.002, 0.003, 0.004, 0.005, 0.0075, 0.01, 0.02, 0.05, 0.1, 0.5, 1, 5],
  },
  baton_engine_votes_total: {
    type: 'counter',
    help: 'Blocks of the engine that this master has voted for, by whether they have its vote.',
    labels: ['outcome'],
  },
  baton_engine_ready: { type: 'gauge', help: '1 while the engine of this node could vote', labels: ['engine'] },
  baton_engine_voting: {
    type: 'gauge',
    help: '1 while the cluster votes in the chain of its engine; absent while unknown',
    labels: ['engine'],
  },
  baton_engine_height: {
    type: 'gauge',
    help: 'Last block of the chain of the engine; absent while unknown',
    labels: ['engine'],
  },
  baton_engine_last_block_seconds: {
    type: 'gauge',
    help: 'Seconds since the last block of the chain of the engine; absent while unknown',
    labels: ['engine'],
  },
  baton_engine_missed_blocks: {
    type: 'gauge',
    help: 'Blocks without the vote of the validator, of the last 100; absent while unknown',
    labels: ['engine'],
  },
  baton_engine_in_set: {
    type: 'gauge',
    help: '0 while the validator is jailed or out of the set; absent while unknown',
    labels: ['engine'],
  },
  baton_memory_budget_bytes: {
    type: 'gauge',
    help: 'The memory from which queues and caches take their shares',
    labels: [],
  },
  baton_disk_room_bytes: {
    type: 'gauge',
    help: 'By how much the database can grow until the node takes no new transactions',
    labels: [],
  },
  baton_disk_days_left: {
    type: 'gauge',
    help: 'Days until then, at the growth of the last day; absent while unknown',
    labels: [],
  },
  baton_disk_free_bytes: { type: 'gauge', help: 'Free space on the disk of the data folder', labels: [] },

  // chain
  baton_height: { type: 'gauge', help: 'Last executed height', labels: [] },
  baton_block_due: {
    type: 'gauge',
    help: '1 while even an idle chain would have made a block; always 0 in a network that exists for one validator',
    labels: [],
  },
  baton_cluster_can_fail_over: {
    type: 'gauge',
    help: '1 while a standby would take over if the master died now; only in a network without a control plane',
    labels: ['cluster'],
  },
  baton_first_block: { type: 'gauge', help: 'First block that this node serves', labels: [] },
  baton_chain_first_block: {
    type: 'gauge',
    help: 'First block that a linked node of the member, or of the network, has or has archived',
    labels: ['of'],
  },
  baton_archived_block: { type: 'gauge', help: 'Last block that this node has archived; 0: none', labels: [] },
  baton_archive_lag_seconds: {
    type: 'gauge',
    help: 'Age of the first block that the archive lacks; 0 without an archive',
    labels: [],
  },
  baton_dropped_blocks_total: { type: 'counter', help: 'Old blocks that this node has dropped', labels: [] },
  baton_database_used_bytes: { type: 'gauge', help: 'Bytes of node.db that have rows', labels: [] },
  baton_database_reusable_bytes: {
    type: 'gauge',
    help: 'Bytes of node.db that new rows take before the file grows',
    labels: [],
  },
  baton_damaged_blocks_total: { type: 'counter', help: 'Stored blocks that were found damaged', labels: [] },
  baton_damaged_blocks: { type: 'gauge', help: 'Stored blocks that are damaged and not replaced yet', labels: [] },
  baton_blocks_total: { type: 'counter', help: 'Blocks executed since the start', labels: [] },
  baton_transactions_total: { type: 'counter', help: 'Transactions executed since the start', labels: ['result'] },
  baton_submissions_total: {
    type: 'counter',
    help: 'Transactions submitted to this node, by outcome',
    labels: ['outcome'],
  },
  baton_submission_seconds: {
    type: 'histogram',
    help: 'From receiving a transaction to its acknowledgement',
    labels: [],
    buckets: LATENCY,
  },
  baton_mempool_transactions: { type: 'gauge', help: 'Transactions waiting', labels: [] },
  baton_mempool_bytes: { type: 'gauge', help: 'Bytes of transactions waiting', labels: [] },
  baton_rounds_total: { type: 'counter', help: 'Consensus rounds begun', labels: [] },
  baton_evidence_total: { type: 'counter', help: 'Conflicting signed messages seen', labels: ['cluster'] },

  baton_members: { type: 'gauge', help: 'Members that vote, that observe, and that have left', labels: ['standing'] },
  // links
  baton_peers_connected: { type: 'gauge', help: 'Open peer links', labels: [] },
  baton_peers_relayed: { type: 'gauge', help: 'Open peer links that go through a relay', labels: [] },
  baton_relay_connected: { type: 'gauge', help: '1 while a session with this relay is open', labels: ['relay'] },
  baton_round_trip_seconds: {
    type: 'gauge',
    help: 'Round trip of the slowest link to each site in reach, and to the control plane',
    labels: ['to'],
  },
  baton_peer_links_opened_total: { type: 'counter', help: 'Peer links opened', labels: [] },
  baton_peer_links_closed_total: { type: 'counter', help: 'Peer links closed, by reason', labels: ['reason'] },
  baton_peer_links_refused_total: { type: 'counter', help: 'Peer links refused, by reason', labels: ['reason', 'by'] },
  baton_peer_sent_bytes_total: { type: 'counter', help: 'Bytes of frames sent to peers', labels: [] },
  baton_peer_received_bytes_total: { type: 'counter', help: 'Bytes of frames received from peers', labels: [] },
  baton_authority_connected: { type: 'gauge', help: '1 while a session with the authority is open', labels: [] },
  baton_arbiter_reachable: {
    type: 'gauge',
    help: '1 while this node reaches the arbiter of its cluster: the authority, or a majority of the arbiter nodes',
    labels: [],
  },

  // this process
  baton_rejected_inputs_total: { type: 'counter', help: 'Inputs that changed nothing, by code', labels: ['code'] },
  baton_limit_reached_total: {
    type: 'counter',
    help: 'Times that something was refused or cut because a shared limit was reached',
    labels: ['limit'],
  },
  baton_silent_names: { type: 'gauge', help: 'Host names whose last lookup was slow or got no answer', labels: [] },
  baton_stall_seconds: {
    type: 'histogram',
    help: 'Stalls of this process that were longer than the threshold',
    labels: [],
    buckets: [0.1, 0.25, 0.5, 1, 2.5, 5, 10, 60],
  },
  baton_clock_ahead_seconds: {
    type: 'gauge',
    help: "How far this host's clock is ahead of the control plane's; negative: behind",
    labels: [],
  },
  baton_output_dropped_lines_total: {
    type: 'counter',
    help: 'Lines that standard output or standard error did not take: it was full, closed or not read',
    labels: ['output'],
  },
  baton_process_resident_bytes: { type: 'gauge', help: 'Resident memory', labels: [] },
  baton_process_cpu_seconds_total: { type: 'counter', help: 'Processor time used, user and system', labels: [] },
  baton_process_uptime_seconds: { type: 'gauge', help: 'Time since the process started', labels: [] },
  baton_build_info: { type: 'gauge', help: '1, with the version of this program', labels: ['version'] },
} as const satisfies Record<string, Metric>

export type MetricName = keyof typeof METRICS
type OfType<Type extends Metric['type']> = {
  [Name in MetricName]: (typeof METRICS)[Name]['type'] extends Type ? Name : never
}[MetricName]
export type GaugeName = OfType<'gauge'>
export type CounterName = OfType<'counter'>
export type HistogramName = OfType<'histogram'>

/** The labels of the metric in the table; omitted when it has none. */
export type LabelArguments<Name extends MetricName> = (typeof METRICS)[Name]['labels'] extends readonly []
  ? []
  : [labels: Readonly<Record<(typeof METRICS)[Name]['labels'][number], string>>]
