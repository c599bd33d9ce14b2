/** SG14: remembers the PINs that a token has refused, and how many logins have had no clear answer, also through a restart. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { makeFolder } from '../../../platform/files/make-folder.ts'
import { readText } from '../../../platform/text/read-text.ts'
import { replaceFile } from '../../../setup/identity/durable-file.ts'
import { giveToOwnerOfFolder } from '../cometbft/file-owner.ts'

/** So few that the file does not reveal a mistyped PIN, which may be close to the right one. */
const HASH_CHARACTERS = 4
/** The line for a login without a clear answer. It says nothing of the PIN, which may be the right one. */
const UNCLEAR = '?\n'

export class WrongPins {
  readonly path: string
  readonly #dataFolder: string
  readonly #token: string
  /** What the file should have, and could not take. */
  #unwritten: string | null = null

  constructor(dataFolder: string, token: string) {
    this.path = join(dataFolder, 'wrong-pins')
    this.#dataFolder = dataFolder
    this.#token = token
  }

  /** @throws Error if the file cannot be read */
  read(pin: string): { readonly isWrong: boolean; readonly unclear: number } {
    const text = this.#text()
    return { isWrong: text.includes(this.#lineOf(pin)), unclear: text.split(UNCLEAR).length - 1 }
  }

  add(pin: string): void {
    this.#change((text) => text + this.#lineOf(pin))
  }

  setUnclear(count: number): void {
    this.#change((text) => text.replaceAll(UNCLEAR, '') + UNCLEAR.repeat(count))
  }

  #change(change: (text: string) => string): void {
    try {
      this.#unwritten = change(this.#text())
      if (makeFolder(this.#dataFolder, 0o700)) giveToOwnerOfFolder(this.#dataFolder)
      replaceFile(this.path, this.#unwritten, true)
      giveToOwnerOfFolder(this.path)
      this.#unwritten = null
    } catch {
      // A full disk must not stop a login.
    }
  }

  #text(): string {
    return this.#unwritten ?? (existsSync(this.path) ? readText(this.path) : '')
  }

  #lineOf(pin: string): string {
    return `${sha256(Buffer.from(JSON.stringify([this.#token, pin]))).slice(0, HASH_CHARACTERS)}\n`
  }
}
