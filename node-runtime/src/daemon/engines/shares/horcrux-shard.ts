/**
 * SH6: makes a share from a shard of Horcrux. Both are Shamir shares of the key's scalar at 1, 2, 3 and so on. A share
 * also has the commitments to the polynomial, which follow from the public values of the shards.
 */

import { hkdfSync } from 'node:crypto'
import { toHex } from '@baton/shared/base/crypto/bytes'
import { BatonError } from '@baton/shared/base/errors'
import type { NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { ShardMessage } from '@baton/shared/formats/share-messages'
import { ed25519 } from '@noble/curves/ed25519.js'
import * as z from 'zod'
import { publicKeyOf } from '../cometbft/key.ts'
import { shardPublicKey } from '../cometbft/key-formats.ts'
import { HOLDERS_LEAST, SHARE_FORMAT, type ShareFile } from './share-file.ts'

export type PublicShard = Pick<ShardMessage, 'index' | 'publicShare' | 'voucherKey'>

export interface Shard extends PublicShard {
  readonly publicKey: Uint8Array
  readonly secret: ShareFile['secret']
}

const { Point } = ed25519
const { Fn } = Point
const schema = z.object({ privateShard: z.base64(), id: z.int().min(1).max(LIMITS.nodesPerCluster) })

/** @throws BatonError CONFIG_INVALID, which quotes nothing of the secret text */
export function readShard(text: string, path: string): Shard {
  const publicKey = shardPublicKey(text, path)
  try {
    const { privateShard, id } = schema.parse(JSON.parse(text))
    const share = Buffer.from(privateShard, 'base64')
    // Derived, so that a new host with the backup of this shard takes the place of a lost one.
    const voucherSeed = Buffer.from(hkdfSync('sha512', share, '', 'baton voucher', 32))
    return {
      index: id,
      publicKey,
      publicShare: Point.BASE.multiply(Fn.fromBytes(share)).toHex(),
      voucherKey: toHex(publicKeyOf(voucherSeed)),
      secret: { share: toHex(share), voucherKey: toHex(voucherSeed) },
    }
  } catch {
    throw new BatonError('CONFIG_INVALID', `${path} is no shard of Horcrux 3, or is damaged`, {
      remedy:
        'name CHAIN_shard.json of one cosigner. Convert the files of an earlier version with horcrux config migrate',
    })
  }
}

/**
 * The share of `node`, or why these shards make no split.
 * @param shards the public values of every node, including `node`
 */
export function shareFromShards(
  node: NodeId,
  own: Shard,
  shards: ReadonlyMap<NodeId, PublicShard>,
): ShareFile | string {
  const sorted = [...shards].sort(([, a], [, b]) => a.index - b.index)
  if (sorted.length < HOLDERS_LEAST || sorted.some(([, { index }], at) => index !== at + 1)) {
    const given = sorted.map(([name, { index }]) => `${name} has shard ${index}`).join(', ')
    return `each of at least ${HOLDERS_LEAST} nodes needs the shard of another cosigner, from 1 on, and ${given}`
  }
  const commitments = commitmentsThrough([toHex(own.publicKey), ...sorted.map(([, { publicShare }]) => publicShare)])
  if (commitments === null || commitments.length >= sorted.length || 2 * commitments.length <= sorted.length)
    return 'the shards are not of one key and one run of Horcrux, or their threshold is no majority that can lose a host'
  const holders = sorted.map(([name, { publicShare, voucherKey }]) => ({ node: name, publicShare, voucherKey }))
  // The date is part of the split's id, on which all nodes must agree.
  return { format: SHARE_FORMAT, node, createdAt: new Date(0).toISOString(), commitments, holders, secret: own.secret }
}

/**
 * The coefficients, times the base point, of the polynomial of the lowest degree that has these values at 0, 1, 2 and so
 * on. Null if a value is no point of the subgroup.
 */
function commitmentsThrough(values: readonly string[]): string[] | null {
  let points: (typeof Point.BASE)[]
  try {
    points = values.map((value) => Point.fromHex(value))
  } catch {
    return null
  }
  if (!points.every((point) => point.isTorsionFree())) return null
  const coefficients = points.map(() => Point.ZERO)
  for (const [x, point] of points.entries()) {
    for (const [degree, factor] of lagrangeBasis(x, points.length).entries())
      coefficients[degree] = coefficients[degree]!.add(point.multiplyUnsafe(factor))
  }
  return coefficients.slice(0, coefficients.findLastIndex((one) => !one.is0()) + 1).map((one) => one.toHex())
}

/** The coefficients of the polynomial that is 1 at `x`, and 0 at the other whole numbers below `count`. */
function lagrangeBasis(x: number, count: number): readonly bigint[] {
  let basis = [1n]
  for (let root = 0; root < count; root++) {
    if (root === x) continue
    const before = basis
    const divisor = Fn.create(BigInt(x - root))
    basis = [...before, 0n].map((same, at) => Fn.div(Fn.create((before[at - 1] ?? 0n) - BigInt(root) * same), divisor))
  }
  return basis
}
