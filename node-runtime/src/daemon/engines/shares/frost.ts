/**
 * The cryptography of key shares: FROST(Ed25519, SHA-512) of RFC 9591, from `@noble/curves`. The result is an ordinary
 * Ed25519 signature.
 */
import { createHash, createPrivateKey, createPublicKey, hkdfSync, sign, verify } from 'node:crypto'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { NodeId } from '@baton/shared/base/ids'
import type { Share, Signers } from '@baton/shared/core/mastership/signer/shares/ports'
import type { ShareEntry } from '@baton/shared/formats/share-messages'
import { createFROST, type FROST } from '@noble/curves/abstract/frost.js'
import { ed25519, ed25519_FROST } from '@noble/curves/ed25519.js'
import { SHARE_FORMAT, type ShareFile } from './share-file.ts'
import { sodiumPoint } from './sodium-point.ts'

const POINT_BYTES = 32
const SPLIT_CHARACTERS = 16
const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString('hex')
const bytesOf = (text: string) => new Uint8Array(Buffer.from(text, 'hex'))

const nativePoint = sodiumPoint()
const Point = nativePoint ?? ed25519.Point
export const frost: FROST =
  nativePoint === null
    ? ed25519_FROST
    : createFROST({
        name: 'FROST-ED25519-SHA512-v1',
        Point: nativePoint,
        hash: (bytes) => new Uint8Array(createHash('sha512').update(bytes).digest()),
        H2: '',
      })

/**
 * Splits the validator's key, as a trusted dealer, into one share file for each node.
 * @param seed the private key of RFC 8032
 */
export function splitKey(seed: Uint8Array, nodes: readonly NodeId[], threshold: number): readonly ShareFile[] {
  const scalar = ed25519.Point.Fn.toBytes(ed25519.utils.getExtendedPublicKey(seed).scalar)
  const dealt = frost.trustedDealer({ min: threshold, max: nodes.length }, undefined, scalar)
  // Derive the voucher keys from the seed, so that they are the same in every split. Holders can then verify each
  // other's entries while the shares are being renewed.
  const voucherKeys = nodes.map((node) => new Uint8Array(hkdfSync('sha512', seed, '', `baton voucher ${node}`, 32)))
  const shared = {
    createdAt: new Date().toISOString(),
    commitments: dealt.public.commitments.map(hex),
    holders: nodes.map((node, at) => ({
      node,
      publicShare: hex(dealt.public.verifyingShares[identifierAt(at)]!),
      voucherKey: hex(ed25519.getPublicKey(voucherKeys[at]!)),
    })),
  }
  return nodes.map((node, at) => ({
    format: SHARE_FORMAT,
    node,
    ...shared,
    secret: { share: hex(dealt.secretShares[identifierAt(at)]!.signingShare), voucherKey: hex(voucherKeys[at]!) },
  }))
}

/**
 * The id of a split: a hash of the public fields that all its share files have in common. A file with a changed public
 * field therefore belongs to another split.
 */
export function splitOf({ createdAt, commitments, holders }: ShareFile): string {
  const listed = holders.map(({ node, publicShare, voucherKey }) => [node, publicShare, voucherKey])
  return sha256(Buffer.from(JSON.stringify([createdAt, commitments, listed]))).slice(0, SPLIT_CHARACTERS)
}

export function publicKeyOf({ commitments }: ShareFile): Uint8Array {
  return bytesOf(commitments[0]!)
}

/**
 * Turns a share file into the `Share` that the core signs with. The secret values stay inside its closures.
 * @throws Error if the file's secret values do not match its public values
 */
export function shareOf(file: ShareFile): Share {
  const holders = file.holders.map(({ node }) => node)
  const idOf = (node: string) => identifierAt(holders.indexOf(node as NodeId))
  const [split, threshold] = [splitOf(file), file.commitments.length]
  const secret = { identifier: idOf(file.node), signingShare: bytesOf(file.secret.share) }
  const group = {
    signers: { min: threshold, max: holders.length },
    commitments: file.commitments.map(bytesOf),
    verifyingShares: Object.fromEntries(file.holders.map((one) => [idOf(one.node), bytesOf(one.publicShare)])),
  } as Parameters<FROST['aggregate']>[0]
  frost.validateSecret(secret, group)
  const jwk = (x: string) => ({ kty: 'OKP', crv: 'Ed25519', x: Buffer.from(x, 'hex').toString('base64url') })
  const publicOf = (x: string) => createPublicKey({ key: jwk(x), format: 'jwk' })
  const voucherKeys = new Map(file.holders.map(({ node, voucherKey }) => [node, publicOf(voucherKey)]))
  const d = Buffer.from(file.secret.voucherKey, 'hex').toString('base64url')
  const ownVoucherKey = createPrivateKey({
    key: { ...voucherKeys.get(file.node)!.export({ format: 'jwk' }), d },
    format: 'jwk',
  })
  const validator = publicOf(file.commitments[0]!)
  const listOf = (signers: Signers) =>
    Object.entries(signers).map(([node, commitment]) => {
      const [hiding, binding] = pointsOf(commitment)
      return { identifier: idOf(node), hiding, binding }
    }) as Parameters<FROST['aggregate']>[1]
  const textOf = ({ chain, height, round, step, content, block, token }: ShareEntry) =>
    Buffer.from(JSON.stringify([chain, height, round, step, content, block, token.generation, token.epoch]))

  const share: Share = {
    split,
    threshold,
    holders,
    nonce() {
      const { nonces, commitments } = frost.commit(secret)
      return {
        commitment: hex(commitments.hiding) + hex(commitments.binding),
        sign: (signers, text) => orNull(() => hex(frost.signShare(secret, group, nonces, listOf(signers), text))),
      }
    },
    isCommitment: (commitment) => orNull(() => pointsOf(commitment).map((one) => Point.fromBytes(one))) !== null,
    combine(signers, text, parts) {
      const byId = Object.fromEntries(Object.entries(parts).map(([node, part]) => [idOf(node), bytesOf(part)]))
      const signature = orNull(() => frost.aggregate(group, listOf(signers), text, byId))
      if (signature !== null && verify(null, text, validator, signature)) return { signature }
      const isValidPart = (node: string) =>
        orNull(() => frost.verifyShare(group, listOf(signers), text, idOf(node), byId[idOf(node)]!)) === true
      return { liars: holders.filter((node) => node !== file.node && node in parts && !isValidPart(node)) }
    },
    vouch: (entry) => hex(sign(null, textOf(entry), ownVoucherKey)),
    isVouched({ entry, by, voucher }) {
      const key = voucherKeys.get(by)
      return key !== undefined && verify(null, textOf(entry), key, bytesOf(voucher))
    },
  }
  if (createPublicKey(ownVoucherKey).equals(voucherKeys.get(file.node)!)) return share
  throw new Error('the key for vouchers does not fit')
}

function pointsOf(commitment: string): readonly [Uint8Array, Uint8Array] {
  const bytes = bytesOf(commitment)
  if (bytes.length !== 2 * POINT_BYTES) throw new RangeError('a commitment has two points')
  return [bytes.slice(0, POINT_BYTES), bytes.slice(POINT_BYTES)]
}

function identifierAt(place: number): string {
  return frost.Identifier.fromNumber(place + 1)
}

/**
 * Returns null in place of an exception. The FROST library throws on any malformed value, and the values come from
 * other nodes.
 */
function orNull<Value>(compute: () => Value): Value | null {
  try {
    return compute()
  } catch {
    return null
  }
}
