/**
 * Signatures whose validity is known from how they are made. A key is A = [a]B + [i]T and a nonce R = [r]B + [j]T, where T has order 8. With S = r + h·a,
 * the equation without the cofactor holds exactly if j + h·i is a multiple of 8. The equation with the cofactor always holds.
 */
import { hash } from 'node:crypto'
import { createRequire } from 'node:module'
import { toBase64Url } from '@baton/shared/base/crypto/bytes'
import type { SignedMessage } from '@baton/shared/base/crypto/signing'
import type { PublicKey } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { ed25519 } from '@noble/curves/ed25519.js'
import { bytesToNumberLE, numberToBytesLE } from '@noble/curves/utils.js'
import type { Sodium } from '../../node-runtime/src/daemon/engines/shares/frost-sodium.ts'
import { Random } from '../support/world/random.ts'

export interface Case extends SignedMessage {
  readonly kind: Kind
  readonly keyBytes: Uint8Array
  readonly valid: boolean
}

/** [scalar]B + [torsion]T. */
export interface KnownPoint {
  readonly scalar: bigint
  readonly torsion: number
  readonly bytes: Uint8Array
}

/** The kinds of cases, with their weights. */
const WEIGHTS = {
  plain: 12,
  'mixed order, valid': 12,
  'mixed order in A, valid only with the cofactor': 4,
  'mixed order in R, valid only with the cofactor': 4,
  'mixed order in both, valid only with the cofactor': 4,
  'a bit of the key': 1,
  'a bit of R': 1,
  'a bit of S': 1,
  'a bit of the message': 1,
  'the sign of A': 1,
  'the sign of R': 1,
  'A of small order': 1,
  'R of small order': 1,
  'A not canonical': 1,
  'R not canonical': 1,
  'A not on the curve': 1,
  'R not on the curve': 1,
  'S plus a multiple of L': 1,
  'S at a limit': 1,
  'length of the key': 1,
  'length of the signature': 1,
}
export type Kind = keyof typeof WEIGHTS
export const KINDS = Object.keys(WEIGHTS) as readonly Kind[]
const DRAWN = KINDS.flatMap((kind) => Array<Kind>(WEIGHTS[kind]).fill(kind))

const { Point } = ed25519
export const L = Point.Fn.ORDER
const P = Point.Fp.ORDER
const SIGN = 1n << 255n
const T = Point.fromHex('26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05')
const TORSION = Array.from({ length: 8 }, (_, times) => T.multiplyUnsafe(BigInt(times)).toBytes())
/** Every y from p on with either sign, and x = 0 with the sign of a negative number. */
const NOT_CANONICAL = [
  ...Array.from({ length: 19 }, (_, past) => P + BigInt(past)).flatMap((y) => [y, y + SIGN]),
  1n + SIGN,
  P - 1n + SIGN,
].map(littleEndian)
const S_LIMITS = [0n, 1n, 1n << 252n, L - 1n, L, L + 1n, 1n << 253n, SIGN, 2n * SIGN - 1n].map(littleEndian)

/** Busy keys sign some hundred times each, and then give way to others, so tables are built and evicted all the time. */
const BUSY = { places: 3, renewal: 1 / 300 }
const RARE = { places: 2, renewal: 1 / 6 }
/** A signature differs from all others by its message, so a nonce can serve a few times. */
const NONCES = { places: 2, renewal: 1 / 4 }

/** It only makes the points, which @noble/curves does too slowly for a million cases. */
const sodium = createRequire(import.meta.url)('sodium-native') as Sodium

export function littleEndian(value: bigint): Uint8Array {
  return numberToBytesLE(value, 32)
}

export class Cases {
  readonly #random: Random
  readonly #points = new Map<object, KnownPoint[]>([BUSY, RARE, NONCES].map((supply) => [supply, []]))

  constructor(seed: number) {
    this.#random = new Random(seed)
  }

  next(): Case {
    const kind = this.#random.pick(DRAWN)
    const made = this.#make(kind)
    return { ...made, kind, valid: kind === 'plain' || kind === 'mixed order, valid' }
  }

  /** A key or nonce that has not been used yet. */
  point(torsion = 0): KnownPoint {
    const scalar = (bytesToNumberLE(this.#bytes(32)) % (L - 1n)) + 1n
    const bytes = new Uint8Array(32)
    sodium.crypto_scalarmult_ed25519_base_noclamp(bytes, littleEndian(scalar))
    if (torsion !== 0) sodium.crypto_core_ed25519_add(bytes, bytes.slice(), TORSION[torsion]!)
    return { scalar, torsion, bytes }
  }

  /** Tries messages until the equation without the cofactor holds, or fails. The hash takes the bytes of the points, also where they are wrong. */
  sign(a: KnownPoint, r: KnownPoint, holds = true, messageBytes = this.#messageBytes()): Omit<Case, 'kind' | 'valid'> {
    for (let length = messageBytes; ; length = Math.max(length, 2)) {
      const message = this.#bytes(length)
      const h = bytesToNumberLE(hash('sha512', Buffer.concat([r.bytes, a.bytes, message]), 'buffer')) % L
      if (((r.torsion + Number(h % 8n) * a.torsion) % 8 === 0) !== holds) continue
      const signature = Uint8Array.of(...r.bytes, ...littleEndian((r.scalar + h * a.scalar) % L))
      return { ...keyOf(a.bytes), message, signature }
    }
  }

  /** Where it can, a wrong case satisfies the equation, so that only the check of its encoding refuses it. */
  #make(kind: Kind): Omit<Case, 'kind' | 'valid'> {
    const random = this.#random
    const key = (torsion = 0) => this.#from(random.chance(0.5) ? BUSY : RARE, torsion)
    const nonce = (torsion = 0) => this.#from(NONCES, torsion)
    const [i, anyMultiple] = [1 + random.integer(7), random.integer(8)]
    const j = (i * anyMultiple) % 8
    const plain = () => this.sign(key(), nonce())
    const withS = (s: (right: Uint8Array) => Uint8Array) => {
      const one = plain()
      return { ...one, signature: Uint8Array.of(...one.signature.subarray(0, 32), ...s(one.signature.subarray(32))) }
    }
    const negative = (point: KnownPoint) => ({ ...point, bytes: point.bytes.with(31, point.bytes[31]! ^ 0x80) })
    const small = (torsion: number) => ({ scalar: 0n, torsion, bytes: TORSION[torsion]! })
    // Among these are second encodings of the neutral point, for which the equation holds.
    const notCanonical = () => ({ ...small(0), bytes: random.pick(NOT_CANONICAL) })
    switch (kind) {
      case 'plain':
        return plain()
      case 'mixed order, valid':
        return this.sign(key(i), nonce(j))
      case 'mixed order in A, valid only with the cofactor':
        return this.sign(key(i), nonce(), false)
      case 'mixed order in R, valid only with the cofactor':
        return this.sign(key(), nonce(i), false)
      case 'mixed order in both, valid only with the cofactor':
        return this.sign(key(i), nonce(1 + random.integer(7)), false)
      case 'a bit of the key': {
        const one = plain()
        return { ...one, ...keyOf(this.#flipped(one.keyBytes)) }
      }
      case 'a bit of R': {
        const r = nonce()
        return this.sign(key(), { ...r, bytes: this.#flipped(r.bytes) })
      }
      case 'a bit of S':
        return withS((s) => this.#flipped(s))
      case 'a bit of the message': {
        const one = plain()
        return { ...one, message: one.message.length === 0 ? Uint8Array.of(0) : this.#flipped(one.message) }
      }
      case 'the sign of A':
        return this.sign(negative(key()), nonce())
      case 'the sign of R':
        return this.sign(key(), negative(nonce()))
      case 'A of small order':
        return this.sign(small(anyMultiple), nonce(j))
      case 'R of small order':
        return random.chance(0.2) ? this.sign(key(), small(0)) : this.sign(key(i), small(j))
      case 'A not canonical':
        return this.sign(notCanonical(), nonce())
      case 'R not canonical':
        return this.sign(key(), notCanonical())
      case 'A not on the curve':
        return this.sign({ ...small(0), bytes: this.#offCurve() }, nonce())
      case 'R not on the curve':
        return this.sign(key(), { ...small(0), bytes: this.#offCurve() })
      case 'S plus a multiple of L':
        return withS((s) => littleEndian(bytesToNumberLE(s) + L * BigInt(1 + random.integer(14))))
      case 'S at a limit':
        return withS(() => random.pick(S_LIMITS))
      case 'length of the key': {
        const one = plain()
        return { ...one, ...keyOf(this.#resized(one.keyBytes)) }
      }
      case 'length of the signature': {
        const one = plain()
        return { ...one, signature: this.#resized(one.signature) }
      }
    }
  }

  #from(supply: typeof BUSY, torsion: number): KnownPoint {
    const points = this.#points.get(supply)!
    const place = 8 * this.#random.integer(supply.places) + torsion
    if (points[place] === undefined || this.#random.chance(supply.renewal)) points[place] = this.point(torsion)
    return points[place]
  }

  /** Most cross one of the first few limits of SHA-512's blocks. */
  #messageBytes(): number {
    return this.#random.integer(this.#random.chance(0.001) ? LIMITS.transactionBytes : 330)
  }

  #offCurve(): Uint8Array {
    for (;;) {
      const bytes = this.#bytes(32)
      try {
        sodium.crypto_core_ed25519_add(new Uint8Array(32), bytes, TORSION[0]!)
      } catch {
        return bytes
      }
    }
  }

  #flipped(bytes: Uint8Array): Uint8Array {
    const at = this.#random.integer(bytes.length)
    return bytes.with(at, bytes[at]! ^ (1 << this.#random.integer(8)))
  }

  #resized(bytes: Uint8Array): Uint8Array {
    return this.#random.chance(0.5) ? bytes.slice(0, this.#random.integer(bytes.length)) : Uint8Array.of(...bytes, 0)
  }

  #bytes(length: number): Uint8Array {
    const words = new Uint32Array(Math.ceil(length / 4)).map(() => this.#random.integer(2 ** 32))
    return new Uint8Array(words.buffer, 0, length)
  }
}

function keyOf(keyBytes: Uint8Array): Pick<Case, 'key' | 'keyBytes'> {
  return { key: toBase64Url(keyBytes) as PublicKey, keyBytes }
}
