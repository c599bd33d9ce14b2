/**
 * The file with the key of the validator, encrypted if there is a passphrase: scrypt and AES-256-GCM. A plain file is encrypted when the node starts, so an
 * operator can just put `priv_validator_key.json` there.
 */
import { existsSync } from 'node:fs'
import { BatonError } from '@baton/shared/base/errors'
import { parseJson } from '@baton/shared/base/json-text'
import { z } from 'zod'
import { canReplace } from '../../../platform/files/writable.ts'
import { readText } from '../../../platform/text/read-text.ts'
import { replaceFile } from '../../../setup/identity/durable-file.ts'
import { envelopeSchema, seal, unseal } from '../../../setup/identity/sealed-text.ts'
import type { CometbftConfig } from './kind.ts'

const FORMAT = 'baton-sealed-key/1'
/** 16 MiB and 50 ms for each guess. */
const COST = { N: 2 ** 14, r: 8, p: 1 } as const
const PASSPHRASE_CHARACTERS_MIN = 16

const sealedSchema = envelopeSchema(COST).extend({ format: z.literal(FORMAT), sealed: z.string() })

export class KeyFile {
  readonly path: string
  readonly #passphraseFile: string | null
  /** Decrypting takes too long for a running master. The process has the key in its memory anyway. */
  #read: string | null = null

  constructor({ keyFile, passphraseFile }: Pick<CometbftConfig, 'keyFile' | 'passphraseFile'>) {
    this.path = keyFile
    this.#passphraseFile = passphraseFile
  }

  exists(): boolean {
    if (existsSync(this.path)) return true
    this.#read = null
    return false
  }

  /** The key as CometBFT writes it. @throws BatonError CONFIG_INVALID */
  read(): string {
    if (this.#read !== null && this.exists()) return this.#read
    const text = readText(this.path)
    this.#read = isSealed(text) ? this.#open(text) : text
    return this.#read
  }

  /** @throws BatonError CONFIG_INVALID, STORAGE_FAILED */
  write(text: string): void {
    replaceFile(this.path, this.#passphraseFile === null ? text : this.#sealed(text), true)
    this.#read = text
  }

  /** Encrypts a plain file if there is a passphrase. Returns a warning if the file is read-only. @throws BatonError CONFIG_INVALID, STORAGE_FAILED */
  seal(): string | null {
    if (this.#passphraseFile === null || !this.exists()) return null
    const text = readText(this.path)
    if (isSealed(text)) return null
    if (!canReplace(this.path)) return `${this.path} is read-only, so it stays without encryption`
    this.write(text)
    return null
  }

  /** False when the passphrase is out of reach: only the service may have it. @throws BatonError CONFIG_INVALID for a wrong one */
  canOpen(): boolean {
    if (this.#passphraseFile === null) return true
    if (!existsSync(this.#passphraseFile)) return false
    this.#passphrase()
    return true
  }

  #sealed(text: string): string {
    return `${JSON.stringify({ format: FORMAT, ...seal(text, this.#passphrase(), COST) }, null, 2)}\n`
  }

  #open(text: string): string {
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
