/**
 * An operator keeps the CometBFT process of a node stopped, also through a restart of the node. The command writes one file. The node renames it when
 * no process is left, so the command knows that none is just being started.
 */
import { existsSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { replaceFile } from '../../../setup/identity/durable-file.ts'

export class StopFile {
  readonly #asked: string
  readonly #done: string

  constructor(dataFolder: string) {
    this.#asked = join(dataFolder, 'engine.stop')
    this.#done = join(dataFolder, 'engine.stopped')
  }

  /** In this order, a renaming in between is not missed. */
  exists(): boolean {
    return existsSync(this.#asked) || this.isConfirmed()
  }

  isConfirmed(): boolean {
    return existsSync(this.#done)
  }

  /** @throws BatonError STORAGE_FAILED */
  write(): void {
    if (!this.exists()) replaceFile(this.#asked, '')
  }

  confirm(): void {
    try {
      renameSync(this.#asked, this.#done)
    } catch {
      // It is confirmed or removed already. After any other failure, the command gives up and says so.
    }
  }

  remove(): void {
    for (const file of [this.#asked, this.#done]) rmSync(file, { force: true })
  }
}
