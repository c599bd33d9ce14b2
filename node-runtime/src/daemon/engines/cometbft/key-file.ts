/**
 * A file that holds the validator's key, or a share of it. With a passphrase, the file is encrypted (scrypt,
 * AES-256-GCM). The node encrypts a plain file when it starts, so an operator can simply copy `priv_validator_key.json`
 * to this path.
 */
import { existsSync } from 'node:fs'
import { BatonError } from '@baton/shared/base/errors'
import { parseJson } from '@baton/shared/base/json-text'
import * as z from 'zod'
import { canReplace } from '../../../platform/files/writable.ts'
import { readText } from '../../../platform/text/read-text.ts'
import { replaceFile } from '../../../setup/identity/durable-file.ts'
import { envelopeSchema, seal, unseal } from '../../../setup/identity/sealed-text.ts'
import type { CometbftConfig } from './kind.ts'

const FORMAT = 'baton-sealed-key/1'
/** The scrypt parameters: each guess of the passphrase costs 16 MiB and about 50 ms. */
const COST = { N: 2 ** 14, r: 8, p: 1 } as const
const PASSPHRASE_CHARACTERS_MIN = 16

const sealedSchema = envelopeSchema(COST).extend({ format: z.literal(FORMAT), sealed: z.string() })

export class KeyFile {
  readonly path: string
  readonly #passphraseFile: string | null
  /**
   * The decrypted text is cached, because scrypt would stall a running master. The process has the key in memory
   * anyway.
   */
  #cachedText: string | null = null

  constructor({ keyFile, passphraseFile }: Pick<CometbftConfig, 'keyFile' | 'passphraseFile'>) {
    this.path = keyFile
    this.#passphraseFile = passphraseFile
  }

  exists(): boolean {
    if (existsSync(this.path)) return true
    this.#cachedText = null
    return false
  }

  /**
   * Returns the decrypted text of the file.
   * @throws BatonError CONFIG_INVALID
   */
  read(): string {
    if (this.#cachedText !== null && this.exists()) return this.#cachedText
    const text = readText(this.path)
    this.#cachedText = isSealed(text) ? this.#decrypt(text) : text
    return this.#cachedText
  }

  /** @throws BatonError CONFIG_INVALID, STORAGE_FAILED */
  write(text: string): void {
    replaceFile(this.path, this.#passphraseFile === null ? text : this.#encrypt(text), true)
    this.#cachedText = text
  }

  /**
   * Encrypts the file if it is plain and a passphrase is configured.
   * @returns a warning if the file is read-only and so stays plain; otherwise null
   * @throws BatonError CONFIG_INVALID, STORAGE_FAILED
   */
  seal(): string | null {
    if (this.#passphraseFile === null || !this.exists()) return null
    const text = readText(this.path)
    if (isSealed(text)) return null
    if (!canReplace(this.path)) return `${this.path} is read-only, so it stays without encryption`
    this.write(text)
    return null
  }

  /**
   * False if this process does not see the passphrase file, which may exist only for the node's service.
   * @throws BatonError CONFIG_INVALID if the passphrase is too short
   */
  canOpen(): boolean {
    if (this.#passphraseFile === null) return true
    if (!existsSync(this.#passphraseFile)) return false
    this.#passphrase()
    return true
  }

  #encrypt(text: string): string {
    return `${JSON.stringify({ format: FORMAT, ...seal(text, this.#passphrase(), COST) }, null, 2)}\n`
  }

  #decrypt(text: string): string {
    const read = parseJson(sealedSchema, text, 'CONFIG_INVALID', this.path)
    if (!read.ok) throw new BatonError('CONFIG_INVALID', `${this.path} is damaged: it is no encrypted key`)
    const passphrase = this.#passphrase()
    try {
      return unseal(read.value, read.value.sealed, passphrase)
    } catch (error) {
      throw new BatonError('CONFIG_INVALID', `${this.path} cannot be decrypted with ${this.#passphraseFile}`, {
        remedy:
          'put back the passphrase with which it was encrypted, or delete the file: another node of the cluster sends the key again',
        cause: error,
      })
    }
  }

  #passphrase(): string {
    if (this.#passphraseFile === null) {
      throw new BatonError('CONFIG_INVALID', `${this.path} is encrypted, and there is no passphrase`, {
        remedy: 'name the file with the passphrase in engine.passphrase',
      })
    }
    if (!existsSync(this.#passphraseFile)) {
      throw new BatonError('CONFIG_INVALID', `there is no ${this.#passphraseFile}, which engine.passphrase names`)
    }
    const passphrase = readText(this.#passphraseFile).trim()
    if (passphrase.length >= PASSPHRASE_CHARACTERS_MIN) return passphrase
    const why = `${this.#passphraseFile} needs at least ${PASSPHRASE_CHARACTERS_MIN} characters`
    throw new BatonError('CONFIG_INVALID', why, { remedy: 'make a new one, for example with openssl rand -hex 32' })
  }
}

function isSealed(text: string): boolean {
  return text.includes(`"${FORMAT}"`)
}
