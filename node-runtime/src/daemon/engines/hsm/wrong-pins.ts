/** SG14: remembers the PINs that a token has been given and has not accepted, also through a restart, so that none is tried again. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { makeFolder } from '../../../platform/files/make-folder.ts'
import { readText } from '../../../platform/text/read-text.ts'
import { replaceFile } from '../../../setup/identity/durable-file.ts'
import { giveToOwnerOfFolder } from '../cometbft/file-owner.ts'

/** So few that the file does not reveal a mistyped PIN, which may be close to the right one. */
const HASH_CHARACTERS = 4

export class WrongPins {
  readonly path: string
  readonly #dataFolder: string
  readonly #token: string
  /** The PINs that the file could not take. */
  readonly #unwritten = new Set<string>()

  constructor(dataFolder: string, token: string) {
    this.path = join(dataFolder, 'wrong-pins')
    this.#dataFolder = dataFolder
    this.#token = token
  }

  /** @throws Error if the file cannot be read */
  has(pin: string): boolean {
    return this.#unwritten.has(pin) || this.#text().includes(this.#lineOf(pin))
  }

  set(pin: string, isWrong: boolean): void {
    this.#unwritten.delete(pin)
    try {
      const text = this.#text().replaceAll(this.#lineOf(pin), '') + (isWrong ? this.#lineOf(pin) : '')
      if (makeFolder(this.#dataFolder, 0o700)) giveToOwnerOfFolder(this.#dataFolder)
      replaceFile(this.path, text, true)
      giveToOwnerOfFolder(this.path)
    } catch {
      if (isWrong) this.#unwritten.add(pin)
    }
  }

  #text(): string {
    return existsSync(this.path) ? readText(this.path) : ''
  }

  #lineOf(pin: string): string {
    return `${sha256(Buffer.from(JSON.stringify([this.#token, pin]))).slice(0, HASH_CHARACTERS)}\n`
  }
}
