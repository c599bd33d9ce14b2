/** GU1, RG4: a held entry is on the disk of every node that could get the next epoch, and stays there. */
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { type ClusterId, sameToken } from '@baton/shared/base/ids'
import type { NodeStep } from '@baton/shared/core/node/current-step'
import { isIntactEntry } from '@baton/shared/formats/log/entry-codec'
import type { HeldClaim, Host } from '../host.ts'
import { electableWith, isFrozen, isVoid, type Scene } from './scene.ts'

export class Held {
  readonly #scene: Scene
  /** The highest position of each cluster that a master considered held. */
  readonly #held = new Map<ClusterId, HeldClaim>()

  constructor(scene: Scene) {
    this.#scene = scene
  }

  /** A master acts on `claim`. */
  called(host: Host, claim: HeldClaim): void {
    if (isVoid(this.#scene, host.cluster, claim.token) || isInherited(this.#scene, host.cluster, claim)) return
    for (const other of electableWith(this.#scene, host)) {
      if (other.hasDurably(claim.index, claim.hash)) continue
      const where = `which is not on the disk of ${other.node}`
      this.#scene.breach(
        'GU1 a held entry is on every required disk',
        `${host.node} considers ${claim.index} held, ${where}`,
      )
    }
    const known = this.#held.get(host.cluster)
    // A clean successor starts without a held position, but has all of these entries in its log.
    if (known === undefined || claim.index >= known.index) this.#held.set(host.cluster, claim)
  }

  of(cluster: ClusterId): HeldClaim | undefined {
    return this.#held.get(cluster)
  }

  /** After a recovering grant, held entries may be lost. */
  lost(cluster: ClusterId): void {
    this.#held.delete(cluster)
  }

  /** Runs after every change of the registry or of a disk. */
  check(cluster: ClusterId): void {
    const claim = this.#held.get(cluster)
    if (claim === undefined) return
    const { registry } = this.#scene.authorities.get(cluster)!.state
    if (registry.status !== 'founded' || isFrozen(registry)) return
    // RG13: a restore has missed the grant of this entry, and allows only a recovering grant next.
    const { grants } = this.#scene.authorities.get(cluster)!
    if (registry.recovery !== null && grants.some((one) => one.isOverruled && sameToken(one, claim.token))) return
    // RG13: after a restore that has set a mark, the next grant is a recovering one. It relies only on the logs that the mark calls complete.
    const mark = registry.generation > registry.lastGrant.generation ? registry.recovery?.lastClean : undefined
    const complete = mark?.syncSet ?? registry.syncSet
    for (const node of registry.syncSet) {
      const host = this.#scene.hosts.get(node)!
      if (host.hasDurably(claim.index, claim.hash)) host.recovered()
      else if (!host.wiped && complete.includes(node)) {
        const what = `${node} is electable but lacks the held index ${claim.index}`
        this.#scene.breach('RG4 electable nodes have every held entry', what)
      }
    }
  }

  recount(): void {
    for (const cluster of this.#held.keys()) this.check(cluster)
    for (const host of this.#scene.hosts.values()) this.#chained(host)
  }

  /** FL7: the other checks compare only the hashes that entries carry, and the block of an entry may come from a third node. */
  stored(host: Host, { write }: NodeStep): void {
    for (const one of write) {
      if (one.kind !== 'entry' || one.entry.kind !== 'body' || isIntactEntry(sha256, one.entry)) continue
      const what = `${host.node} stores other bytes than those of entry ${one.entry.index}`
      this.#scene.breach('FL7 a follower stores the block of its master', what)
    }
  }

  /** GU3: the log on a disk is one unbroken chain. */
  #chained({ node, disk }: Host): void {
    let previous = disk.base.hash
    let { index } = disk.base
    for (const entry of disk.entries) {
      if (entry.previous !== previous || entry.index !== index + 1) {
        this.#scene.breach('the recount finds the same', `the log of ${node} breaks at ${entry.index}`)
        return
      }
      previous = entry.hash
      index = entry.index
    }
  }
}

/**
 * RG6: a recovering master still knows the held position from before its grant. The grant says that these entries may
 * be lost. The master considers nothing new held yet.
 */
function isInherited({ authorities }: Scene, cluster: ClusterId, { token, index, barrier }: HeldClaim): boolean {
  const { grants } = authorities.get(cluster)!
  return index < barrier && grants.some((grant) => grant.recovering && sameToken(grant, token))
}
