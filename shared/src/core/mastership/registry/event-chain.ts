/** RG11: hash-chains the event log, so that a reader notices when an event that it has read is changed or removed. */
import { encodeCanonical } from '../../../base/codec/cbor.ts'
import type { Hash, Jws, UnixMs } from '../../../base/ids.ts'
import type { HashFunction } from '../../../base/step.ts'

export interface ChainedEvent {
  /** From 1, without gaps. */
  readonly seq: number
  readonly at: UnixMs
  /** Plain JSON data. */
  readonly event: unknown
  /** Hash of the previous event; `CHAIN_START` for the first. */
  readonly previous: Hash
  /** Over `previous`, `seq`, `at` and `event`, in canonical CBOR. */
  readonly hash: Hash
}

/** Events in a row, as a node keeps them. `head` is the authority's `EventHead` for the last one, so that no node can invent events. */
export interface EventPage {
  readonly events: readonly ChainedEvent[]
  readonly head: Jws
}

export const CHAIN_START = '0'.repeat(64) as Hash

/** `event` must be plain data that survives a round trip through JSON. */
export function chainEvent(
  hash: HashFunction,
  last: { readonly seq: number; readonly hash: Hash },
  at: UnixMs,
  event: unknown,
): ChainedEvent {
  const seq = last.seq + 1
  return { seq, at, event, previous: last.hash, hash: hash(encodeCanonical([last.hash, seq, at, event])) }
}

/** The number of the first event that does not match the chain; null when all match. */
export function brokenLink(
  hash: HashFunction,
  events: readonly ChainedEvent[],
  from: { readonly seq: number; readonly hash: Hash } = { seq: 0, hash: CHAIN_START },
): number | null {
  let last = from
  for (const each of events) {
    const expected = chainEvent(hash, last, each.at, each.event)
    if (each.seq !== expected.seq || each.previous !== expected.previous || each.hash !== expected.hash) {
      return expected.seq
    }
    last = each
  }
  return null
}
