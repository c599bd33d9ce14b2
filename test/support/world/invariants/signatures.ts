/** What the clusters sign for their foreign engines (SG1 to SG3). */

import { toHex } from '@baton/shared/base/crypto/bytes'
import { type ClusterId, compareTokens, formatToken, type Hash, sameToken, type Token } from '@baton/shared/base/ids'
import { comparePlaces, nameOfPlace } from '@baton/shared/core/mastership/signer/sign-rules'
import type { NodeStep } from '@baton/shared/core/node/current-step'
import type { SignLock, SignPlace, SignRequest } from '@baton/shared/formats/log/sign-state'
import { contentOf } from '../decoded.ts'
import type { Host } from '../host.ts'
import type { Scene } from './scene.ts'

interface Signed {
  /** Content and date of each place. */
  readonly places: Map<string, string>
  /** The tokens under which masters have logged each request. A disk does not show them: compaction writes the newest one again. */
  readonly logged: Map<string, readonly Token[]>
  lock: (SignLock & { readonly round: number }) | null
  /** The highest place with a signature. */
  last: SignPlace | null
  /** The heights at which another signer has used the key. */
  readonly elsewhere: Set<number>
}

export class Signatures {
  readonly #scene: Scene
  readonly #signed = new Map<ClusterId, Signed>()

  constructor(scene: Scene) {
    this.#scene = scene
  }

  highest(cluster: ClusterId): number {
    return this.#of(cluster).last?.height ?? 0
  }

  released({ node, cluster }: Host, place: SignPlace): void {
    const { last } = this.#of(cluster)
    if (last === null || comparePlaces(place, last) >= 0) return
    const what = `release on ${node} continues after ${nameOfPlace(place)}, and ${nameOfPlace(last)} is signed`
    this.#scene.breach('SG13 a released key continues after every signature', what)
  }

  signedElsewhere(cluster: ClusterId, height: number): void {
    this.#of(cluster).elsewhere.add(height)
  }

  stepped(host: Host, { write }: NodeStep): void {
    for (const one of write) {
      if (one.kind !== 'entry' || one.entry.kind !== 'signature') continue
      const content = contentOf(one.entry)
      if (content?.kind !== 'signature' || content.state.last === null) continue
      const [{ logged }, key] = [this.#of(host.cluster), requestKey(content.state.last)]
      logged.set(key, [...(logged.get(key) ?? []), one.entry.token])
    }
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
    if (signed.elsewhere.has(height)) {
      this.#scene.breach('SG3 nothing is signed where another signer has signed', `${host.node} signs ${place}`)
    }
    signed.places.set(place, what)
    if (signed.last === null || comparePlaces(ask, signed.last) > 0) signed.last = ask
    const { lock } = signed
    const binds = lock !== null && lock.height === height && compareTokens(lock.token, token) < 0
    const against = (locked: Hash) =>
      block !== locked && (step === 'prevote' || (step === 'precommit' && block !== null))
    // An engine had asked for this very vote, with the lock in mind or earlier in its round, and its signature never left. It is that engine's vote, only late.
    const isOfRound = step === 'prevote' && round === lock?.round
    const counts = (by: Token) =>
      lock !== null && (sameToken(by, lock.token) || (isOfRound && compareTokens(by, lock.token) < 0))
    const isLate = signed.logged.get(requestKey(ask))?.some(counts)
    if (binds && against(lock.block) && against(lastLocked(host, lock)) && !isLate) {
      const what = `${host.node} signs ${place} for ${block} under ${formatToken(token)}, but ${lock.block} is locked`
      this.#scene.breach('SG2 the lock of an engine survives a switch', what)
    }
    if (step === 'precommit' && block !== null) signed.lock = { height, round, block, token }
  }

  #of(cluster: ClusterId): Signed {
    const known = this.#signed.get(cluster)
    if (known !== undefined) return known
    const none = { places: new Map(), logged: new Map(), lock: null, last: null, elsewhere: new Set<number>() }
    this.#signed.set(cluster, none)
    return none
  }
}

function requestKey({ step, height, round, content }: Omit<SignRequest, 'block'>): string {
  return `${step} ${height}/${round} ${content}`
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
