/**
 * What Baton assumes about disks that are put back, emptied or damaged (docs/operate/restarts.md): the recorded sync set, each requested one, and
 * during a recovery its mark, keep one disk with all held entries. This is the only limit that the simulator puts on the loss of a disk.
 */

import { type ClusterId, compareTokens, type NodeId, type Version } from '@baton/shared/base/ids'
import type { FoundedRegistry, Registry } from '@baton/shared/core/mastership/registry/types'
import type { NodeSend } from '@baton/shared/core/node/io'
import type { Host } from './host.ts'
import type { Held } from './invariants/held.ts'
import { isFrozen, type Scene } from './invariants/scene.ts'

/** A claim or reshape. It outlives its process, and may be granted for as long as the registry has its version. */
interface Request {
  readonly generation: number
  readonly version: Version
  readonly syncSet: (registry: FoundedRegistry) => readonly NodeId[]
}

/** The sync set before a recovery, and those of its hosts that had all held entries then, each with its count of lost disks. */
interface Mark {
  readonly nodes: readonly NodeId[]
  readonly keepers: ReadonlyMap<Host, number>
  /** The hosts that had never written an entry. */
  readonly blank: readonly Host[]
}

export class Assumption {
  readonly #scene: Scene
  readonly #held: Held
  readonly #requests = new Map<ClusterId, readonly Request[]>()
  readonly #marks = new Map<ClusterId, Mark>()

  constructor(scene: Scene, held: Held) {
    this.#scene = scene
    this.#held = held
  }

  /** Whether the assumption still holds if this host loses its disk now. */
  allowsLossOf(host: Host): boolean {
    const { registry } = this.#scene.authorities.get(host.cluster)!.state
    if (registry.status !== 'founded') return false
    // The arbiter must remember. One that is being restored has only other clusters to make up for it (RG6, RG8).
    if (isFrozen(registry) && this.#scene.authorities.size === 1) return false
    const keeps = (node: NodeId) => node !== host.node && this.#hasAllHeld(this.#scene.hosts.get(node)!)
    const syncSets = this.#syncSets(host.cluster, registry).filter((syncSet) => syncSet.includes(host.node))
    return syncSets.every((syncSet) => syncSet.some(keeps)) && this.#markSurvives(host, registry)
  }

  /** The hosts that had all held entries when the last recovery began, and have lost no disk since. */
  keepersOf(cluster: ClusterId): readonly Host[] {
    const keepers = [...(this.#marks.get(cluster)?.keepers ?? [])]
    return keepers.filter(([host, lostDisks]) => host.lostDisks === lostDisks).map(([host]) => host)
  }

  /** RC3: those of them whose logs can show it. A founder that has never led has an empty log, like a node that has lost its disk. */
  provenKeepersOf(cluster: ClusterId): readonly Host[] {
    return this.keepersOf(cluster).filter((host) => !this.#marks.get(cluster)!.blank.includes(host))
  }

  sends({ cluster, node }: Host, send: NodeSend): void {
    if (send.kind === 'reshape') {
      this.#note(cluster, { generation: send.token.generation, version: send.version, syncSet: () => send.syncSet })
    }
    if (send.kind !== 'claim') return
    const { claim } = send
    if (claim.evidence.kind === 'lost' || claim.recover === true) return
    // RG2: a clean grant leaves out the old master.
    const syncSet = ({ syncSet, master }: FoundedRegistry) => [node, ...syncSet.filter((other) => other !== master)]
    this.#note(cluster, { generation: claim.generation, version: claim.version, syncSet })
  }

  /** Must be called while the held position from before the step is still known. */
  registryStepped(cluster: ClusterId, before: Registry, after: Registry): void {
    if (before.status !== 'founded' || after.status !== 'founded') return
    if (before.recovery !== null || after.recovery === null) return
    const hosts = before.syncSet.map((node) => this.#scene.hosts.get(node)!)
    const keepers = hosts.filter((host) => this.#hasAllHeld(host)).map((host) => [host, host.lostDisks] as const)
    const blank = hosts.filter(({ disk }) => disk.base.index === 0 && disk.entries.length === 0)
    this.#marks.set(cluster, { nodes: before.syncSet, keepers: new Map(keepers), blank })
  }

  #note(cluster: ClusterId, request: Request): void {
    this.#requests.set(cluster, [...this.#open(cluster), request])
  }

  #open(cluster: ClusterId): readonly Request[] {
    const { registry } = this.#scene.authorities.get(cluster)!.state
    if (registry.status !== 'founded') return []
    const requests = this.#requests.get(cluster) ?? []
    return requests.filter(
      ({ generation, version }) => generation === registry.generation && version >= registry.version,
    )
  }

  /** RG8: a registry from a backup will take the newest sync set that a disk shows it. */
  #syncSets(cluster: ClusterId, registry: FoundedRegistry): readonly (readonly NodeId[])[] {
    const [newest] = [...this.#scene.hosts.values()]
      .flatMap((host) => (host.cluster === cluster ? (host.disk.required ?? []) : []))
      .sort((a, b) => compareTokens(b.token, a.token) || b.version - a.version)
    const requested = this.#open(cluster).map(({ syncSet }) => syncSet(registry))
    return [registry.syncSet, ...(newest === undefined ? [] : [newest.syncSet]), ...requested]
  }

  #markSurvives(host: Host, { recovery }: FoundedRegistry): boolean {
    if (recovery === null) return true
    const mark = this.#marks.get(host.cluster)
    if (![...recovery.lastClean.syncSet, ...(mark?.nodes ?? [])].includes(host.node)) return true
    return this.keepersOf(host.cluster).some((other) => other !== host)
  }

  #hasAllHeld(host: Host): boolean {
    const held = this.#held.of(host.cluster)
    return host.remembers && (held === undefined || host.hasDurably(held.index, held.hash))
  }
}
