/**
 * Points of Ed25519 for the FROST of `@noble/curves`, computed by libsodium, which is ten times as fast. The library multiplies by adding and doubling, and
 * a native call for each step would be slow. So a point is a sum of known points with their factors, and is computed only when its bytes are needed.
 */
import { createRequire } from 'node:module'
import { ed25519 } from '@noble/curves/ed25519.js'

export interface Sodium {
  crypto_core_ed25519_is_valid_point(point: Uint8Array): boolean
  crypto_core_ed25519_add(sum: Uint8Array, a: Uint8Array, b: Uint8Array): void
  crypto_scalarmult_ed25519_noclamp(product: Uint8Array, scalar: Uint8Array, point: Uint8Array): void
  crypto_scalarmult_ed25519_base_noclamp(product: Uint8Array, scalar: Uint8Array): void
}

type Term = readonly [point: Uint8Array, factor: bigint]

const { Fn, Fp, BASE, ZERO } = ed25519.Point
const [BASE_BYTES, ZERO_BYTES] = [BASE.toBytes(), ZERO.toBytes()]
const REMEMBERED_MAX = 256

/** Null when the optional package `sodium-native` cannot be loaded. */
export function sodiumPoint(): typeof ed25519.Point | null {
  try {
    return pointOf(createRequire(import.meta.url)('sodium-native') as Sodium) as unknown as typeof ed25519.Point
  } catch {
    return null
  }
}

/** The library reads the same points and computes the same sum for a part, and again for the signature. Only public values come here. */
function remembered<Value>(): (key: string, compute: () => Value) => Value {
  const known = new Map<string, Value>()
  return (key, compute) => {
    if (known.size >= REMEMBERED_MAX) known.clear()
    if (!known.has(key)) known.set(key, compute())
    return known.get(key)!
  }
}

function pointOf(sodium: Sodium) {
  const [validity, products] = [remembered<boolean>(), remembered<Uint8Array>()]
  const textOf = (point: Uint8Array) => Buffer.from(point).toString('latin1')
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

    /** Only points of the subgroup of prime order, so that factors count modulo that order. */
    static fromBytes(bytes: Uint8Array): Point {
      const isValid = validity(textOf(bytes), () => sodium.crypto_core_ed25519_is_valid_point(bytes))
      if (!isValid) throw new RangeError('no point of the subgroup')
      return new Point([[bytes.slice(), 1n]])
    }

    readonly #terms: readonly Term[]
    /** Doublings that the factors do not show yet. */
    readonly #doublings: number
    #bytes: Uint8Array | null = null

    constructor(terms: readonly Term[], doublings = 0) {
      this.#terms = terms
      this.#doublings = doublings
    }

    get terms(): readonly Term[] {
      const by = BigInt(this.#doublings)
      return by === 0n ? this.#terms : this.#terms.map(([point, factor]) => [point, factor << by])
    }

    add({ terms }: Point): Point {
      const sum = [...this.terms]
      for (const term of terms) {
        const at = sum.findIndex(([point]) => point === term[0])
        if (at < 0) sum.push(term)
        else sum[at] = [term[0], sum[at]![1] + term[1]]
      }
      return new Point(sum)
    }

    /** For secret factors: libsodium multiplies at once, in constant time. */
    multiply(factor: bigint): Point {
      return new Point([[times(this === Point.BASE ? BASE_BYTES : this.toBytes(), factor), 1n]])
    }

    multiplyUnsafe(by: bigint): Point {
      return new Point(this.terms.map(([point, factor]) => [point, factor * by]))
    }

    double(): Point {
      return new Point(this.#terms, this.#doublings + 1)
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
        const [first = ZERO_BYTES, ...rest] = terms
          .filter(([, factor]) => factor !== 0n)
          .map(([point, factor]) =>
            factor === 1n ? point : products(textOf(point) + factor.toString(16), () => times(point, factor)),
          )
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
