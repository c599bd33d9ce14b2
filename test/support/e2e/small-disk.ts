/** A data folder on a disk that fills up. */
import { spawnSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

const PAGE_LIMIT = pathToFileURL(join(import.meta.dirname, 'page-limit.ts')).href
const PAGE_BYTES = 4_096

/** A real file system, which needs root. Returns what removes it. */
export function mountDisk(folder: string, bytes: number): () => void {
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  const mounted = spawnSync('mount', ['-t', 'tmpfs', '-o', `size=${bytes},mode=700`, 'tmpfs', folder])
  if (mounted.status !== 0) throw new Error(`this test must mount a file system: ${mounted.stderr ?? mounted.error}`)
  // Lazy unmount: a process that is just ending may still hold the disk.
  return () => void spawnSync('umount', ['-l', folder])
}

/** The environment of a node in which the real SQLite refuses to grow, as under a quota. */
export function limitedDatabase(bytes: number): Readonly<Record<string, string>> {
  return {
    NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --import=${PAGE_LIMIT}`.trim(),
    BATON_TEST_PAGES: String(Math.floor(bytes / PAGE_BYTES)),
  }
}
