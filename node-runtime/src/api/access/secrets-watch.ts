/** API13: reads certificates and tokens again while a server runs: certificates are renewed by other programs, and tokens are added and revoked. */

import { readFile, stat } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { BatonError } from '@baton/shared/base/errors'
import type { Log } from '@baton/shared/base/log'
import { reasonOf } from '../../platform/files/file-error.ts'
import { Jobs } from '../../platform/jobs.ts'
import { textOf } from '../../platform/text/read-text.ts'
import {
  type ApiFileKey,
  type ApiSecrets,
  type ApiTexts,
  type Refusal,
  readSecrets,
  usablePart,
  whyTooOpen,
} from '../../setup/config/api-secrets.ts'
import { whyOutOfDate } from '../../setup/config/pem.ts'
import type { ApiConfig } from '../../setup/config/types.ts'

type Files = ApiConfig['files']
type WatchLog = Pick<Log, 'info' | 'warn' | 'error'>
type Group = readonly ApiFileKey[]
type Read = { readonly ok: true; readonly texts: ApiTexts } | (Refusal & { readonly readable?: string })

const LOOK_MS = 5_000
/** A file that is written in place is empty or short for a moment, and a list of tokens is valid also then. */
const SETTLE_MS = 500
/** Each counts by itself, so that a faulty certificate does not keep a revoked token alive. */
const GROUPS: readonly Group[] = [['certificate', 'key'], ['clientAuthority'], ['tokens']]

export class SecretsWatch {
  readonly #files: Files
  readonly #log: WatchLog
  #texts: ApiTexts
  #secrets: ApiSecrets
  /** For each group whose files are refused: why, and in how many looks in a row. */
  readonly #refused = new Map<Group, { readonly why: string; readonly looks: number }>()
  #looking: Promise<void> | null = null
  readonly #jobs = new Jobs()
  /** Called when other secrets count. */
  onChange: (secrets: ApiSecrets) => void = () => undefined
  /** Called after each look: why a file is not in use, or null. */
  onObstacle: (why: string | null) => void = () => undefined

  private constructor(files: Files, log: WatchLog, texts: ApiTexts) {
    const read = readSecrets(texts)
    if (!read.ok) throw new BatonError('CONFIG_INVALID', whyUnusable(files, read))
    this.#files = files
    this.#log = log
    this.#texts = texts
    this.#secrets = read.value
  }

  /**
   * @param inUse the texts of an earlier watch in this process, which stay in use until the files are found good
   * @throws BatonError CONFIG_INVALID when a file has changed since the configuration was checked, and cannot be used
   */
  static async open(files: Files, log: WatchLog, inUse?: ApiTexts): Promise<SecretsWatch> {
    if (inUse !== undefined) return new SecretsWatch(files, log, inUse)
    const read = await readGroup(files, GROUPS.flat())
    if (!read.ok) throw new BatonError('CONFIG_INVALID', whyUnusable(files, read))
    return new SecretsWatch(files, log, read.texts)
  }

  get secrets(): ApiSecrets {
    return this.#secrets
  }

  get texts(): ApiTexts {
    return this.#texts
  }

  start(): void {
    if (Object.keys(this.#files).length === 0) return
    // The job does not wait for the look, so that the next one notices a read that hangs.
    this.#jobs.add({ everyMs: LOOK_MS }, () => void this.look())
    this.#jobs.start()
  }

  stop(): void {
    this.#jobs.stop()
  }

  /** Takes the files that have changed and can be used. One look runs at a time: reads of a mount that hangs would take every thread of the pool. */
  look(): Promise<void> {
    if (this.#looking !== null) this.onObstacle('a read does not return')
    this.#looking ??= this.#lookAtAll().finally(() => {
      this.#looking = null
    })
    return this.#looking
  }

  async #lookAtAll(): Promise<void> {
    let obstacle: string | null = null
    for (const group of GROUPS) {
      const refusal = await this.#lookAt(group)
      if (refusal === null) this.#refused.delete(group)
      else this.#refuse(group, refusal)
      obstacle ??= refusal && whyUnusable(this.#files, refusal)
    }
    this.onObstacle(obstacle)
  }

  async #lookAt(group: Group): Promise<Refusal | null> {
    const first = await this.#read(group)
    if (first.texts === null || areSame(group, first.texts, this.#texts)) return first.fault
    await sleep(SETTLE_MS)
    const { texts, fault } = await this.#read(group)
    if (texts === null || !areSame(group, first.texts, texts)) return fault
    return this.#take(group, { ...this.#texts, ...texts }) ?? fault
  }

  /** `texts` is what should count from now on. It is null if the old certificate must stay, because a server cannot do without one. */
  async #read(group: Group): Promise<{ readonly texts: ApiTexts | null; readonly fault: Refusal | null }> {
    const [key] = group
    const read = await readGroup(this.#files, group)
    if (key !== 'tokens' && key !== 'clientAuthority')
      return read.ok ? { texts: read.texts, fault: null } : { texts: null, fault: read }
    const judged = read.ok ? readSecrets(read.texts) : read
    if (read.ok && judged.ok) return { texts: read.texts, fault: null }
    return {
      texts: { [key]: usablePart(key, (read.ok ? read.texts[key] : read.readable) ?? '') },
      fault: judged as Refusal,
    }
  }

  #take(group: Group, texts: ApiTexts): Refusal | null {
    const read = readSecrets(texts)
    if (!read.ok) return read
    const { shown, tokens } = read.value
    const late = group.includes('certificate') && shown !== null ? whyOutOfDate(shown, Date.now()) : null
    if (late !== null) return { ok: false, key: 'certificate', why: late }
    this.#texts = texts
    this.#secrets = read.value
    this.onChange(read.value)
    const files = group.map((key) => this.#files[key]).join(' and ')
    this.#log.info({ event: 'api-files-read', key: group[0] }, `the new content of ${files} is in use`)
    if (group.includes('tokens') && tokens?.length === 0) this.#warn('tokens', 'has no token, so none is accepted')
    for (const key of group) {
      const open = whyTooOpen(key, this.#files[key]!)
      if (open !== null) this.#warn(key, `${open}. Otherwise the next start fails`)
    }
    return null
  }

  #warn(key: ApiFileKey, why: string): void {
    this.#log.warn({ event: 'api-file-doubtful', key, why }, `${this.#files[key]} ${why}`)
  }

  /** Certificate and key are replaced one after the other, so only the second look that finds the same fault tells it. */
  #refuse(group: Group, refusal: Refusal): void {
    const { key, why } = refusal
    const before = this.#refused.get(group)
    const looks = before?.why === why ? before.looks + 1 : 1
    this.#refused.set(group, { why, looks })
    if (looks !== 2) return
    const sentence = `${whyUnusable(this.#files, refusal)}. ${group.includes('certificate') ? 'Its old content stays in use' : 'Only its good entries count'}, and the next start needs a good file`
    this.#log.error({ event: 'api-files-refused', key, why }, sentence)
  }
}

async function readGroup(files: Files, group: Group): Promise<Read> {
  const texts: { -readonly [Key in ApiFileKey]?: string } = {}
  for (const key of group) {
    const file = files[key]
    if (file === undefined) continue
    let bytes: Buffer | undefined
    try {
      // A pipe or a device may never end.
      if (!(await stat(file)).isFile()) return { ok: false, key, why: 'it is not a regular file' }
      bytes = await readFile(file)
      texts[key] = textOf(bytes)
    } catch (error) {
      return { ok: false, key, why: reasonOf(error), readable: bytes?.toString() ?? '' }
    }
  }
  return { ok: true, texts }
}

function areSame(group: Group, one: ApiTexts, other: ApiTexts): boolean {
  return group.every((key) => one[key] === other[key])
}

function whyUnusable(files: Files, { key, why }: Refusal): string {
  return `${files[key]} cannot be used: ${why}`
}
