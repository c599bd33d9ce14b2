/** The state of one node: that of each machine, and one slice for each folder. */

import type { ClusterId, Height, NodeId, Round } from '../../base/ids.ts'
import type { NumberedPolicy } from '../../formats/genesis/cluster-policy.ts'
import type { ChainState } from '../chain/chain.ts'
import type { ConsensusTimeouts } from '../chain/consensus/timeouts.ts'
import type { ConsensusState } from '../chain/consensus/types.ts'
import { heardOf } from '../mastership/election/known.ts'
import type { ElectionConfig, ElectionState } from '../mastership/election/types.ts'
import type { GuardPolicy, GuardState } from '../mastership/guard/state.ts'
import type { Home } from '../mastership/home.ts'
import type { DeliveryState } from './delivery/types.ts'
import type { HeightsState } from './heights/types.ts'
import type { LogState } from './log/types.ts'
import type { MastershipState } from './mastership/types.ts'
import type { PeersState } from './peers/types.ts'
import type { Recovery } from './recovery/types.ts'
import type { RestartState } from './restart/types.ts'
import type { ResultsState } from './results/types.ts'

export interface CoreNodeConfig {
  /** The newest policy of each cluster. `policies.ts` derives the next three from that of this cluster. */
  readonly policies: ReadonlyMap<ClusterId, NumberedPolicy>
  readonly election: ElectionConfig
  readonly guard: GuardPolicy
  readonly timeouts: ConsensusTimeouts
  /** Where the master belongs; without it: nowhere in particular. */
  readonly home?: Home | null
  /** A foreign engine runs beside this node (SG4). */
  readonly engine?: boolean
  /** This cluster signs for a foreign engine (SG1). */
  readonly signs?: boolean
  /** The log has the write-ahead log of that engine (WL1). Such a cluster also `signs`. */
  readonly keepsRecords?: boolean
  /** GU6: at least 8. Default: that of `LIMITS`. */
  readonly logHeightsKept?: number
  /** GU6: so many bytes of an engine's records cause a compaction. The simulator has a lower number. */
  readonly recordBytesKept?: number
  /** Of a cluster that is its own arbiter (MJ1). */
  readonly arbiterNodes?: readonly NodeId[]
}

/** Only the folder of the same name writes a slice. SPEC.md says which folder runs each machine. */
export interface NodeState {
  readonly config: CoreNodeConfig
  readonly election: ElectionState
  readonly guard: GuardState
  readonly consensus: ConsensusState
  readonly chain: ChainState
  readonly results: ResultsState
  readonly peers: PeersState
  readonly delivery: DeliveryState
  /** Set while this node leads in recovery and must not vote (RC2). */
  readonly recovery: Recovery | null
  readonly log: LogState
  readonly restart: RestartState
  readonly heights: HeightsState
  readonly mastership: MastershipState
}

/** True while this node leads: it writes the log and takes part in consensus for its cluster. */
export function isLeading(state: NodeState): boolean {
  return state.guard.role.kind === 'leading'
}

/** RG2: true once this process has led, or has had the whole log of a leading master. */
export function isCurrent(state: NodeState): boolean {
  return state.restart.phase.kind === 'current'
}

/** RC5: true once this node knows that the network has given up its last blocks. What it has executed is then not the state of the network. */
export function isGivenUp(state: NodeState): boolean {
  return state.results.givenUpFrom !== null
}

/** Height of the last executed block. */
export function tipHeight(state: NodeState): Height {
  return state.chain.tip.height
}

/** 0 while no round is running. */
export function roundNow({ consensus }: NodeState): Round {
  return consensus.kind === 'running' ? consensus.round : (0 as Round)
}

/** The other nodes of the cluster. A stale disk lacks those that have joined since, but they or their peers say so. */
export function knownNodes({ restart, election }: NodeState): readonly NodeId[] {
  return [...restart.nodes, ...heardOf(election)]
}

/** A catch-up can aim at blocks that the master does not have: a peer may have lied, or the members have given them up (RC5). */
export function lacksBlocks(state: NodeState): boolean {
  const { log, election } = state
  if (log.catchUp === null) return false
  const said = election.own === null ? undefined : election.peers.get(election.own.node)?.heartbeat
  return log.catchUp.base !== null || tipHeight(state) < (said?.height ?? Infinity)
}

/** The heights whose decisions are in the log, and not executed yet. */
export function loggedDecisions({ log }: NodeState): number[] {
  return [...log.decided].filter(([, entry]) => entry.index !== null).map(([height]) => height)
}

/** The highest executed height whose decision is in the log; null if a log that begins at a later base does not show it. */
export function loggedHeight({ log: { executedAt }, guard }: NodeState): number | null {
  if (executedAt.length === 0) return guard.base.index === 0 ? 0 : null
  // Fetched blocks are logged late, so the last decision need not be the highest.
  return executedAt.reduce((most, { height }) => Math.max(most, height), 0)
}
