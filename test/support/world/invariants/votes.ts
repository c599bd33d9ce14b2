/**
 * GU7, NW3: checks each vote against everything signed anywhere. A precommit needs a polka of its round. A prevote
 * against the cluster's lock needs a later polka. Lying clusters may send different prevotes to each receiver, so their
 * prevotes count for any block.
 */

import type { ClusterId, Hash } from '@baton/shared/base/ids'
import type { UnsignedAct } from '@baton/shared/core/node/io'
import type { Host } from '../host.ts'
import type { Contradicts, Scene, SignedAct } from './scene.ts'

type UnsignedVote = Extract<UnsignedAct, { kind: 'vote' }>['vote']

export class Votes {
  readonly #scene: Scene
  readonly #contradicts: Contradicts
  /** height, round and block → the clusters that signed a prevote for it. */
  readonly #prevotes = new Map<string, Set<ClusterId>>()
  /** cluster and height → its last precommit for a block. */
  readonly #locks = new Map<string, { readonly round: number; readonly block: Hash; readonly act: SignedAct }>()

  constructor(scene: Scene, contradicts: Contradicts) {
    this.#scene = scene
    this.#contradicts = contradicts
  }

  signed(host: Host, act: SignedAct, vote: UnsignedVote): void {
    const { cluster, height, round, type, block } = vote
    if (host.traitor || block === null) return
    const lock = this.#locks.get(`${cluster} ${height}`)
    if (type === 'prevote') {
      const key = `${height}/${round} ${block}`
      const known = this.#prevotes.get(key)
      if (known === undefined) this.#prevotes.set(key, new Set([cluster]))
      else known.add(cluster)
      if (lock === undefined || lock.round >= round || lock.block === block) return
      for (let polka = lock.round; polka < round; polka++) if (this.#hasPolka(height, polka, block)) return
      const what = `${host.node} prevotes against its cluster's lock of round ${lock.round} at ${height}/${round}`
      this.#contradicts('GU7 a lock survives a switch', what, lock.act, act)
      return
    }
    if (!this.#hasPolka(height, round, block)) {
      this.#scene.breach('a precommit needs a polka', `${host.node} precommits at ${height}/${round} without one`)
    }
    if (lock === undefined || round >= lock.round) this.#locks.set(`${cluster} ${height}`, { round, block, act })
  }

  #hasPolka(height: number, round: number, block: Hash): boolean {
    const signed = this.#prevotes.get(`${height}/${round} ${block}`) ?? []
    return this.#scene.voters.areQuorum([...signed, ...this.#traitors()], height)
  }

  #traitors(): ReadonlySet<ClusterId> {
    const clusters = new Set<ClusterId>()
    for (const { cluster, traitor } of this.#scene.hosts.values()) if (traitor) clusters.add(cluster)
    return clusters
  }
}
