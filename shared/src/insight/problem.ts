/** One thing that is wrong in a network, and the form of its row in the table of problems. */

import type { ClusterId, NodeId } from '../base/ids.ts'
import type { Severity } from '../formats/diagnosis-summary.ts'
import type { Remedy } from '../formats/remedy.ts'
import type { ClusterOutcome } from './cluster-outcome.ts'
import type { ClusterFacts, NodeFacts, Overview } from './overview.ts'
import type { Voting } from './voting.ts'

/** What a row says of one occurrence. Its place gives the rest. */
export interface Found {
  /** It costs a vote now. */
  readonly broken?: boolean
  /** What its sentence names: a node, a cluster, a site, the network, or a list of them. */
  readonly subject?: string
  /** The words of an operator or of the node. */
  readonly detail?: string | null
  /** The code of what ends it soonest. That can be another problem. */
  readonly remedy?: string
  /** Of `node-unhealthy`: the code of the alert, whose row has the severity and the remedy. */
  readonly alert?: string
  /** The members that can continue without their lost logs. */
  readonly continuing?: readonly ClusterId[]
  /** For those members to run, after the remedy. */
  readonly commands?: readonly string[]
  /** It sums up that these nodes are not heard. Each has a problem of its own too. */
  readonly unheard?: readonly NodeId[]
  /** The nodes that it concerns, where these are neither `unheard` nor all of its cluster or network. */
  readonly nodes?: readonly NodeId[]
  /** No remedy may stop these nodes while the problem lasts. */
  readonly mustRun?: readonly NodeId[]
  /** The hosts of these nodes have shown that no process runs. Otherwise the nodes are only not heard. */
  readonly isDown?: true
}

export interface InNetwork {
  readonly overview: Overview
  readonly chain: 'moves' | 'stands' | 'unknown'
  /** Some voter does not vote. */
  readonly lacksVotes: boolean
  /** Of each cluster, without a further loss. */
  readonly outcomes: readonly ClusterOutcome[]
  readonly hasControlPlane: boolean
  /** The one master that has lost its links with the others. */
  readonly cutOff: NodeFacts | null
}

export interface InCluster extends InNetwork {
  readonly cluster: ClusterFacts
  readonly now: ClusterOutcome
  /** If it lost its master. */
  readonly next: ClusterOutcome
  readonly voting: Voting | null
  readonly isLed: boolean
}

export interface AtNode extends InCluster {
  readonly node: NodeFacts
}

export interface Places {
  readonly network: InNetwork
  readonly cluster: InCluster
  /** A cluster whose master is known. */
  readonly mastership: InCluster
  readonly node: AtNode
}

/** `nodes`: those that the problem names, or else those of its cluster or network. */
export type Scene<Place> = Place & { readonly found: Found; readonly nodes: readonly NodeFacts[] }

export interface Row<Place> {
  /** A problem that is `broken` is an outage at least, and one that is not is a risk at most. */
  readonly severity: Severity
  /** It explains problems of many clusters, so it comes first, also while the chain moves. */
  readonly isWide?: true
  /** The problems and alerts of its cluster, or of the whole network, that end with it. */
  readonly explains?: readonly string[]
  find(place: Place): boolean | Found | readonly Found[]
  sentence(subject: string, isDown: boolean): string
  remedy(scene: Scene<Place>): Remedy
  /** What an operator must know beside the steps. */
  readonly note?: string
}

export type ProblemRow = { [Of in keyof Places]: Row<Places[Of]> & { readonly of: Of } }[keyof Places]
