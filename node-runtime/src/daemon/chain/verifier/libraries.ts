/**
 * The optional native libraries that verify faster than OpenSSL: curve25519-dalek with a table for each busy key (`node-runtime/verifier`), and libsodium.
 * Signatures reach a library only if ID6 allows them, and it must accept the same ones as OpenSSL: otherwise the chain forks.
 */
import { existsSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { fromHex } from '@baton/shared/base/crypto/bytes'
import { messageOf } from '@baton/shared/base/errors'

/** The key has 32 bytes, and the signature 64. */
export interface Signed {
  readonly key: { readonly bytes: Uint8Array }
  readonly message: Uint8Array
  readonly signature: Uint8Array
}

export interface Library {
  readonly name: 'curve25519-dalek' | 'libsodium'
  /** Of the module, for threads. */
  readonly path: string
  /** At most 256 at once. Throws only if the library has a defect. */
  verifyAll(all: readonly Signed[]): readonly boolean[]
}

export interface DalekModule {
  /** @param batch from `packed` @returns 1 for each valid signature */
  verifyAll(batch: Uint8Array): Uint8Array
  hasTable(key: Uint8Array): boolean
}

interface SodiumModule {
  crypto_sign_verify_detached(signature: Uint8Array, message: Uint8Array, key: Uint8Array): boolean
}

export interface Choice {
  /** Null: OpenSSL verifies. */
  readonly library: Library | null
  /** Why no faster library is used. A package that was made without curve25519-dalek is no reason. */
  readonly refusals: readonly string[]
}

/** Beside the bundled program. The sources have none, so they need no Rust. */
export const DALEK_FILE = 'verifier.node'
const SODIUM: string = 'sodium-native'
/** Where the parts of an entry of `packed` begin. The length of the message comes first. */
export const ENTRY = { key: 4, signature: 36, message: 100 } as const
/** More than a key needs to earn a table. */
const SIGNATURES_FOR_TABLE = 64
/** For the batches of the event loop. Fresh memory would add a fifth to the time of a large message. */
const ROOM_BYTES = 2 * 1024 * 1024

/**
 * Points of mixed order tell the two ways to verify apart (RFC 8032, 8.9). OpenSSL and the control plane verify without the cofactor, as this version of
 * libsodium does. A later one may not.
 */
const MIXED_ORDER = {
  message: new TextEncoder().encode('mixed order'),
  key: { bytes: bytes('17ffad8068dc0de9935d36636f3ad1b5de6de3413b12388e453b05f2a4c1d3db') },
  valid: bytes(
    '7db0dc9222f3c183457ddde4c708de8e5ea6bf3d5c4404cca14b32729a05c32a' +
      'dd3c622bf80f144cc238ab0577b6f3980ad50fe701c45a704421ca539fbe8402',
  ),
  onlyWithCofactor: bytes(
    '6999d5cb5126005c325892f1c6eab824b310708befff12fbaf45dda050cb12f0' +
      '835c6a3464e161456b98f88b467328871cf42f8b233fdbe09445ecd86b30640d',
  ),
}

const requireModule = createRequire(import.meta.url)

/** The fastest library that loads and agrees with OpenSSL. */
export function chooseLibrary(dalekPath = join(import.meta.dirname, DALEK_FILE), sodium = SODIUM): Choice {
  const dalek = existsSync(dalekPath) ? tryLibrary(dalekPath, loadDalek) : null
  if (dalek?.library) return dalek
  const { library, refusals } = trySodium(sodium)
  return { library, refusals: [...(dalek?.refusals ?? []), ...refusals] }
}

/** Null if libsodium works. Shares of a validator's key need it also where curve25519-dalek verifies. */
export function whyNoSodium(): string | null {
  return trySodium(SODIUM).refusals[0] ?? null
}

function trySodium(name: string): Choice {
  try {
    return tryLibrary(requireModule.resolve(name), loadSodium)
  } catch {
    return { library: null, refusals: [`the optional package ${name} is not installed`] }
  }
}

function tryLibrary(path: string, load: (path: string) => Library | null): Choice {
  try {
    const library = load(path)
    return { library, refusals: library === null ? [`${path} accepts other signatures than OpenSSL`] : [] }
  } catch (error) {
    // sodium-native wraps what the loader says, such as the glibc that it needs.
    const why = messageOf((error as Error).cause ?? error).split('\n')[0]
    return { library: null, refusals: [`${path} does not run on this host: ${why}`] }
  }
}

function loadSodium(path: string): Library | null {
  const { crypto_sign_verify_detached: verify } = requireModule(path) as SodiumModule
  const verifyAll = (all: readonly Signed[]) => all.map((one) => verify(one.signature, one.message, one.key.bytes))
  return agreesWithOpenssl(verifyAll) ? { name: 'libsodium', path, verifyAll } : null
}

/** It computes in one way for a key without a table, and in another for a key with one. Both are checked. */
function loadDalek(path: string): Library | null {
  const dalek = requireModule(path) as DalekModule
  const room = new ArrayBuffer(ROOM_BYTES)
  const verifyAll = (all: readonly Signed[]) => Array.from(dalek.verifyAll(packed(all, room)), (valid) => valid === 1)
  if (!agreesWithOpenssl(verifyAll)) return null
  const { key, message, valid: signature } = MIXED_ORDER
  verifyAll(Array(SIGNATURES_FOR_TABLE).fill({ key, message, signature }))
  return dalek.hasTable(key.bytes) && agreesWithOpenssl(verifyAll)
    ? { name: 'curve25519-dalek', path, verifyAll }
    : null
}

export function agreesWithOpenssl(verifyAll: Library['verifyAll']): boolean {
  const { message, key, valid, onlyWithCofactor } = MIXED_ORDER
  const [first, second] = verifyAll([valid, onlyWithCofactor].map((signature) => ({ key, message, signature })))
  return first === true && second === false
}

/** One buffer, which can be passed to a thread or to native code. @param room is overwritten, if it is large enough */
export function packed(all: readonly Signed[], room?: ArrayBuffer): Uint8Array<ArrayBuffer> {
  const size = all.reduce((sum, { message }) => sum + ENTRY.message + message.length, 0)
  const batch = room !== undefined && size <= room.byteLength ? new Uint8Array(room, 0, size) : new Uint8Array(size)
  const lengths = new DataView(batch.buffer)
  let start = 0
  for (const { key, signature, message } of all) {
    lengths.setUint32(start, message.length, true)
    batch.set(key.bytes, start + ENTRY.key)
    batch.set(signature, start + ENTRY.signature)
    batch.set(message, start + ENTRY.message)
    start += ENTRY.message + message.length
  }
  return batch
}

function bytes(hex: string): Uint8Array {
  return fromHex(hex)!
}
