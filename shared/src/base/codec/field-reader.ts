/** Reads and checks the fields of a decoded CBOR array one by one. Every message of every link passes here, so it does not use zod. */
import { toBase64Url } from '../crypto/bytes.ts'
import type {
  ClusterId,
  Credential,
  Epoch,
  Generation,
  Hash,
  Height,
  Jws,
  LogIndex,
  NodeId,
  PublicKey,
  Round,
  Token,
} from '../ids.ts'
import { isName } from '../ids.ts'
import { keepShape } from '../keep-shape.ts'
import { LIMITS } from '../limits.ts'
import { HASH_BYTES, hashFromBytes } from './hash-bytes.ts'
import { KEY_BYTES } from './public-key.ts'

/** Thrown by `FieldReader` and caught inside the codecs. */
export class MalformedField extends Error {
  override readonly name = 'MalformedField'
}

const JWS_PATTERN = /^[\w-]+\.[\w-]+\.[\w-]+$/
const ADDRESS_PATTERN = /^[\x21-\x7e]*$/
export const SIGNATURE_BYTES = 64

export class FieldReader {
  readonly #fields: readonly unknown[]
  #at = 0

  static {
    keepShape(new FieldReader([]))
  }

  private constructor(fields: readonly unknown[]) {
    this.#fields = fields
  }

  /** Reads a whole array. `shape` must read exactly its fields. Throws `MalformedField`. */
  static read<T>(value: unknown, shape: (fields: FieldReader) => T): T {
    if (!Array.isArray(value)) throw new MalformedField('not an array')
    const fields = new FieldReader(value)
    const result = shape(fields)
    if (fields.#at !== value.length) throw new MalformedField(`${value.length} fields, ${fields.#at} expected`)
    return result
  }

  #fail(wanted: string): never {
    throw new MalformedField(`field ${this.#at - 1} is not ${wanted}`)
  }

  #next(): unknown {
    return this.#fields[this.#at++]
  }

  /** Whether there is a field after those that were read. */
  hasMore(): boolean {
    return this.#at < this.#fields.length
  }

  integer(min: number, max: number): number {
    const value = this.#next()
    if (typeof value !== 'number' || !Number.isSafeInteger(value) || value < min || value > max) {
      return this.#fail(`an integer from ${min} to ${max}`)
    }
    return value
  }

  count(): number {
    return this.integer(0, Number.MAX_SAFE_INTEGER)
  }

  boolean(): boolean {
    const value = this.#next()
    return typeof value === 'boolean' ? value : this.#fail('a boolean')
  }

  /** Whether the next field is text. Does not read it. */
  isText(): boolean {
    return typeof this.#fields[this.#at] === 'string'
  }

  /** Whether the next field is a nested array. Does not read it. */
  isList(): boolean {
    return Array.isArray(this.#fields[this.#at])
  }

  scalar(): string | number | boolean {
    const value = this.#next()
    const fits = typeof value === 'string' || typeof value === 'boolean' || Number.isSafeInteger(value)
    return fits ? (value as string | number | boolean) : this.#fail('text, an integer or a boolean')
  }

  /** Whether the next field is one of these. Does not read it. */
  isOneOf(choices: readonly string[]): boolean {
    return choices.includes(this.#fields[this.#at] as string)
  }

  text(characters: number): string {
    const value = this.#next()
    return typeof value === 'string' && value.length <= characters ? value : this.#fail(`text up to ${characters}`)
  }

  /** `host:port` or a URL, checked as in statements because it ends up in headers and logs. Empty when unknown. */
  address(): string {
    const value = this.text(LIMITS.addressCharacters)
    return ADDRESS_PATTERN.test(value) ? value : this.#fail('an address')
  }

  bytes(length: number): Uint8Array {
    const value = this.#next()
    return value instanceof Uint8Array && value.length <= length ? value : this.#fail(`up to ${length} bytes`)
  }

  publicKey(): PublicKey {
    const bytes = this.bytes(KEY_BYTES)
    return bytes.length === KEY_BYTES ? (toBase64Url(bytes) as PublicKey) : this.#fail(`a key of ${KEY_BYTES} bytes`)
  }

  oneOf<Choice extends string>(...choices: readonly Choice[]): Choice {
    const value = this.#next()
    return choices[choices.indexOf(value as Choice)] ?? this.#fail(choices.join(' or '))
  }

  /** A choice, encoded as its position in the list. */
  indexOf<Choice>(choices: readonly Choice[]): Choice {
    return choices[this.integer(0, choices.length - 1)] as Choice
  }

  nullable<T>(read: () => T): T | null {
    if (this.#fields[this.#at] !== null) return read()
    this.#at++
    return null
  }

  /** A nested array with its own fields. */
  array<T>(shape: (fields: FieldReader) => T): T {
    return FieldReader.read(this.#next(), shape)
  }

  /** A nested array of up to `limit` items of the same form. */
  list<T>(limit: number, item: (fields: FieldReader) => T): readonly T[] {
    const value = this.#next()
    if (!Array.isArray(value) || value.length > limit) return this.#fail(`a list of up to ${limit}`)
    if (value.length === 0) return []
    return FieldReader.read(value, (fields) => value.map(() => item(fields)))
  }

  name<Id extends string>(): Id {
    const value = this.text(63)
    return isName(value) ? (value as Id) : this.#fail('a name')
  }

  cluster(): ClusterId {
    return this.name<ClusterId>()
  }

  node(): NodeId {
    return this.name<NodeId>()
  }

  hash(): Hash {
    const value = this.#next()
    const fits = value instanceof Uint8Array && value.length === HASH_BYTES
    return fits ? hashFromBytes(value) : this.#fail('a hash of 32 bytes')
  }

  signature(): Uint8Array {
    const value = this.#next()
    const fits = value instanceof Uint8Array && value.length === SIGNATURE_BYTES
    return fits ? value : this.#fail('a signature of 64 bytes')
  }

  jws(): Jws {
    const value = this.text(LIMITS.statementCharacters)
    return JWS_PATTERN.test(value) ? (value as Jws) : this.#fail('a compact JWS')
  }

  credential(): Credential {
    return { grant: this.jws(), certificate: this.jws() }
  }

  token(): Token {
    return { generation: this.count() as Generation, epoch: this.count() as Epoch }
  }

  height(): Height {
    return this.count() as Height
  }

  round(): Round {
    return this.count() as Round
  }

  /** A round, or -1 for none. */
  validRound(): number {
    return this.integer(-1, Number.MAX_SAFE_INTEGER)
  }

  logIndex(): LogIndex {
    return this.count() as LogIndex
  }
}
