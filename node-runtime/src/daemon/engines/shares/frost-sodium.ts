/**
 * The same steps as `frost-library.ts`, with libsodium's operations on points, which are ten times as fast.
 * The numbers are sections of RFC 9591. The tests compare every byte with the library's, and with the RFC's vector.
 */
import { createHash } from 'node:crypto'
import { createRequire } from 'node:module'
import { ed25519 } from '@noble/curves/ed25519.js'
import type { Commitment, FrostSigner, Group } from './frost-library.ts'

/** Each writes its result into its first argument. */
type Operation =
  | `crypto_core_ed25519_${'add' | 'scalar_add' | 'scalar_reduce'}`
  | `crypto_scalarmult_ed25519_${'noclamp' | 'base_noclamp'}`

export interface Sodium extends Record<Operation, (result: Uint8Array, ...values: Uint8Array[]) => void> {
  crypto_core_ed25519_is_valid_point(point: Uint8Array): boolean
  crypto_sign_detached(signature: Uint8Array, text: Uint8Array, seedAndPublicKey: Uint8Array): void
  crypto_sign_verify_detached(signature: Uint8Array, text: Uint8Array, publicKey: Uint8Array): boolean
}

const BYTES = 32
const CONTEXT = 'FROST-ED25519-SHA512-v1'
const { Fn } = ed25519.Point

/** Null if the optional package `sodium-native` cannot be loaded. */
export function loadSodium(): Sodium | null {
  try {
    return createRequire(import.meta.url)('sodium-native') as Sodium
  } catch {
    return null
  }
}

export function sodiumSigner(sodium: Sodium, group: Group, id: number, share: Uint8Array): FrostSigner {
  const operation =
    (name: Operation) =>
    (...values: Uint8Array[]) => {
      const result = Buffer.allocUnsafeSlow(BYTES)
      sodium[name](result, ...values)
      return result
    }
  const [addPoints, timesBase] = [
    operation('crypto_core_ed25519_add'),
    operation('crypto_scalarmult_ed25519_base_noclamp'),
  ]
  /** Throws unless the point is in the prime-order subgroup, and is not the identity. */
  const timesPoint = operation('crypto_scalarmult_ed25519_noclamp')
  const plus = operation('crypto_core_ed25519_scalar_add')
  const reduce = operation('crypto_core_ed25519_scalar_reduce')
  const publicKey = group.commitments[0]!
  /** The group commitment of the last session. The master needs it again to aggregate. */
  let last: { readonly prefix: Buffer; readonly point: Uint8Array } | null = null

  /** 4.3, 4.4: the input that all binding factors of a session share. It covers the text and every commitment. */
  function prefixOf(signers: readonly Commitment[], text: Uint8Array): Buffer {
    const ids = new Set(signers.map((one) => one.id).filter((one) => group.publicShares[one - 1] !== undefined))
    if (ids.size !== signers.length || ids.size < group.commitments.length) throw new RangeError('wrong signers')
    if (signers.some(({ hiding, binding }) => hiding.length !== BYTES || binding.length !== BYTES))
      throw new RangeError('a commitment has two points')
    const listed = signers.toSorted((a, b) => a.id - b.id).flatMap((one) => [scalarOf(one.id), one.hiding, one.binding])
    return Buffer.concat([publicKey, hash(CONTEXT, 'msg', text), hash(CONTEXT, 'com', ...listed)])
  }
  const bindingFactor = (prefix: Buffer, of: number) => reduce(hash(CONTEXT, 'rho', prefix, scalarOf(of)))

  /** 4.5: one signer's term of the group commitment. */
  function termOf(prefix: Buffer, { id, hiding, binding }: Commitment): Uint8Array {
    if (!sodium.crypto_core_ed25519_is_valid_point(hiding)) throw new RangeError('no point of the subgroup')
    return addPoints(hiding, timesPoint(bindingFactor(prefix, id), binding))
  }
  const sumOf = (points: readonly Uint8Array[]) => points.reduce((sum, point) => addPoints(sum, point))

  return {
    commit(random) {
      // 4.1, 5.1
      const nonce = () => reduce(hash(CONTEXT, 'nonce', random(BYTES), share))
      const [hidingNonce, bindingNonce] = [nonce(), nonce()]
      const [hiding, binding] = [timesBase(hidingNonce), timesBase(bindingNonce)]
      let isUsed = false
      // 5.2
      const sign = (signers: readonly Commitment[], text: Uint8Array) => {
        const own = signers.find((one) => one.id === id)
        if (isUsed || own === undefined || !hiding.equals(own.hiding) || !binding.equals(own.binding))
          throw new RangeError('the nonce is used, or is not that of this session')
        const prefix = prefixOf(signers, text)
        const others = signers.filter((one) => one !== own).map((one) => termOf(prefix, one))
        const bound = plus(hidingNonce, times(bindingNonce, bindingFactor(prefix, id)))
        last = { prefix, point: sumOf([timesBase(bound), ...others]) }
        // 4.6
        const challenge = reduce(hash(last.point, publicKey, text))
        const part = plus(bound, times(times(lagrangeFactor(signers, id), share), challenge))
        isUsed = true
        for (const secret of [hidingNonce, bindingNonce, bound]) secret.fill(0)
        return part
      }
      return { id, hiding, binding, sign }
    },
    // 5.3
    aggregate(signers, text, parts) {
      const prefix = prefixOf(signers, text)
      const point = last?.prefix.equals(prefix) ? last.point : sumOf(signers.map((one) => termOf(prefix, one)))
      const sum = Fn.toBytes(parts.reduce((total, part) => Fn.add(total, Fn.fromBytes(part)), 0n))
      const signature = Buffer.concat([point, sum])
      if (sodium.crypto_sign_verify_detached(signature, text, publicKey)) return signature
      throw new RangeError('the signature does not verify')
    },
  }
}

/** 4.2: it depends only on the identifiers, which are public. */
function lagrangeFactor(signers: readonly Commitment[], id: number): Uint8Array {
  const others = signers.filter((one) => one.id !== id)
  const product = (factor: (other: number) => number) => others.reduce((all, one) => all * BigInt(factor(one.id)), 1n)
  return Fn.toBytes(Fn.div(Fn.create(product((other) => other)), Fn.create(product((other) => other - id))))
}

/** `sodium-native` does not export this operation, so it uses `BigInt`, as the library does. */
function times(a: Uint8Array, b: Uint8Array): Uint8Array {
  return Fn.toBytes(Fn.mul(Fn.fromBytes(a), Fn.fromBytes(b)))
}

function scalarOf(id: number): Uint8Array {
  return Fn.toBytes(BigInt(id))
}

function hash(...parts: readonly (string | Uint8Array)[]): Buffer {
  const sum = createHash('sha512')
  for (const part of parts) sum.update(part)
  return sum.digest()
}
