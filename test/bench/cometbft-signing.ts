/**
 * How long a CometBFT node has waited for its signer, whichever it has. It dates a vote just before it asks for the signature, and writes the signed vote
 * into its write-ahead log with the time.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Message } from '../../node-runtime/src/daemon/engines/cometbft/fields.ts'

/** A checksum and a length. */
const HEAD_BYTES = 8
/** Field numbers, from the outer message to the inner one. */
const RECORD = { time: [1], received: [2, 2] } as const
const RECEIVED = { peer: 2, voteTime: [1, 6, 1, 5] } as const

/** In ms, for each vote since `sinceMs` (Unix time). */
export function signingTimes(home: string, sinceMs: number): readonly number[] {
  const times: number[] = []
  for (const record of recordsOf(readFileSync(join(home, 'data/cs.wal/wal')))) {
    const received = inner(record, RECORD.received)
    const askedAt = unixMs(inner(received, RECEIVED.voteTime))
    if (!received.has(RECEIVED.peer) && askedAt >= sinceMs) times.push(unixMs(inner(record, RECORD.time)) - askedAt)
  }
  return times
}

function* recordsOf(log: Buffer): Iterable<Message> {
  for (let at = 0; at + HEAD_BYTES <= log.length;) {
    const end = at + HEAD_BYTES + log.readUInt32BE(at + HEAD_BYTES / 2)
    if (end > log.length) return
    yield new Message(log.subarray(at + HEAD_BYTES, end))
    at = end
  }
}

/** Empty when a field is missing. */
function inner(message: Message, path: readonly number[]): Message {
  return path.reduce((outer, number) => new Message(outer.bytes(number)), message)
}

function unixMs(time: Message): number {
  return time.integer(1) * 1_000 + time.integer(2) / 1e6
}
