/** What the clusters sign for their foreign engines (SG1, SG2). */
import { comparePlaces, type SignLock, type SignRequest } from '@baton/shared/core/signer/sign-rules'
import { toHex } from '@baton/shared/crypto/bytes'
import { type ClusterId, compareTokens, formatToken, type Hash, sameToken, type Token } from '@baton/shared/ids'
import { contentOf } from '../decoded.ts'
import type { Host } from '../host.ts'
import type { Scene } from './scene.ts'

interface Signed {
  /** Content and date of each place. */
  readonly places: Map<string, string>
  lock: SignLock | null
  /** The highest height with a signature. */
  height: number
}

export class Signatures {
  readonly #scene: Scene
  readonly #signed = new Map<ClusterId, Signed>()

  constructor(scene: Scene) {
    this.#scene = scene
  }

  highest(cluster: ClusterId): number {
    return this.#of(cluster).height
  }

  /** @param date with which it is signed */
  signed(host: Host, token: Token, ask: SignRequest, date: Uint8Array): void {
    const signed = this.#of(host.cluster)
    const { height, round, step, block, content } = ask
    const place = `${step} ${height}/${round}`
    const what = `${content} at ${toHex(date)}`
    const before = signed.places.get(place)
    // The same signature again says nothing new.
    if (before === what) return
    if (before !== undefined) {
      const twice = `${host.node} signs ${what} as ${place}, where its cluster has signed ${before}`
      this.#scene.breach('SG1 one signature for each height, round and step', twice)
    }
    signed.places.set(place, what)
    signed.height = Math.max(signed.height, height)
    const { lock } = signed
    const binds = lock !== null && lock.height === height && compareTokens(lock.token, token) < 0
    const against = (locked: Hash) =>
      block !== locked && (step === 'prevote' || (step === 'precommit' && block !== null))
    if (binds && against(lock.block) && against(lastLocked(host, lock)) && !wasAskedByHolder(host, lock, ask)) {
      const what = `${host.node} signs ${place} for ${block} under ${formatToken(token)}, but ${lock.block} is locked`
      this.#scene.breach('SG2 the lock of an engine survives a switch', what)
    }
    if (step === 'precommit' && block !== null) signed.lock = { height, block, token }
  }

  #of(cluster: ClusterId): Signed {
    const known = this.#signed.get(cluster)
    if (known !== undefined) return known
    const none = { places: new Map(), lock: null, height: 0 }
    this.#signed.set(cluster, none)
    return none
  }
}

/** The engine that knew the lock had asked for this very vote, and its signature never left. It is that engine's vote, only late. */
function wasAskedByHolder({ disk }: Host, lock: SignLock, ask: SignRequest): boolean {
  return disk.entries.some((entry) => {
    const content = entry.kind === 'signature' && sameToken(entry.token, lock.token) ? contentOf(entry) : null
    const last = content?.kind === 'signature' ? content.state.last : null
    return last !== null && comparePlaces(last, ask) === 0 && last.content === ask.content
  })
}

/** The master that locked `lock` may have locked another block later, in an entry whose signature never left. */
function lastLocked({ disk }: Host, lock: SignLock): Hash {
  const locks = disk.entries.flatMap((entry) => {
    const content = entry.kind === 'signature' ? contentOf(entry) : null
    return content?.kind === 'signature' && content.state.lock !== null ? [content.state.lock] : []
  })
  const later = locks.findLast(({ height, token }) => height === lock.height && sameToken(token, lock.token))
  return later?.block ?? lock.block
}
