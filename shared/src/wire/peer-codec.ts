/** Encodes peer messages: one canonical CBOR array `[number of the type, …fields]` each, within `limits.ts`. */

import { assert } from '../base/assert.ts'
import { encodeCanonical } from '../base/codec/cbor.ts'
import { decodeFields } from '../base/codec/decode-fields.ts'
import { type FieldReader, MalformedField } from '../base/codec/field-reader.ts'
import { LIMITS } from '../base/limits.ts'
import { PEER_PROTOCOL, type PeerMessage } from '../formats/peer-messages.ts'
import { type FormatsBefore, PEER_MESSAGES_BEFORE } from './peer-messages-before.ts'
import { type MessageFormat, PEER_MESSAGES, type PeerFormats } from './peer-messages-codec.ts'

export type DecodedPeer =
  | { readonly ok: true; readonly message: PeerMessage }
  | { readonly ok: false; readonly code: 'PEER_MALFORMED'; readonly why: string }

/** Has the formats of each supported version (PV2). */
export interface PeerCodec {
  /** Null when this version lacks the message, which is then not sent. */
  encode(version: number, message: PeerMessage): Uint8Array | null
  decode(version: number, frame: Uint8Array): DecodedPeer
}

/** The table key guarantees that a format is applied only to messages of its own type. */
type AnyFormat = MessageFormat<PeerMessage>
interface FormatTable {
  readonly byType: ReadonlyMap<string, AnyFormat>
  readonly byNumber: ReadonlyMap<number, AnyFormat>
}

/** @param before formats of an older version and of all versions below it, where they differ */
export function peerCodec(
  range: { readonly min: number; readonly max: number },
  formats: PeerFormats,
  before: { readonly [version: number]: FormatsBefore },
): PeerCodec {
  const tables = new Map<number, FormatTable>()
  let current: Record<string, AnyFormat | null> = { ...(formats as unknown as Record<string, AnyFormat>) }
  for (let version = range.max; version >= range.min; version--) {
    current = { ...current, ...(before[version] as Record<string, AnyFormat | null> | undefined) }
    const known = Object.entries(current).flatMap(([type, format]) =>
      format === null ? [] : [[type, format] as const],
    )
    tables.set(version, {
      byType: new Map(known),
      byNumber: new Map(known.map(([, format]) => [format.number, format])),
    })
  }
  const tableOf = (version: number): FormatTable => {
    const table = tables.get(version)
    assert(table !== undefined, `PV1: version ${version} of the peer protocol was never agreed`)
    return table
  }
  return {
    encode(version, message) {
      const format = tableOf(version).byType.get(message.t)
      return format === undefined ? null : encodeCanonical([format.number, ...format.write(message)])
    },
    decode(version, frame) {
      if (frame.length > LIMITS.peerFrameBytes) return malformed(`a frame of ${frame.length} bytes`)
      const { byNumber } = tableOf(version)
      const decoded = decodeFields(frame, (fields) => readMessage(byNumber, fields))
      return decoded.ok ? { ok: true, message: decoded.value } : malformed(decoded.why)
    },
  }
}

const CODEC = peerCodec(PEER_PROTOCOL, PEER_MESSAGES, PEER_MESSAGES_BEFORE)

/** Encodes in the agreed version. Null when that version lacks the message (PV2). */
export function encodePeerAs(version: number, message: PeerMessage): Uint8Array | null {
  return CODEC.encode(version, message)
}

/** Checks every field of a peer's frame, but neither signatures nor meaning. Never throws. */
export function decodePeer(frame: Uint8Array, version: number = PEER_PROTOCOL.max): DecodedPeer {
  return CODEC.decode(version, frame)
}

function readMessage(byNumber: ReadonlyMap<number, AnyFormat>, fields: FieldReader): PeerMessage {
  const number = fields.count()
  const format = byNumber.get(number)
  if (format === undefined) throw new MalformedField(`unknown message number ${number}`)
  return format.read(fields)
}

function malformed(why: string): DecodedPeer {
  return { ok: false, code: 'PEER_MALFORMED', why }
}
