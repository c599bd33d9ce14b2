/// <reference lib="esnext.disposable" preserve="true" />
import type { BatonClient, Genesis, KeyPair } from '../../client/index.ts'

export interface TestNetworkOptions {
  /** They are called c1, c2 and so on. Default: 1. */
  readonly members?: number
  /** They are called c1-n1, c1-n2 and so on, and alternate between the sites x and y. Default: 2. */
  readonly nodesPerCluster?: number
  /** Default: `metro`, which tolerates a busy machine. */
  readonly preset?: 'fast' | 'lan' | 'metro' | 'wan'
  /** The file of your own module. */
  readonly application?: string | URL
  /** A program of your own consensus, which the master of each member runs with its write-ahead log. It runs in the folder of its node, so name files by absolute paths. */
  readonly engine?: { readonly run: readonly string[]; readonly probe?: readonly string[] }
  /** Prepares `cutSites` and `computeWrongResults`. The sites then talk through this process, and each node wraps its application. */
  readonly allFaults?: boolean
}

/** A node, or all nodes of a site. */
interface Processes {
  /** As `kill -9`. Nothing restarts it. */
  kill(): Promise<void>
  /** Its connections stay open, and it answers nothing. */
  freeze(): void
  thaw(): void
  /** Starts it if it is dead, and resolves when it answers. */
  start(): Promise<void>
  restart(): Promise<void>
}

export interface TestNode extends Processes {
  readonly name: string
  readonly cluster: string
  readonly site: string
  readonly url: string
  /** For each further transaction, until `heal`. Needs `allFaults`, and four members to outvote it. */
  computeWrongResults(): void
}

export interface TestNetwork extends AsyncDisposable {
  /** Knows all nodes. */
  readonly client: BatonClient
  /** With the built-in ledger, or a module that extends it, it has 1,000,000 of `asset`. */
  readonly account: KeyPair
  readonly asset: string
  /** These three are plain data, for another process or a Worker. */
  readonly urls: string[]
  readonly genesis: Genesis
  readonly authorityUrl: string
  /** Has `logs`, and the folders of the nodes, until `close`. */
  readonly folder: string
  readonly nodes: readonly TestNode[]
  readonly controlPlane: { stop(): Promise<void>; start(): Promise<void> }
  /** Waits until the cluster has a running master. With `engine`, its program has then read the log. */
  master(cluster: string): Promise<TestNode>
  site(name: string): Processes
  /** The key of a member's owner, which may issue its assets. */
  owner(cluster: string): Promise<KeyPair>
  /** Nothing passes between the nodes of x and y until `heal`. Needs `allFaults`. */
  cutSites(): void
  /** Ends all faults, and resolves when every cluster can fail over again. */
  heal(): Promise<void>
  /** What the control plane has recorded. `errors` are the error counters. */
  registry(cluster: string): Promise<{
    readonly master: string
    readonly epoch: number
    readonly syncSet: readonly string[]
    readonly bars: readonly string[]
    readonly errors: readonly {
      readonly node: string
      readonly counts: Readonly<Record<string, number>>
      readonly score: number
      readonly threshold: number
    }[]
  }>
  /**
   * Heals the network, and runs the checker of the demo: all nodes have one chain with each write that `client` got acknowledged, and no member has
   * voted twice. `unknown`: something could not be read.
   */
  check(): Promise<{
    readonly verdict: 'true' | 'false' | 'unknown'
    readonly acknowledged: number
    readonly lost: number
    readonly findings: readonly string[]
  }>
  /** Ends all processes, and deletes the folder. */
  close(): Promise<void>
}
