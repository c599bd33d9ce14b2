/** The data of the live view, from the status and events of the nodes and from the load. */
import type { ClusterView } from '../../local-network/node-status.ts'

export type Lamp = 'up' | 'frozen' | 'down' | 'starting'

export interface NodeLine {
  readonly node: string
  readonly site: string
  readonly role: string
  readonly lamp: Lamp
  readonly height: number | null
}

export interface ClusterLine extends ClusterView {
  readonly nodes: readonly NodeLine[]
}

export interface SwitchLine {
  readonly atMs: number
  readonly cluster: string
  readonly node: string
  readonly epoch: number
  /** Time since the fault that a key caused; null without one. */
  readonly afterMs: number | null
}

export interface LiveModel {
  readonly folder: string
  /** Of the chain beside; null without one. */
  readonly beside: string | null
  readonly height: number
  readonly perSecond: number
  readonly acknowledged: number
  readonly failed: number
  readonly inFlight: number
  readonly clusters: readonly ClusterLine[]
  readonly switches: readonly SwitchLine[]
  /** Index of the cluster that the keys act on. */
  readonly selected: number
  readonly message: string
}
