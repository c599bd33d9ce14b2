/**
 * The fast path of `cbor.ts`, for the values that nearly all encodings consist of: integers, text, bytes, booleans, null, arrays and objects. It
 * decides nothing: whatever it does not know, right or wrong, it leaves to `cborg`. A property test compares the two. It must know every value
 * that a client can put into the state, because the prices of work count with its speed (LE35).
 */
import { copyBytes, newBytes } from './small-bytes.ts'

const UNSIGNED = 0
const NEGATIVE = 1
const BYTES = 2
const TEXT = 3
const ARRAY = 4
const MAP = 5
const FALSE = 0xf4
const TRUE = 0xf5
const NULL = 0xf6
const WORD = 2 ** 32
/** Also ends a circular value. */
const DEPTH_MAX = 16
/** Up to this length a loop is faster than a call of the platform. */
const SHORT = 64
const NOT_ASCII = /[\u0080-\uffff]/

const encoder = new TextEncoder()
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** Null when the value is not plain. */
export function encodePlain(value: unknown): Uint8Array | null {
  const size = sizeOf(value, 0)
  if (Number.isNaN(size)) return null
  const bytes = newBytes(size)
  return write(bytes, 0, value) === size ? bytes : null
}

/** NaN when the value is not plain. */
function sizeOf(value: unknown, depth: number): number {
  if (typeof value === 'number') {
    return Number.isSafeInteger(value) ? headSize(value < 0 ? -1 - value : value) : Number.NaN
  }
  if (typeof value === 'string') {
    const length = textBytes(value)
    return headSize(length) + length
  }
  if (value === null || typeof value === 'boolean') return 1
  if (value instanceof Uint8Array) return headSize(value.length) + value.length
  if (depth === DEPTH_MAX || typeof value !== 'object') return Number.NaN
  const items = Array.isArray(value) ? value : keysAndValues(value)
  if (items === null) return Number.NaN
  let size = headSize(items === value ? items.length : items.length / 2)
  for (let i = 0; i < items.length && !Number.isNaN(size); i++) size += sizeOf(items[i], depth + 1)
  return size
}

function textBytes(text: string): number {
  if (!NOT_ASCII.test(text)) return text.length
  return text.isWellFormed() ? encoder.encode(text).length : Number.NaN
}

/** In turns, shorter keys first. Null unless it is a plain object with ASCII keys. */
function keysAndValues(object: object): readonly unknown[] | null {
  if (Object.getPrototypeOf(object) !== Object.prototype || object.constructor !== Object) return null
  const keys = Object.keys(object)
  if (keys.length > 1) keys.sort(compareKeys)
  const items: unknown[] = []
  for (const key of keys) {
    if (NOT_ASCII.test(key)) return null
    items.push(key, (object as Record<string, unknown>)[key])
  }
  return items
}

function headSize(argument: number): number {
  if (argument < 24) return 1
  if (argument < 0x100) return 2
  if (argument < 0x10000) return 3
  return argument < WORD ? 5 : 9
}

/** The functions that write return where they have ended. */
function write(bytes: Uint8Array, at: number, value: unknown): number {
  if (typeof value === 'number') {
    return value < 0 ? writeHead(bytes, at, NEGATIVE, -1 - value) : writeHead(bytes, at, UNSIGNED, value)
  }
  if (typeof value === 'string') return writeText(bytes, at, value)
  if (value === null || typeof value === 'boolean') {
    bytes[at] = value === null ? NULL : value ? TRUE : FALSE
    return at + 1
  }
  if (value instanceof Uint8Array) {
    const start = writeHead(bytes, at, BYTES, value.length)
    bytes.set(value, start)
    return start + value.length
  }
  const items = Array.isArray(value) ? value : keysAndValues(value as object)!
  let end = items === value ? writeHead(bytes, at, ARRAY, items.length) : writeHead(bytes, at, MAP, items.length / 2)
  for (let i = 0; i < items.length; i++) end = write(bytes, end, items[i])
  return end
}

function writeText(bytes: Uint8Array, at: number, text: string): number {
  const length = textBytes(text)
  const start = writeHead(bytes, at, TEXT, length)
  if (length > SHORT || length !== text.length) encoder.encodeInto(text, bytes.subarray(start))
  else for (let i = 0; i < length; i++) bytes[start + i] = text.charCodeAt(i)
  return start + length
}

function writeHead(bytes: Uint8Array, at: number, major: number, argument: number): number {
  const length = headSize(argument) - 1
  // 24 to 27 announce 1, 2, 4 and 8 bytes.
  bytes[at] = (major << 5) | (length === 0 ? argument : 24 + 31 - Math.clz32(length))
  let rest = argument
  for (let i = length; i > 0; i--) {
    bytes[at + i] = rest % 256
    rest = Math.floor(rest / 256)
  }
  return at + 1 + length
}

/** Undefined unless the bytes are the canonical encoding of at most `values` plain values. Byte strings are copies. */
export function decodePlain(bytes: Uint8Array, values: number): unknown {
  const input = { bytes, at: 0, values }
  const value = read(input, 0)
  return input.at === bytes.length ? value : undefined
}

interface Input {
  readonly bytes: Uint8Array
  at: number
  /** How many more may be read. */
  values: number
}

function read(input: Input, depth: number): unknown {
  if (input.at >= input.bytes.length || input.values-- <= 0 || depth > DEPTH_MAX) return undefined
  const first = input.bytes[input.at++]!
  if (first === NULL) return null
  if (first === TRUE || first === FALSE) return first === TRUE
  const argument = readArgument(input, first & 31)
  if (argument < 0) return undefined
  const major = first >> 5
  if (major === UNSIGNED) return argument
  if (major === NEGATIVE) return argument < Number.MAX_SAFE_INTEGER ? -1 - argument : undefined
  if (argument > input.bytes.length - input.at) return undefined
  if (major === BYTES) return readBytes(input, argument)
  if (major === TEXT) return readText(input, argument)
  if (major === ARRAY) return readArray(input, argument, depth)
  return major === MAP ? readMap(input, argument, depth) : undefined
}

/** -1 unless it is whole, in its shortest form, and a safe integer. */
function readArgument(input: Input, short: number): number {
  if (short < 24) return short
  const length = 1 << (short - 24)
  if (short > 27 || input.at + length > input.bytes.length) return -1
  let argument = 0
  for (let i = 0; i < length; i++) argument = argument * 256 + input.bytes[input.at++]!
  return headSize(argument) === 1 + length && argument <= Number.MAX_SAFE_INTEGER ? argument : -1
}

function readBytes(input: Input, length: number): Uint8Array {
  const { bytes, at } = input
  input.at += length
  if (length > SHORT) return copyBytes(bytes.subarray(at, at + length))
  const copy = new Uint8Array(length)
  for (let i = 0; i < length; i++) copy[i] = bytes[at + i]!
  return copy
}

function readText(input: Input, length: number): string | undefined {
  const { bytes, at } = input
  input.at += length
  if (length <= SHORT / 2) {
    const codes: number[] = []
    for (let i = 0; i < length && bytes[at + i]! < 0x80; i++) codes.push(bytes[at + i]!)
    if (codes.length === length) return String.fromCharCode(...codes)
  }
  try {
    const text = decoder.decode(bytes.subarray(at, at + length))
    // `decodeAny` refuses a byte order mark.
    return text.startsWith('\ufeff') ? undefined : text
  } catch {
    return undefined
  }
}

function readArray(input: Input, length: number, depth: number): unknown {
  const items: unknown[] = []
  for (let i = 0; i < length; i++) {
    const item = read(input, depth + 1)
    if (item === undefined) return undefined
    items.push(item)
  }
  return items
}

function readMap(input: Input, length: number, depth: number): unknown {
  const object: Record<string, unknown> = {}
  let last = ''
  for (let i = 0; i < length; i++) {
    const key = read(input, depth + 1)
    if (typeof key !== 'string' || NOT_ASCII.test(key) || key in object) return undefined
    if (compareKeys(last, key) > 0) return undefined
    const value = read(input, depth + 1)
    if (value === undefined) return undefined
    object[key] = value
    last = key
  }
  return object
}

/** For ASCII keys this is the order of their encodings. */
function compareKeys(a: string, b: string): number {
  return a.length - b.length || (a < b ? -1 : 1)
}
