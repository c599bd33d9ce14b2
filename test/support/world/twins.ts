/**
 * Two copies of one node: same name, same key, and the same history up to the moment of cloning. After that they are
 * two independent processes. They sign contradictory acts, so their cluster counts as lying.
 */
import type { ClusterId, NodeId } from '@baton/shared/base/ids'
import type { Host } from './host.ts'
import type { Links } from './links.ts'

export interface TwinsPorts {
  readonly links: () => Links
  /** The first copy of every node, by name. */
  readonly hosts: ReadonlyMap<NodeId, Host>
  readonly nodesOf: (cluster: ClusterId) => readonly Host[]
  readonly kill: (host: Host) => void
  readonly start: (host: Host) => void
  /** Creates a machine that is not known to the world yet. */
  readonly machine: (like: Host, place: string) => Host
  /** From now on, nothing that this cluster promises is checked. */
  readonly lies: (cluster: ClusterId) => void
}

export class TwinCopies {
  /** The second copies, by name. */
  readonly seconds = new Map<NodeId, Host>()
  readonly #ports: TwinsPorts

  constructor(ports: TwinsPorts) {
    this.#ports = ports
  }

  *everyone(): Iterable<Host> {
    yield* this.#ports.hosts.values()
    yield* this.seconds.values()
  }

  /** Stops the process, copies its disk and starts both copies. Peers for which `reachesSecond` is true reach the second one. */
  make(first: Host, reachesSecond: (peer: Host) => boolean): Host {
    if (this.seconds.has(first.node)) throw new Error(`${first.node} has a twin`)
    const { kill, start, machine, nodesOf, lies } = this.#ports
    for (const host of nodesOf(first.cluster)) host.traitor = true
    lies(first.cluster)
    kill(first)
    const second = machine(first, `${first.node}'`)
    second.traitor = true
    second.disk = first.disk.copy()
    second.proofs = [...first.proofs]
    this.seconds.set(first.node, second)
    this.route(first, reachesSecond)
    start(first)
    start(second)
    return second
  }

  /** Changes which peers reach which copy. */
  route(first: Host, reachesSecond: (peer: Host) => boolean): void {
    const second = this.seconds.get(first.node)
    if (second === undefined) throw new Error(`${first.node} has no twin`)
    const peers = [...this.everyone()].filter(({ node }) => node !== first.node)
    const reachedFrom = new Set(peers.filter(reachesSecond).map(({ place }) => place))
    this.#ports.links().route({ first, second, reachedFrom }, peers)
  }
}
