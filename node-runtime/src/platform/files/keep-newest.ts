import { readdirSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'

/** Bounds a cache: deletes all entries of the folder but the `count` that were changed last. Several processes may do so at once. */
export function keepNewest(folder: string, count: number): void {
  const entries = readdirSync(folder)
    .map((name) => join(folder, name))
    .map((path) => ({ path, at: statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0 }))
  for (const { path } of entries.sort((a, b) => b.at - a.at).slice(count))
    rmSync(path, { recursive: true, force: true })
}
