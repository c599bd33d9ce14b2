/** SG14: remembers the PINs that a token has been given and has not accepted, also through a restart, so that none is tried again; and the last one that it has accepted. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { makeFolder } from '../../../platform/files/make-folder.ts'
import { readText } from '../../../platform/text/read-text.ts'
import { replaceFile } from '../../../setup/identity/durable-file.ts'
import { giveToOwnerOfFolder } from '../cometbft/file-owner.ts'

/** So few that the file does not reveal a mistyped PIN, which may be close to the right one. */
const HASH_CHARACTERS = 4
/** Fewer still of the right PIN. */
const ACCEPTED_CHARACTERS = 2

export class WrongPins {
  readonly path: string
  readonly #dataFolder: string
  readonly #token: string
  /** The PINs that the file could not take. */
  readonly #unwritten = new Set<string>()
  #accepted: string | null = null

  constructor(dataFolder: string, token: string) {
    this.path = join(dataFolder, 'wrong-pins')
    this.#dataFolder = dataFolder
    this.#token = token
  }

  /** @throws Error if the file cannot be read */
  has(pin: string): boolean {
    return this.#unwritten.has(pin) || this.#text().includes(this.#lineOf(pin))
  }

  /** @throws Error if the file cannot be read */
  wasAccepted(pin: string): boolean {
    return this.#accepted === null
      ? this.#text(this.#acceptedPath()) === this.#lineOf(pin).slice(0, ACCEPTED_CHARACTERS)
      : this.#accepted === pin
  }

  accept(pin: string, isNew: boolean): void {
    this.#accepted = pin
    if (isNew) this.#write(this.#acceptedPath(), () => this.#lineOf(pin).slice(0, ACCEPTED_CHARACTERS))
  }

  set(pin: string, isWrong: boolean): void {
    this.#unwritten.delete(pin)
    const text = () => this.#text().replaceAll(this.#lineOf(pin), '') + (isWrong ? this.#lineOf(pin) : '')
    if (!this.#write(this.path, text) && isWrong) this.#unwritten.add(pin)
  }

  #write(path: string, text: () => string): boolean {
    try {
      if (makeFolder(this.#dataFolder, 0o700)) giveToOwnerOfFolder(this.#dataFolder)
      replaceFile(path, text(), true)
      giveToOwnerOfFolder(path)
      return true
    } catch {
      return false
    }
  }

  #acceptedPath(): string {
    return join(this.#dataFolder, 'accepted-pin')
  }

  #text(path = this.path): string {
    return existsSync(path) ? readText(path) : ''
  }

  #lineOf(pin: string): string {
    return `${sha256(Buffer.from(JSON.stringify([this.#token, pin]))).slice(0, HASH_CHARACTERS)}\n`
  }
}
