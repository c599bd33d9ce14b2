/** SG14: remembers the PINs that a token has refused, how it shows a refusal, and how many logins have had no clear answer, also through a restart. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { giveToOwnerOfFolder } from '../../../platform/files/file-owner.ts'
import { makeFolder } from '../../../platform/files/make-folder.ts'
import { readText } from '../../../platform/text/read-text.ts'
import { replaceFile } from '../../../setup/identity/durable-file.ts'

/** So few that the file does not reveal a mistyped PIN, which may be close to the right one. */
const HASH_CHARACTERS = 4
/** The line for a login without a clear answer. It says nothing of the PIN, which may be the right one. */
const UNCLEAR = '?\n'

/** So few that even the node's key does not reveal the PIN. A mistyped PIN that matches by chance still gets only the limited logins of a PIN that has worked. */
const ACCEPTED_CHARACTERS = 2
/** A stolen disk may have the node's key too. The hash would leave 39 candidates for four digits, and a token may allow ten tries. Six digits leave 3,900. */
const NOTED_PIN_LENGTH_MIN = 6

/** How a token shows a wrong PIN: by the result of the login, or by `CKF_USER_PIN_COUNT_LOW`. PKCS#11 has no way to ask for that. */
type Sign = 'result' | 'flag' | Accepted
type Accepted = `accepted ${string}`

/**
 * The sign that a token has accepted this PIN. The node's key is part of the hash, so the data folder alone says nothing of the PIN. The inode and date of
 * the PIN file would not do: a mounted secret is a new file at each start. Null: the PIN is short, or the key cannot be read.
 */
export function acceptedSign(pin: string, keyFile: string): Accepted | null {
  if (pin.length < NOTED_PIN_LENGTH_MIN) return null
  try {
    return `accepted ${sha256(Buffer.from(JSON.stringify([readText(keyFile), pin]))).slice(0, ACCEPTED_CHARACTERS)}`
  } catch {
    return null
  }
}

export class WrongPins {
  readonly path: string
  /** A file of its own, because operators delete the other one. */
  readonly #signsPath: string
  readonly #dataFolder: string
  readonly #token: string
  /** What a file should have, and could not take. */
  readonly #unwritten = new Map<string, string>()

  constructor(dataFolder: string, token: string) {
    this.path = join(dataFolder, 'wrong-pins')
    this.#signsPath = join(dataFolder, 'wrong-pin-signs')
    this.#dataFolder = dataFolder
    this.#token = token
  }

  /** @throws Error if the file cannot be read */
  read(pin: string): { readonly isWrong: boolean; readonly unclear: number } {
    const text = this.#text(this.path)
    return { isWrong: text.includes(this.#lineOf(pin)), unclear: text.split(UNCLEAR).length - 1 }
  }

  add(pin: string): void {
    this.#change(this.path, (text) => text + this.#lineOf(pin))
  }

  setUnclear(count: number): void {
    this.#change(this.path, (text) => text.replaceAll(UNCLEAR, '') + UNCLEAR.repeat(count))
  }

  /** Whether the token has shown this sign through this library. */
  hasShown(sign: Sign, library: string): boolean {
    try {
      return this.#text(this.#signsPath).includes(this.#lineOfSign(sign, library))
    } catch {
      return false
    }
  }

  noteShown(sign: Sign, library: string): void {
    if (this.hasShown(sign, library)) return
    const kept = (text: string) => (sign.startsWith('accepted') ? text.replace(/^.*,"accepted [^"]*"\]\n/gm, '') : text)
    this.#change(this.#signsPath, (text) => kept(text) + this.#lineOfSign(sign, library))
  }

  #change(path: string, change: (text: string) => string): void {
    try {
      this.#unwritten.set(path, change(this.#text(path)))
    } catch {
      // `read` reports a file that cannot be read.
    }
    this.#write(path)
  }

  #write(path: string): void {
    const text = this.#unwritten.get(path)
    if (text === undefined) return
    try {
      if (makeFolder(this.#dataFolder, 0o700)) giveToOwnerOfFolder(this.#dataFolder)
      replaceFile(path, text, true)
      giveToOwnerOfFolder(path)
      this.#unwritten.delete(path)
    } catch {
      // A full disk must not stop a login.
    }
  }

  #text(path: string): string {
    this.#write(path)
    return this.#unwritten.get(path) ?? (existsSync(path) ? readText(path) : '')
  }

  #lineOf(pin: string): string {
    return `${sha256(Buffer.from(JSON.stringify([this.#token, pin]))).slice(0, HASH_CHARACTERS)}\n`
  }

  #lineOfSign(sign: Sign, library: string): string {
    return `${JSON.stringify([library, this.#token, sign])}\n`
  }
}
