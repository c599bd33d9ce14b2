/**
 * Ed25519 points for the FROST of `@noble/curves`, computed by libsodium, which is ten times as fast. The FROST library
 * multiplies by adding and doubling, and a native call for each of those steps would be slow. So a point is kept as a
 * sum of known points times scalars, and is computed only when its bytes are needed.
 */
import { createRequire } from 'node:module'
import { ed25519 } from '@noble/curves/ed25519.js'

export interface Sodium {
  crypto_core_ed25519_is_valid_point(point: Uint8Array): boolean
  crypto_core_ed25519_add(sum: Uint8Array, a: Uint8Array, b: Uint8Array): void
  crypto_scalarmult_ed25519_noclamp(product: Uint8Array, scalar: Uint8Array, point: Uint8Array): void
  crypto_scalarmult_ed25519_base_noclamp(product: Uint8Array, scalar: Uint8Array): void
}

const { Fn, Fp, BASE, ZERO } = ed25519.Point
const [BASE_BYTES, ZERO_BYTES] = [BASE.toBytes(), ZERO.toBytes()]

/** The `Point` class that uses libsodium; null if the optional package `sodium-native` cannot be loaded. */
export function sodiumPoint(): typeof ed25519.Point | null {
  try {
    return pointOf(createRequire(import.meta.url)('sodium-native') as Sodium) as unknown as typeof ed25519.Point
  } catch {
    return null
  }
}

function pointOf(sodium: Sodium) {
  const times = (point: Uint8Array, factor: bigint) => {
    if (factor === 1n) return point
    const product = new Uint8Array(BASE_BYTES.length)
    if (point === BASE_BYTES) sodium.crypto_scalarmult_ed25519_base_noclamp(product, Fn.toBytes(factor))
    else sodium.crypto_scalarmult_ed25519_noclamp(product, Fn.toBytes(factor), point)
    return product
  }
  const plus = (a: Uint8Array, b: Uint8Array) => {
    const sum = new Uint8Array(BASE_BYTES.length)
    sodium.crypto_core_ed25519_add(sum, a, b)
    return sum
  }
  const unused = () => {
    throw new Error('FROST makes points only from bytes')
  }

  return class Point {
    static readonly Fn = Fn
    static readonly Fp = Fp
    static readonly BASE = new Point([[BASE_BYTES, 1n]])
    static readonly ZERO = new Point([])
    static readonly fromAffine = unused
    static readonly fromHex = unused

    /** Accepts only points of the prime-order subgroup, so that scalars can be reduced modulo that order. */
    static fromBytes(bytes: Uint8Array): Point {
      if (!sodium.crypto_core_ed25519_is_valid_point(bytes)) throw new RangeError('no point of the subgroup')
      return new Point([[bytes.slice(), 1n]])
    }

    readonly terms: readonly (readonly [point: Uint8Array, factor: bigint])[]
    #bytes: Uint8Array | null = null

    constructor(terms: Point['terms']) {
      this.terms = terms
    }

    add({ terms }: Point): Point {
      const sum = new Map(this.terms)
      for (const [point, factor] of terms) sum.set(point, (sum.get(point) ?? 0n) + factor)
      return new Point([...sum])
    }

    /**
     * Multiplies by a secret scalar. Unlike `multiplyUnsafe`, it calls libsodium immediately, which takes constant
     * time.
     */
    multiply(factor: bigint): Point {
      return new Point([[times(this === Point.BASE ? BASE_BYTES : this.toBytes(), factor), 1n]])
    }

    multiplyUnsafe(by: bigint): Point {
      return new Point(this.terms.map(([point, factor]) => [point, factor * by]))
    }

    double(): Point {
      return this.multiplyUnsafe(2n)
    }

    negate(): Point {
      return this.multiplyUnsafe(-1n)
    }

    subtract(other: Point): Point {
      return this.add(other.negate())
    }

    toBytes(): Uint8Array {
      if (this.#bytes === null) {
        const terms = this.terms.map(([point, factor]) => [point, Fn.create(factor)] as const)
        const [first = ZERO_BYTES, ...rest] = terms.filter(([, factor]) => factor !== 0n).map((term) => times(...term))
        this.#bytes = rest.reduce(plus, first)
      }
      return this.#bytes.slice()
    }

    equals(other: Point): boolean {
      return Buffer.compare(this.toBytes(), other.toBytes()) === 0
    }

    is0(): boolean {
      return this.equals(Point.ZERO)
    }

    assertValidity(): void {}

    isTorsionFree(): boolean {
      return true
    }
  }
}
