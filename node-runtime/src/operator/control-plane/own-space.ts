/**
 * RG14: allocates blocks behind the end of workerd's databases and journals. SQLite then writes into space that no other program can take. Sizes and
 * contents stay as they are, so this is safe while workerd runs. Node has no call for it, so it needs `fallocate` of util-linux.
 */

import { execFile } from 'node:child_process'
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'

const MIB = 2 ** 20
/** SQLite writes a journal from its start again after 1,000 pages. A small volume gives each file only a part of itself. */
const JOURNAL = { bytes: 4.25 * MIB, part: 1 / 16 }
const AHEAD = { bytes: MIB, part: 1 / 128 }
const ALLOCATE_MS_MAX = 10_000

export class OwnSpace {
  readonly #folder: string
  /** What was last asked for each file in vain. Some systems allocate nothing ahead. */
  readonly #inVain = new Map<string, string>()

  constructor(folder: string) {
    this.#folder = folder
  }

  /** Resolves to whether every journal has space for further decisions. @throws errors of the file system */
  async keep(volumeBytes: number, freeBytes: number): Promise<boolean> {
    const share = ({ bytes, part }: typeof AHEAD) => Math.floor(Math.min(bytes, part * volumeBytes))
    const ahead = share(AHEAD)
    const names = await readdir(this.#folder, { recursive: true })
    const databases = names.filter((name) => name.endsWith('.sqlite')).map((name) => join(this.#folder, name))
    const files = [
      ...databases.map((path) => ({ path: `${path}-wal`, least: share(JOURNAL) })),
      ...databases.map((path) => ({ path, least: 0 })),
    ]
    let [free, hasSpace] = [freeBytes, true]
    for (const { path, least } of files) {
      const file = await stat(path).catch(() => null)
      // workerd has not opened this database, so it has no journal.
      if (file === null) continue
      let owned = file.blocks * 512
      const wanted = Math.max(least, file.size + ahead)
      const attempt = `${file.ino} ${Math.floor(wanted / ahead)}`
      if (wanted - owned > ahead / 4 && wanted - owned < free / 2 && this.#inVain.get(path) !== attempt) {
        free -= wanted - owned
        owned = await allocate(path, wanted)
        if (owned < wanted) this.#inVain.set(path, attempt)
      }
      if (least > 0 && owned - file.size < ahead / 2) hasSpace = false
    }
    return hasSpace && files.length > 0
  }
}

/** Resolves to the bytes that the file owns afterwards. With `--keep-size`, the command creates no file. */
async function allocate(path: string, bytes: number): Promise<number> {
  const words = ['--keep-size', '--length', String(bytes), '--', path]
  await promisify(execFile)('fallocate', words, { timeout: ALLOCATE_MS_MAX }).catch(() => undefined)
  return stat(path).then(
    ({ blocks }) => blocks * 512,
    () => 0,
  )
}
