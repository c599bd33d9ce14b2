/** What a rolling restart needs of the place where the nodes of a cluster run: hosts, or Kubernetes. */

export type Seen = Running | Silent

export interface Running {
  readonly kind: 'running'
  readonly role: string
  /** Changes with each start of the node. */
  readonly process: string
  /** Unix time in ms. */
  readonly startedAt: number
  /** Of its program on a host; its image in Kubernetes. */
  readonly version: string
  /** Why it does not do its work now; null if it does. */
  readonly problem: string | null
  /** The codes in its `/health`, and those of background work that has not succeeded yet. */
  readonly alerts?: readonly string[] | undefined
}

export interface Silent {
  readonly kind: 'silent'
  readonly problem: string
  /** As in `Running`, if the place knows it without the node. */
  readonly process?: string | undefined
  /** It is revoked or evicted, so nobody waits for it. */
  readonly isRetired?: boolean
}

export interface Fleet {
  /** Every node of the cluster, by name. A node that does not answer is no error. */
  look(): Promise<ReadonlyMap<string, Seen>>
  /** Why the cluster cannot lose this node now (EL13); null if it can. */
  obstacle(node: string, takesTurn: boolean): Promise<string | null>
  /** Why it is not known that the cluster does without this node already; null if it does. A node that is linked with its master is not lost. */
  whyNotLost(node: string): Promise<string | null>
  /**
   * Stops the node and has it started again. May return before it is back.
   * @param isLost see `whyNotLost`
   * @returns why the place refuses for now, without having stopped anything; else null
   * @throws BatonError
   */
  restart(node: string, isLost: boolean): Promise<string | null>
}
