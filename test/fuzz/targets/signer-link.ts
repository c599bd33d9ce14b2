/** The stream between signer and CometBFT node: messages with their lengths, and the secret connection. */
import assert from 'node:assert/strict'
import { PassThrough } from 'node:stream'
import {
  Channel,
  ChannelClosed,
  MESSAGE_BYTES,
} from '../../../node-runtime/src/daemon/engines/cometbft/link/channel.ts'
import { secretConnection } from '../../../node-runtime/src/daemon/engines/cometbft/link/secret-connection.ts'
import { piecesOf, streamOf } from '../target.ts'

export function seeds() {
  const hello = Buffer.concat([Uint8Array.of(34, 10, 32), Buffer.alloc(32, 9), Buffer.alloc(1_044)])
  return [
    hello,
    Uint8Array.of(2, 0x3a, 0, 0x80, 1, ...Buffer.alloc(128)),
    '\0\x40\x01a message',
    '\x04\x50\x01a message',
  ]
}

export async function check(input: Buffer): Promise<void> {
  assert.deepEqual(await messagesIn(reading(piecesOf(input))), await messagesIn(reading([input])))
  await assert.rejects(secretConnection(reading(piecesOf(input))), Error)
  if (input.length >= 3) await changeOneByte(input.readUInt16BE(), input[2]!, piecesOf(input).slice(0, 3))
}

/** The stream ends after the pieces. */
function reading(pieces: readonly Buffer[]): Channel {
  return channelOf(streamOf(pieces), () => undefined)
}

function channelOf(stream: AsyncIterable<Buffer>, write: (bytes: Uint8Array) => void): Channel {
  const pieces = stream[Symbol.asyncIterator]()
  const more = async () => {
    const { done, value } = await pieces.next()
    if (done) throw new ChannelClosed()
    return value
  }
  return new Channel(more, write)
}

/** Until the channel fails. The first 100 are enough. */
async function messagesIn(channel: Channel, bytesMax = MESSAGE_BYTES): Promise<readonly Buffer[]> {
  const messages: Buffer[] = []
  while (messages.length < 100) {
    const message = await channel.receive(bytesMax).catch((error) => assert.ok(error instanceof Error))
    if (message === undefined) break
    assert.ok(message.length <= bytesMax)
    messages.push(Buffer.from(message))
  }
  return messages
}

/** Between two real ends, a changed byte may end the connection, but changes no message. */
async function changeOneByte(place: number, mask: number, messages: readonly Buffer[]): Promise<void> {
  const [there, back] = [new PassThrough(), new PassThrough()]
  let written = 0
  let isChanged = false
  const sending = channelOf(back, (bytes) => {
    const copy = Buffer.from(bytes)
    const at = place - written
    written += copy.length
    if (mask !== 0 && at >= 0 && at < copy.length) isChanged = copy.writeUInt8(copy[at]! ^ mask, at) > 0
    there.write(copy)
  })
  const send = async () => {
    const secret = await secretConnection(sending)
    for (const message of messages) secret.send(message)
  }
  const receive = async () => {
    // A changed length makes this end wait for more, until the time limit of the real link.
    const limit = setImmediate(() => setImmediate(() => back.end()))
    const secret = await secretConnection(channelOf(there, (bytes) => back.writable && back.write(bytes)))
    clearImmediate(limit)
    return messagesIn(secret, 2 ** 20)
  }
  const [, received] = await Promise.allSettled([
    send().finally(() => there.end()),
    receive().finally(() => back.end()),
  ])
  const arrived = received.status === 'fulfilled' ? received.value : []
  assert.deepEqual(arrived, isChanged ? messages.slice(0, arrived.length) : messages)
}
