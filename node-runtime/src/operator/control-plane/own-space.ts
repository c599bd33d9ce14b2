/**
 * RG14: allocates blocks behind the end of workerd's databases and journals. SQLite then writes into space that no other program can take. Sizes and
 * contents stay as they are, so this is safe while workerd runs. Node has no call for it, so koffi calls the C library.
 */

import { existsSync } from 'node:fs'
import { open, readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { loadKoffi } from '../../platform/program/koffi.ts'

const MIB = 2 ** 20
/** SQLite writes a journal from its start again after 1,000 pages. A small volume gives each file only a part of itself. */
const JOURNAL = { bytes: 4.25 * MIB, part: 1 / 16 }
const AHEAD = { bytes: MIB, part: 1 / 128 }
/** FALLOC_FL_KEEP_SIZE */
const KEEP_SIZE = 1

type Fallocate = (file: number, mode: number, offset: number, bytes: number) => Promise<unknown>

export class OwnSpace {
  readonly #folder: string
  readonly #fallocate = loadFallocate()
  /** What was last asked for each file in vain. Some systems allocate nothing ahead. */
  readonly #inVain = new Map<string, string>()

  /** @param folder of the databases alone. The root of a volume has `lost+found`, which only root can read. */
  constructor(folder: string) {
    this.#folder = folder
  }

  /** Resolves to whether every journal has space for further decisions. @throws errors of the file system */
  async keep(volumeBytes: number, freeBytes: number): Promise<boolean> {
    const share = ({ bytes, part }: typeof AHEAD) => Math.floor(Math.min(bytes, part * volumeBytes))
    const ahead = share(AHEAD)
    const names = existsSync(this.#folder) ? await readdir(this.#folder, { recursive: true }) : []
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
        owned = await allocate(this.#fallocate, path, wanted)
        if (owned < wanted) this.#inVain.set(path, attempt)
      }
      if (least > 0 && owned - file.size < ahead / 2) hasSpace = false
    }
    return hasSpace && files.length > 0
  }
}

/** Null where the call does not exist. Both released architectures have offsets of 64 bits. */
function loadFallocate(): Fallocate | null {
  const libc = process.platform === 'linux' ? loadKoffi()?.load(null) : undefined
  const call = libc?.func('int fallocate(int, int, int64_t, int64_t)')
  return call === undefined ? null : (promisify(call.async) as Fallocate)
}

/** Resolves to the bytes that the file owns afterwards. Closing it releases no lock, because workerd is another process. */
async function allocate(fallocate: Fallocate | null, path: string, bytes: number): Promise<number> {
  await using file = await open(path, 'r+').catch(() => null)
  if (file === null) return 0
  await fallocate?.(file.fd, KEEP_SIZE, 0, bytes)
  return (await file.stat()).blocks * 512
}
