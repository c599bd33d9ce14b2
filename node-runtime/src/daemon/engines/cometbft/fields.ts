/** Reads and writes single fields of protobuf messages. Fields that Baton does not know are passed on as they are. */
import { BinaryReader, BinaryWriter, WireType } from '@bufbuild/protobuf/wire'

const LENGTH_BYTES_MAX = 5

export interface Field {
  readonly number: number
  readonly type: WireType
  /** The encoded value of the field, without its tag. */
  readonly raw: Uint8Array
}

/** @throws Error if the bytes are not a protobuf message */
export function fieldsOf(message: Uint8Array): readonly Field[] {
  const reader = new BinaryReader(message)
  const fields: Field[] = []
  while (reader.pos < reader.len) {
    const [number, type] = reader.tag()
    fields.push({ number, type, raw: reader.skip(type, number) })
  }
  return fields
}

export function messageOf(fields: readonly Field[]): Uint8Array {
  const writer = new BinaryWriter()
  for (const { number, type, raw } of fields) writer.tag(number, type).raw(raw)
  return writer.finish()
}

/** A field that holds bytes, text or another message. */
export function bytesField(number: number, value: Uint8Array): Field {
  return { number, type: WireType.LengthDelimited, raw: new BinaryWriter().bytes(value).finish() }
}

export function textField(number: number, text: string): Field {
  return bytesField(number, new TextEncoder().encode(text))
}

export function varintField(number: number, value: number): Field {
  return { number, type: WireType.Varint, raw: new BinaryWriter().int64(value).finish() }
}

export function fixedField(number: number, value: number): Field {
  return { number, type: WireType.Bit64, raw: new BinaryWriter().sfixed64(value).finish() }
}

/** A parsed protobuf message. If a field number occurs several times, the last one counts, as protobuf requires. */
export class Message {
  readonly fields: readonly Field[]

  constructor(bytes: Uint8Array) {
    this.fields = fieldsOf(bytes)
  }

  has(number: number): boolean {
    return this.#last(number) !== undefined
  }

  /** The bytes of a field; empty if the field is missing. */
  bytes(number: number): Uint8Array {
    const field = this.#last(number)
    return field === undefined ? new Uint8Array(0) : this.#reader(field, WireType.LengthDelimited).bytes()
  }

  text(number: number): string {
    return new TextDecoder('utf-8', { fatal: true }).decode(this.bytes(number))
  }

  /**
   * The value of an integer field; zero if the field is missing.
   * @throws Error if the value is not a safe integer in JavaScript
   */
  integer(number: number): number {
    const field = this.#last(number)
    const value = field === undefined ? 0 : Number(this.#reader(field, WireType.Varint).int64())
    if (!Number.isSafeInteger(value)) throw new Error(`field ${number} is too large`)
    return value
  }

  #last(number: number): Field | undefined {
    return this.fields.findLast((field) => field.number === number)
  }

  #reader({ number, type, raw }: Field, expected: WireType): BinaryReader {
    if (type !== expected) throw new Error(`field ${number} has another type`)
    return new BinaryReader(raw)
  }
}

/** Prefixes a message with its length, as in CometBFT's streams and sign bytes. */
export function delimited(message: Uint8Array): Uint8Array {
  return new BinaryWriter().bytes(message).finish()
}

/**
 * Reads the first length-prefixed message of a stream; null while that message is incomplete.
 * @throws Error if the message is longer than `bytesMax`
 */
export function firstFrame(
  bytes: Uint8Array,
  bytesMax: number,
): { readonly message: Uint8Array; readonly end: number } | null {
  let length = 0
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at]!
    length += (byte & 0x7f) * 2 ** (7 * at)
    if (length > bytesMax) throw new Error(`a message of the CometBFT node has ${length} bytes`)
    if (byte >= 0x80) {
      if (at < LENGTH_BYTES_MAX - 1) continue
      throw new Error('a message of the CometBFT node is too long')
    }
    const end = at + 1 + length
    return end > bytes.length ? null : { message: bytes.subarray(at + 1, end), end }
  }
  return null
}
