/**
 * A data folder on a small disk that fills up. If this user may mount one, it is a real file system. Otherwise the node
 * is started with `e2e-page-limit.ts`, which makes the real SQLite refuse to grow, with the same error from the same
 * place.
 */
import { spawnSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

const PAGE_LIMIT = pathToFileURL(join(import.meta.dirname, 'page-limit.ts')).href
const PAGE_BYTES = 4_096

export interface SmallDisk {
  /** Environment variables for the node that uses this disk while it is small. */
  readonly environment: Readonly<Record<string, string>>
  /** Enlarges the disk, as an operator would. */
  makeRoom(): void
  /** Call it only when no process uses the disk any more. */
  remove(): void
}

/** Null when this user may not mount. */
export function mountedDisk(folder: string, bytes: number): SmallDisk | null {
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  const mounted = spawnSync('mount', ['-t', 'tmpfs', '-o', `size=${bytes},mode=700`, 'tmpfs', folder])
  if (mounted.status !== 0) return null
  return {
    environment: {},
    makeRoom() {
      const done = spawnSync('mount', ['-o', `remount,size=${64 * bytes}`, folder])
      if (done.status !== 0) throw new Error(`remount: ${done.stderr}`)
    },
    // Lazy unmount: a process that is just ending may still hold the disk.
    remove: () => void spawnSync('umount', ['-l', folder]),
  }
}

export function limitedDatabase(bytes: number): SmallDisk {
  const inherited = process.env.NODE_OPTIONS ?? ''
  return {
    environment: {
      NODE_OPTIONS: `${inherited} --import=${PAGE_LIMIT}`.trim(),
      BATON_TEST_PAGES: String(Math.floor(bytes / PAGE_BYTES)),
    },
    makeRoom() {},
    remove() {},
  }
}
