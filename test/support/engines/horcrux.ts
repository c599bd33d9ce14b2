/** Shards in the format of Horcrux 3: Shamir shares of the key's scalar, little-endian, and the public key in protobuf. */
import { randomBytes } from 'node:crypto'
import { ed25519 } from '@noble/curves/ed25519.js'

const { Fn } = ed25519.Point

/** @param key the text of a `priv_validator_key.json` */
export function horcruxShards(key: string, threshold: number, count: number): readonly string[] {
  const pair = Buffer.from(JSON.parse(key).priv_key.value, 'base64')
  const random = () => Fn.create(BigInt(`0x${randomBytes(48).toString('hex')}`))
  const { scalar } = ed25519.utils.getExtendedPublicKey(pair.subarray(0, 32))
  const highestFirst = [...Array.from({ length: threshold - 1 }, random), scalar]
  const pubKey = Buffer.concat([Buffer.of(0x0a, 32), pair.subarray(32)]).toString('base64')
  return Array.from({ length: count }, (_, at) => {
    const value = highestFirst.reduce((sum, coefficient) => Fn.create(sum * BigInt(at + 1) + coefficient))
    return JSON.stringify({ pubKey, privateShard: Buffer.from(Fn.toBytes(value)).toString('base64'), id: at + 1 })
  })
}
