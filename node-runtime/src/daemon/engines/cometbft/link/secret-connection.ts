/**
 * CometBFT's SecretConnection, which it speaks with its peers, and with a signer over TCP. It encrypts, but does not tell who is on the other side: CometBFT makes a new
 * identity at each start, and accepts any.
 */
import {
  createCipheriv,
  createDecipheriv,
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
  hkdfSync,
  type KeyObject,
  sign,
  verify,
} from 'node:crypto'
import { bytesField, Message, messageOf } from '../fields.ts'
import { Channel } from './channel.ts'
import { Transcript } from './merlin.ts'

const KEY_BYTES = 32
const CIPHER = 'chacha20-poly1305'
/** Every frame has the same size: the length of its data, the data with padding, and the tag. */
const LENGTH_BYTES = 4
const DATA_BYTES = 1_024
const TAG_BYTES = 16

/**
 * Both sides do the same.
 * @param onIdentity gets the public key under which the other side knows this one
 * @throws Error when the other side does not complete the handshake
 */
export async function secretConnection(plain: Channel, onIdentity?: (publicKey: Uint8Array) => void): Promise<Channel> {
  const { publicKey, privateKey } = generateKeyPairSync('x25519')
  const own = bytesOf(publicKey)
  plain.send(messageOf([bytesField(1, own)]))
  const other = new Message(await plain.receive()).bytes(1)
  // OpenSSL refuses points of small order.
  const secret = diffieHellman({ privateKey, publicKey: keyOf('X25519', other) })
  const isLower = Buffer.compare(own, other) < 0

  const purpose = 'TENDERMINT_SECRET_CONNECTION_KEY_AND_CHALLENGE_GEN'
  const keys = Buffer.from(hkdfSync('sha256', secret, '', purpose, 2 * KEY_BYTES))
  const [toLower, toUpper] = [keys.subarray(0, KEY_BYTES), keys.subarray(KEY_BYTES)]
  const channel = new Channel(opener(plain, isLower ? toLower : toUpper), sealer(plain, isLower ? toUpper : toLower))

  const transcript = new Transcript('TENDERMINT_SECRET_CONNECTION_TRANSCRIPT_HASH')
  transcript.append('EPHEMERAL_LOWER_PUBLIC_KEY', isLower ? own : other)
  transcript.append('EPHEMERAL_UPPER_PUBLIC_KEY', isLower ? other : own)
  transcript.append('DH_SECRET', secret)
  const identity = await exchangeProofs(channel, transcript.challenge('SECRET_CONNECTION_MAC', KEY_BYTES))
  onIdentity?.(identity)
  return channel
}

/** With a new key, which it returns: that of the validator signs votes and proposals only. */
async function exchangeProofs(channel: Channel, challenge: Uint8Array): Promise<Uint8Array> {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519')
  const identity = messageOf([bytesField(1, bytesOf(publicKey))])
  channel.send(messageOf([bytesField(1, identity), bytesField(2, sign(null, challenge, privateKey))]))
  const proof = new Message(await channel.receive())
  const other = keyOf('Ed25519', new Message(proof.bytes(1)).bytes(1))
  if (!verify(null, challenge, other, proof.bytes(2))) throw new Error('the handshake has a wrong signature')
  return bytesOf(publicKey)
}

function sealer(plain: Channel, key: Uint8Array): (bytes: Uint8Array) => void {
  const nonce = nonces()
  return (bytes) => {
    for (let at = 0; at < bytes.length; at += DATA_BYTES) {
      const data = bytes.subarray(at, at + DATA_BYTES)
      const frame = Buffer.alloc(LENGTH_BYTES + DATA_BYTES)
      frame.writeUInt32LE(data.length)
      frame.set(data, LENGTH_BYTES)
      const cipher = createCipheriv(CIPHER, key, nonce(), { authTagLength: TAG_BYTES })
      plain.write(Buffer.concat([cipher.update(frame), cipher.final(), cipher.getAuthTag()]))
    }
  }
}

function opener(plain: Channel, key: Uint8Array): () => Promise<Uint8Array> {
  const nonce = nonces()
  return async () => {
    const sealed = await plain.read(LENGTH_BYTES + DATA_BYTES + TAG_BYTES)
    const cipher = createDecipheriv(CIPHER, key, nonce(), { authTagLength: TAG_BYTES })
    cipher.setAuthTag(sealed.subarray(-TAG_BYTES))
    const frame = Buffer.concat([cipher.update(sealed.subarray(0, -TAG_BYTES)), cipher.final()])
    const length = frame.readUInt32LE()
    if (length > DATA_BYTES) throw new Error(`a frame claims ${length} bytes`)
    return frame.subarray(LENGTH_BYTES, LENGTH_BYTES + length)
  }
}

/** Counts the frames of one direction. */
function nonces(): () => Buffer {
  let count = 0n
  return () => {
    const nonce = Buffer.alloc(12)
    nonce.writeBigUInt64LE(count++, 4)
    return nonce
  }
}

function bytesOf(key: KeyObject): Buffer {
  return key.export({ type: 'spki', format: 'der' }).subarray(-KEY_BYTES)
}

function keyOf(crv: 'X25519' | 'Ed25519', bytes: Uint8Array): KeyObject {
  if (bytes.length !== KEY_BYTES) throw new Error(`the handshake has no ${crv} key`)
  return createPublicKey({ key: { kty: 'OKP', crv, x: Buffer.from(bytes).toString('base64url') }, format: 'jwk' })
}
