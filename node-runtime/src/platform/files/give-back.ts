/** HO7: a command that root runs in the folder of a service leaves no file that the service cannot use. */

import {
  closeSync,
  constants,
  fchownSync,
  fstatSync,
  openSync,
  readdirSync,
  readlinkSync,
  realpathSync,
  type Stats,
  statSync,
} from 'node:fs'
import { basename, dirname, join } from 'node:path'

const DEPTH_MAX = 3
/** File systems date by a coarse clock. */
const SLACK_MS = 50

const used = new Map<string, readonly string[]>()

/** Gives what this process has made to the owner of the data folder, or of the folder above. Linux only. @param named further files, each with those that begin like it */
export function giveBackAtExit(dataFolder: string, named: readonly string[] = []): void {
  if (process.geteuid?.() !== 0 || used.has(dataFolder)) return
  if (used.size === 0) {
    process.once('exit', () => {
      for (const [folder, files] of used)
        attempt(() =>
          giveBack(
            folder,
            files.flatMap((file) => attempt(() => alike(file)) ?? []),
            performance.timeOrigin,
          ),
        )
    })
  }
  used.set(dataFolder, named)
}

function alike(file: string): readonly string[] {
  const stem = `${basename(file).split('.')[0]}.`
  return readdirSync(dirname(file)).flatMap((name) => (name.startsWith(stem) ? join(dirname(file), name) : []))
}

/** A file may be missing, or be removed by a running node. */
function attempt<Result>(action: () => Result): Result | undefined {
  try {
    return action()
  } catch {
    return undefined
  }
}

function giveBack(dataFolder: string, beside: readonly string[], since: number): void {
  const owner = [dataFolder, dirname(dataFolder)]
    .map((path) => statSync(path, { throwIfNoEntry: false }))
    .find((one) => one?.uid)
  if (owner === undefined) return
  for (const path of [dataFolder, ...beside]) attempt(() => give(realpathSync(path), owner, since - SLACK_MS, 0))
}

/** The service can put links there, so only the file that was opened and checked changes its owner. */
function give(path: string, owner: Stats, since: number, depth: number): void {
  const file = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK)
  try {
    const stats = fstatSync(file)
    if (readlinkSync(`/proc/self/fd/${file}`) !== path) return
    const isNew =
      stats.uid === 0 && (stats.birthtimeMs || stats.mtimeMs) >= since && (stats.isDirectory() || stats.nlink === 1)
    if (isNew && statSync(dirname(path)).uid === owner.uid) fchownSync(file, owner.uid, owner.gid)
    if (!stats.isDirectory() || depth === DEPTH_MAX) return
  } finally {
    closeSync(file)
  }
  for (const entry of readdirSync(path, { withFileTypes: true })) {
    if (entry.isFile() || entry.isDirectory()) attempt(() => give(join(path, entry.name), owner, since, depth + 1))
  }
}
