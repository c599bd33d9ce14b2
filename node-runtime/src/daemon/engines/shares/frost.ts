/**
 * The cryptography of key shares: FROST(Ed25519, SHA-512) of RFC 9591. The result is an ordinary Ed25519 signature.
 */

import { hkdfSync, randomBytes } from 'node:crypto'
import { toHex } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { NodeId } from '@baton/shared/base/ids'
import type { Share, Signers } from '@baton/shared/core/mastership/signer/shares/ports'
import type { ShareEntry } from '@baton/shared/formats/share-messages'
import { ed25519, ed25519_FROST } from '@noble/curves/ed25519.js'
import { isSignedBy, publicKeyOf as publicKeyOfSeed, signerOf } from '../cometbft/key.ts'
import { type Commitment, identifierOf, librarySigner } from './frost-library.ts'
import { loadSodium, type Sodium, sodiumSigner } from './frost-sodium.ts'
import { SHARE_FORMAT, type ShareFile } from './share-file.ts'

const POINT_BYTES = 32
const SIGNATURE_BYTES = 64
const SPLIT_CHARACTERS = 16
const bytesOf = (text: string) => new Uint8Array(Buffer.from(text, 'hex'))

/**
 * Splits the validator's key, as a trusted dealer, into one share file for each node.
 * @param seed the private key of RFC 8032
 */
export function splitKey(seed: Uint8Array, nodes: readonly NodeId[], threshold: number): readonly ShareFile[] {
  const scalar = ed25519.Point.Fn.toBytes(ed25519.utils.getExtendedPublicKey(seed).scalar)
  const dealt = ed25519_FROST.trustedDealer({ min: threshold, max: nodes.length }, undefined, scalar)
  // Derive the voucher keys from the seed, so that they are the same in every split. Holders can then verify each
  // other's entries while the shares are being renewed.
  const voucherKeys = nodes.map((node) => new Uint8Array(hkdfSync('sha512', seed, '', `baton voucher ${node}`, 32)))
  const shared = {
    createdAt: new Date().toISOString(),
    commitments: dealt.public.commitments.map(toHex),
    holders: nodes.map((node, at) => ({
      node,
      publicShare: toHex(dealt.public.verifyingShares[identifierOf(at + 1)]!),
      voucherKey: toHex(ed25519.getPublicKey(voucherKeys[at]!)),
    })),
  }
  return nodes.map((node, at) => ({
    format: SHARE_FORMAT,
    node,
    ...shared,
    secret: {
      share: toHex(dealt.secretShares[identifierOf(at + 1)]!.signingShare),
      voucherKey: toHex(voucherKeys[at]!),
    },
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
  return shareWith(loadSodium(), file)
}

/** @param sodium null: the FROST library does all arithmetic */
export function shareWith(sodium: Sodium | null, file: ShareFile): Share {
  const holders = file.holders.map(({ node }) => node)
  const idOf = (node: string) => holders.indexOf(node as NodeId) + 1
  const group = {
    commitments: file.commitments.map(bytesOf),
    publicShares: file.holders.map(({ publicShare }) => bytesOf(publicShare)),
  }
  const [id, secret] = [idOf(file.node), bytesOf(file.secret.share)]
  const library = librarySigner(group, id, secret)
  const signer = sodium === null ? library : sodiumSigner(sodium, group, id, secret)
  const voucherKeys = new Map(file.holders.map(({ node, voucherKey }) => [node, bytesOf(voucherKey)]))
  const voucherSeed = Buffer.from(file.secret.voucherKey, 'hex')
  if (!publicKeyOfSeed(voucherSeed).equals(voucherKeys.get(file.node)!))
    throw new Error('the key for vouchers does not fit')
  const { sign: signVoucher, verify } = plainSignatures(sodium, voucherSeed)
  const listOf = (signers: Signers): readonly Commitment[] =>
    Object.entries(signers).map(([node, commitment]) => ({ id: idOf(node), ...pointsOf(commitment) }))
  const textOf = ({ chain, height, round, step, content, block, token }: ShareEntry) =>
    Buffer.from(JSON.stringify([chain, height, round, step, content, block, token.generation, token.epoch]))

  return {
    split: splitOf(file),
    threshold: file.commitments.length,
    holders,
    nonce() {
      const { hiding, binding, sign } = signer.commit(randomBytes)
      return {
        commitment: toHex(hiding) + toHex(binding),
        sign: (signers, text) => orNull(() => toHex(sign(listOf(signers), text))),
      }
    },
    isCommitment: (commitment) => orNull(() => Object.values(pointsOf(commitment)).every(isPoint)) === true,
    combine(signers, text, parts) {
      const partOf = (node: string) => bytesOf(parts[node] ?? '')
      const signature = orNull(() => signer.aggregate(listOf(signers), text, Object.keys(signers).map(partOf)))
      if (signature !== null) return { signature: toHex(signature) }
      const isValidPart = (node: string) =>
        orNull(() => library.isValidPart(listOf(signers), text, idOf(node), partOf(node))) === true
      return { liars: holders.filter((node) => node !== file.node && node in parts && !isValidPart(node)) }
    },
    isSignature: (signature, text) => verify(bytesOf(signature), text, group.commitments[0]!),
    vouch: (entry) => toHex(signVoucher(textOf(entry))),
    isVouched: ({ entry, by, voucher }) =>
      voucherKeys.has(by) && verify(bytesOf(voucher), textOf(entry), voucherKeys.get(by)!),
  }

  function isPoint(bytes: Uint8Array): boolean {
    if (sodium !== null) return sodium.crypto_core_ed25519_is_valid_point(bytes)
    const point = ed25519.Point.fromBytes(bytes)
    return !point.is0() && point.isTorsionFree()
  }
}

/** Ordinary Ed25519 signatures, for vouchers. libsodium takes less than half the time of OpenSSL. */
function plainSignatures(sodium: Sodium | null, seed: Buffer) {
  if (sodium === null) return { sign: signerOf(seed), verify: isSignedBy }
  const pair = Buffer.concat([seed, publicKeyOfSeed(seed)])
  return {
    sign(text: Uint8Array): Uint8Array {
      const signature = new Uint8Array(SIGNATURE_BYTES)
      sodium.crypto_sign_detached(signature, text, pair)
      return signature
    },
    verify: (signature: Uint8Array, text: Uint8Array, publicKey: Uint8Array) =>
      signature.length === SIGNATURE_BYTES && sodium.crypto_sign_verify_detached(signature, text, publicKey),
  }
}

function pointsOf(commitment: string): Omit<Commitment, 'id'> {
  const bytes = bytesOf(commitment)
  if (bytes.length !== 2 * POINT_BYTES) throw new RangeError('a commitment has two points')
  return { hiding: bytes.slice(0, POINT_BYTES), binding: bytes.slice(POINT_BYTES) }
}

/**
 * Returns null in place of an exception. FROST throws on any malformed value, and the values come from
 * other nodes.
 */
function orNull<Value>(compute: () => Value): Value | null {
  try {
    return compute()
  } catch {
    return null
  }
}
