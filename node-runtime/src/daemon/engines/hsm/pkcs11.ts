/** Logs in to a PKCS#11 token, and signs with an Ed25519 key in it. Every call may block for good, or crash the process. */
import type { Koffi } from '../../../platform/program/koffi.ts'
import type { HsmObject } from './key-uri.ts'

export interface Session {
  readonly needsPin: boolean
  /** The token reports a wrong PIN since its last login. Not every token does. */
  readonly hasCounted: boolean
  /** Whether requests that need no PIN fail as in an outage. */
  isAway(): boolean
  /** Logs in if the token requires it, and finds the key. */
  logIn(pin: string): void
  sign(text: Uint8Array): Uint8Array
  /** A token has few sessions, and frees an abandoned one late. */
  close(): void
}

/** The token has not accepted the PIN. It may be unknown whether it has counted a wrong one. */
export class LoginFailure extends Error {
  pin: 'wrong' | 'malformed' | 'unknown' = 'unknown'
}

/** The position of each function in `CK_FUNCTION_LIST`, and its parameters: `n` is a number, `p` a pointer. */
const FUNCTIONS = {
  C_Initialize: [0, 'p'],
  C_Finalize: [1, 'p'],
  C_GetSlotList: [4, 'npp'],
  C_GetTokenInfo: [6, 'np'],
  C_OpenSession: [12, 'nnppp'],
  C_CloseSession: [13, 'n'],
  C_Login: [18, 'nnpn'],
  C_Logout: [19, 'n'],
  C_FindObjectsInit: [26, 'npn'],
  C_FindObjects: [27, 'npnp'],
  C_FindObjectsFinal: [28, 'n'],
  C_SignInit: [42, 'npn'],
  C_Sign: [43, 'npnpp'],
  C_GenerateRandom: [64, 'npn'],
} as const
const [CKA_CLASS, CKA_LABEL, CKO_PRIVATE_KEY, CKU_USER, CKM_EDDSA] = [0, 3, 3, 1, 0x1057]
const [CKF_OS_LOCKING_OK, CKF_SERIAL_SESSION, CKF_LOGIN_REQUIRED, CKA_ID] = [2, 4, 4, 0x102]
/** The layout of `CK_TOKEN_INFO`, and its flags about the user's PIN. */
const TOKEN_INFO = { bytes: 256, token: [0, 32], model: [64, 80], serial: [80, 96], flagsAt: 96 } as const
const PIN_FLAGS = { countLow: 0x10000, finalTry: 0x20000, locked: 0x40000 } as const
/** `CKR_PIN_INCORRECT`, `CKR_PIN_INVALID` and `CKR_PIN_LEN_RANGE`. A library can give the last two without comparing the PIN. */
const WRONG_PIN: Readonly<Record<number, LoginFailure['pin']>> = { 160: 'wrong', 161: 'malformed', 162: 'malformed' }
/** These results of a login are about the memory, the device or the session, and not about the PIN. */
const TOKEN_AWAY = [0x02, 0x30, 0x31, 0x32, 0xb0, 0xb1, 0xb3, 0xe0]
/** The results by which a working token turns down a request before a login: no such function, key or operation, or no user. */
const TURNED_DOWN = [0x54, 0x60, 0x82, 0x91, 0x101, 0x121]
const RESULTS: Readonly<Record<number, string>> = {
  5: 'CKR_GENERAL_ERROR',
  6: 'CKR_FUNCTION_FAILED',
  33: 'CKR_DATA_LEN_RANGE',
  48: 'CKR_DEVICE_ERROR',
  49: 'CKR_DEVICE_MEMORY',
  50: 'CKR_DEVICE_REMOVED',
  96: 'CKR_KEY_HANDLE_INVALID',
  99: 'CKR_KEY_TYPE_INCONSISTENT',
  104: 'CKR_KEY_FUNCTION_NOT_PERMITTED',
  112: 'CKR_MECHANISM_INVALID',
  130: 'CKR_OBJECT_HANDLE_INVALID',
  160: 'CKR_PIN_INCORRECT',
  163: 'CKR_PIN_EXPIRED',
  164: 'CKR_PIN_LOCKED',
  177: 'CKR_SESSION_COUNT',
  179: 'CKR_SESSION_HANDLE_INVALID',
  224: 'CKR_TOKEN_NOT_PRESENT',
  257: 'CKR_USER_NOT_LOGGED_IN',
}
/** The size of `CK_ULONG` and of a pointer on the 64-bit systems that Baton runs on. */
const WORD = 8
const [SLOTS_MAX, SIGNATURE_BYTES] = [1_024, 64]

/**
 * Finds the token, and opens a session without using the PIN. This and the session throw errors whose messages continue
 * the words "the HSM token NAME".
 */
export function openSession(koffi: Koffi, object: Omit<HsmObject, 'pinFile'>): Session {
  const { call, resultOf } = functionsOf(koffi, object.module)
  // `CK_C_INITIALIZE_ARGS` without callbacks.
  call('C_Initialize', words(0, 0, 0, 0, CKF_OS_LOCKING_OK, 0))
  const [slots, count] = [Buffer.alloc(SLOTS_MAX * WORD), words(SLOTS_MAX)]
  call('C_GetSlotList', 1, slots, count)
  const tokens = Array.from({ length: Number(wordAt(count)) }, (_, at) => wordAt(slots, at)).flatMap((slot) => {
    const info = Buffer.alloc(TOKEN_INFO.bytes)
    call('C_GetTokenInfo', slot, info)
    const has = (name: 'token' | 'model' | 'serial') =>
      object[name] === undefined ||
      info.toString('utf8', TOKEN_INFO[name][0], TOKEN_INFO[name][1]).replace(/[ \0]+$/, '') === object[name]
    return has('token') && has('model') && has('serial') ? [{ slot, flags: info.readUInt32LE(TOKEN_INFO.flagsAt) }] : []
  })
  if (tokens.length !== 1)
    throw new Error(tokens.length === 0 ? 'is missing' : 'has the label of another token: add its serial to the URI')
  const { slot, flags } = tokens[0]!
  if (flags & PIN_FLAGS.locked) throw new Error('is locked: its security officer must set a new PIN')
  if (flags & PIN_FLAGS.finalTry)
    throw new Error("has counted wrong PINs, and Baton does not risk locking it: log in once with the vendor's tool")

  const opened = words(0)
  call('C_OpenSession', slot, CKF_SERIAL_SESSION, null, null, opened)
  const session = wordAt(opened)
  const attribute = (type: number, value: Buffer) => {
    const copy = koffi.alloc('uint8_t', value.length)
    koffi.encode(copy, 'uint8_t', value, value.length)
    return [type, koffi.address(copy), value.length]
  }
  const [keys, found] = [words(0, 0), words(0)]
  return {
    needsPin: (flags & CKF_LOGIN_REQUIRED) !== 0,
    hasCounted: (flags & PIN_FLAGS.countLow) !== 0,
    isAway: () =>
      [
        resultOf('C_GenerateRandom', session, words(0), WORD),
        resultOf('C_Sign', session, words(0), WORD, Buffer.alloc(SIGNATURE_BYTES), words(SIGNATURE_BYTES)),
      ].some((result) => result !== 0 && !TURNED_DOWN.includes(result)),
    close() {
      for (const name of ['C_Logout', 'C_CloseSession', 'C_Finalize'] as const)
        resultOf(name, name === 'C_Finalize' ? null : session)
    },
    logIn(pin) {
      if (flags & CKF_LOGIN_REQUIRED) call('C_Login', session, CKU_USER, Buffer.from(pin), Buffer.byteLength(pin))
      const wanted = [attribute(CKA_CLASS, words(CKO_PRIVATE_KEY)), attribute(CKA_LABEL, Buffer.from(object.object))]
      const id = object.id?.replace(/%(..)/g, (_, hex) => String.fromCharCode(Number.parseInt(hex, 16)))
      if (id !== undefined) wanted.push(attribute(CKA_ID, Buffer.from(id, 'latin1')))
      call('C_FindObjectsInit', session, words(...wanted.flat()), wanted.length)
      call('C_FindObjects', session, keys, 2, found)
      call('C_FindObjectsFinal', session)
      if (wordAt(found) !== 1n)
        throw new Error(`has ${wordAt(found) === 0n ? 'no' : 'more than one'} private key ${object.object}`)
    },
    sign(text) {
      const signature = Buffer.alloc(SIGNATURE_BYTES)
      call('C_SignInit', session, words(CKM_EDDSA, 0, 0), wordAt(keys))
      call('C_Sign', session, text, text.length, signature, words(SIGNATURE_BYTES))
      return signature
    },
  }
}

/** Koffi unloads a library when its object is garbage collected, and a function that was made from a pointer does not prevent that. */
const loaded = new Set<unknown>()

/** A library need not export any function but `C_GetFunctionList`. */
function functionsOf(koffi: Koffi, module: string) {
  const list = [null]
  try {
    const library = koffi.load(module)
    loaded.add(library)
    library.func('unsigned long C_GetFunctionList(_Out_ void **list)')(list)
  } catch (error) {
    throw new Error(`cannot be reached by ${module}: ${(error as Error).message}`)
  }
  const functions = new Map(
    Object.entries(FUNCTIONS).map(([name, [position, parameters]]) => {
      const types = [...parameters].map((kind) => (kind === 'n' ? 'unsigned long' : 'void *'))
      // The list begins with its version, which is padded to a word.
      const pointer = koffi.decode(list[0], WORD * (position + 1), 'void *')
      return [name, koffi.decode(pointer, koffi.proto('unsigned long', types))]
    }),
  )
  const resultOf = (name: keyof typeof FUNCTIONS, ...values: unknown[]) => Number(functions.get(name)(...values))
  const call = (name: keyof typeof FUNCTIONS, ...values: unknown[]): void => {
    const result = resultOf(name, ...values)
    if (result === 0) return
    const why = `fails in ${name} with ${RESULTS[result] ?? `0x${result.toString(16)}`}`
    if (name !== 'C_Login' || TOKEN_AWAY.includes(result)) throw new Error(why)
    const pin = WRONG_PIN[result] ?? 'unknown'
    throw Object.assign(new LoginFailure(why), { pin })
  }
  return { call, resultOf }
}

function words(...values: readonly (number | bigint)[]): Buffer {
  return Buffer.from(BigUint64Array.from(values, BigInt).buffer)
}

function wordAt(buffer: Buffer, index = 0): bigint {
  return buffer.readBigUInt64LE(index * WORD)
}
