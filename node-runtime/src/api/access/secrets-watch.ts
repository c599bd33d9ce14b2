/** API13: reads certificates and tokens again while a server runs: certificates are renewed by other programs, and tokens are added and revoked. */
import { readFile } from 'node:fs/promises'
import { BatonError } from '@baton/shared/errors'
import type { Log } from '@baton/shared/ports/log'
import { type ApiSecrets, type ApiTexts, type ReadSecrets, readSecrets } from '../../config/api-secrets.ts'
import { reasonOf } from '../../config/file-error.ts'
import type { ApiConfig } from '../../config/types.ts'
import { textOf } from '../../text/read-text.ts'

const LOOK_MS = 10_000

export class SecretsWatch {
  readonly #files: ApiConfig['files']
  readonly #log: Pick<Log, 'info' | 'error'>
  #secrets: ApiSecrets
  /** The files as they were last read, in use or not. */
  #seen: string
  /** Whether the files as last read were faulty, and the log does not say so yet. */
  #doubted = false
  #timer: NodeJS.Timeout | undefined
  /** Called with new secrets, before they count. */
  onChange: (secrets: ApiSecrets) => void = () => undefined

  private constructor(files: ApiConfig['files'], log: Pick<Log, 'info' | 'error'>, secrets: ApiSecrets, seen: string) {
    this.#files = files
    this.#log = log
    this.#secrets = secrets
    this.#seen = seen
  }

  /** @throws BatonError CONFIG_INVALID when a file has changed since the configuration was checked, and cannot be used */
  static async open(files: ApiConfig['files'], log: Pick<Log, 'info' | 'error'>): Promise<SecretsWatch> {
    const { seen, read } = await readAll(files)
    if (read.ok) return new SecretsWatch(files, log, read.value, seen)
    throw new BatonError('CONFIG_INVALID', `${files[read.key]} cannot be used: ${read.why}`)
  }

  get secrets(): ApiSecrets {
    return this.#secrets
  }

  start(): void {
    if (Object.keys(this.#files).length === 0) return
    this.#timer = setInterval(() => void this.look(), LOOK_MS)
    this.#timer.unref()
  }

  stop(): void {
    clearInterval(this.#timer)
  }

  /** Takes the files if they have changed and fit together; otherwise the old ones stay in use. */
  async look(): Promise<void> {
    const { seen, read } = await readAll(this.#files)
    const isNew = seen !== this.#seen
    this.#seen = seen
    if (read.ok) {
      this.#doubted = false
      if (!isNew) return
      this.onChange(read.value)
      this.#secrets = read.value
      this.#log.info({ event: 'api-files-read' }, 'the changed certificates and tokens are in use')
    } else if (isNew) {
      // Certificate and key are replaced one after the other: the next look sees both.
      this.#doubted = true
    } else if (this.#doubted) {
      this.#doubted = false
      const { key, why } = read
      const file = this.#files[key]
      const sentence = `${file} cannot be used: ${why}. The old certificates and tokens stay in use`
      this.#log.error({ event: 'api-files-refused', key, why }, sentence)
    }
  }
}

async function readAll(files: ApiConfig['files']): Promise<{ readonly seen: string; readonly read: ReadSecrets }> {
  const texts: { -readonly [Key in keyof ApiTexts]: ApiTexts[Key] } = {}
  for (const [name, file] of Object.entries(files)) {
    const key = name as keyof ApiTexts
    try {
      texts[key] = textOf(await readFile(file))
    } catch (error) {
      const why = reasonOf(error)
      return { seen: `${key}: ${why}`, read: { ok: false, key, why } }
    }
  }
  return { seen: JSON.stringify(texts), read: readSecrets(texts) }
}
