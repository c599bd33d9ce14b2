/** SG15: gives signed votes to a CometBFT node. Its RPC takes none, so this connects as a peer, sends them and leaves. */
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { connect } from 'node:net'
import { lookup } from '../../../../platform/program/name-lookups.ts'
import type { Address } from '../../../../platform/sockets/address.ts'
import { bytesField, type Field, Message, messageOf, textField, varintField } from '../fields.ts'
import { Channel } from './channel.ts'
import { secretConnection } from './secret-connection.ts'

const LIMIT_MS = 5_000
/** The fields of `DefaultNodeInfo` that are not the same as the node's own. */
const INFO = { id: 2, address: 3, channels: 6, moniker: 7 } as const
const ID_BYTES = 20
const VOTE_CHANNEL = 0x22
/** The field `vote` of a consensus message. */
const VOTE_MESSAGE = 6
const PACKET = { ping: 1, pong: 2, message: 3 } as const
/** The default of `max_packet_msg_payload_size`. */
const PAYLOAD_BYTES = 1_024

/**
 * @param votes encoded and signed. The node verifies them like those of any peer.
 * @throws Error if the node does not take this peer
 */
export async function handVotes(address: Address, votes: readonly Uint8Array[]): Promise<void> {
  const socket = connect({ ...address, lookup, signal: AbortSignal.timeout(LIMIT_MS) })
  try {
    await once(socket, 'connect')
    socket.on('error', () => undefined)
    let id = ''
    const channel = await secretConnection(Channel.of(socket), (publicKey) => {
      id = createHash('sha256').update(publicKey).digest().subarray(0, ID_BYTES).toString('hex')
    })
    // The node takes only a peer with its own chain id and protocol versions.
    const same = new Message(await channel.receive()).fields.filter(({ number }) => !isOwn(number))
    const own = [
      textField(INFO.id, id),
      textField(INFO.address, `0.0.0.0:${socket.localPort}`),
      bytesField(INFO.channels, Uint8Array.of(VOTE_CHANNEL)),
      textField(INFO.moniker, 'baton'),
    ]
    channel.send(messageOf([...same, ...own].sort((a, b) => a.number - b.number)))
    for (const vote of votes) for (const packet of packetsOf(vote)) channel.send(messageOf([packet]))
    // The node handles packets in order, so its pong shows that it has the votes.
    channel.send(messageOf([bytesField(PACKET.ping, new Uint8Array(0))]))
    while (!new Message(await channel.receive()).has(PACKET.pong));
  } finally {
    socket.destroy()
  }
}

function isOwn(number: number): boolean {
  return Object.values<number>(INFO).includes(number)
}

function* packetsOf(vote: Uint8Array): Generator<Field> {
  const message = messageOf([bytesField(VOTE_MESSAGE, messageOf([bytesField(1, vote)]))])
  for (let at = 0; at < message.length; at += PAYLOAD_BYTES) {
    const isLast = at + PAYLOAD_BYTES >= message.length
    const data = bytesField(3, message.subarray(at, at + PAYLOAD_BYTES))
    yield bytesField(PACKET.message, messageOf([varintField(1, VOTE_CHANNEL), varintField(2, Number(isLast)), data]))
  }
}
