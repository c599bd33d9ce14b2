/** The list of files from which every form of a release is written, and that list as a tar file. */
import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import {
  chmodSync,
  copyFileSync,
  createWriteStream,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { createGzip } from 'node:zlib'
import { ReleaseError } from './run.ts'

/** A mode is never taken from the disk, where it depends on the umask. */
export type Entry = { readonly path: string; readonly isProgram?: boolean } & (
  | { readonly from: string }
  | { readonly text: string }
  | { readonly link: string }
  | { readonly isFolder: true; readonly isShared?: true }
)

/** What all forms of one build share. */
export interface Build {
  readonly version: string
  readonly commit: string
  /** Of the commit, in seconds. It is the time of every file. */
  readonly time: number
  /** Of gzip. */
  readonly level: number
  readonly out: string
  /** Removed at the end. */
  readonly work: string
}

export function modeOf(entry: Entry): number {
  if ('isFolder' in entry) return entry.isShared ? 0o1777 : 0o755
  return entry.isProgram ? 0o755 : 0o644
}

export function below(folder: string, entries: readonly Entry[]): Entry[] {
  return entries.map((entry) => ({ ...entry, path: join(folder, entry.path) }))
}

/** All files below a folder, in a fixed order. */
export function filesIn(folder: string): (Entry & { readonly from: string })[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
    .sort()
    .map((from) => ({ path: relative(folder, from), from }))
}

/** The folders that contain these entries, each after its parent. */
export function foldersOf(entries: readonly Entry[]): string[] {
  const folders = new Set<string>()
  for (const { path } of entries) for (let at = dirname(path); at !== '.'; at = dirname(at)) folders.add(at)
  return [...folders].sort()
}

/** Writes the entries into a new folder, and returns it. */
export function stage(entries: readonly Entry[], { work }: Build): string {
  const root = mkdtempSync(join(work, 'stage-'))
  for (const entry of [...foldersOf(entries).map((path): Entry => ({ path, isFolder: true })), ...entries]) {
    const to = join(root, entry.path)
    if ('link' in entry) symlinkSync(entry.link, to)
    else if ('isFolder' in entry) mkdirSync(to, { recursive: true })
    else if ('from' in entry) copyFileSync(entry.from, to)
    else writeFileSync(to, entry.text)
    if (!('link' in entry)) chmodSync(to, modeOf(entry))
  }
  return root
}

interface TarOptions {
  readonly isCompressed?: boolean
  /** With another owner than root, the tar file has only the given entries, and not the folders above them. */
  readonly owner?: number
}

/** @returns the SHA-256 of the tar file before compression */
export async function writeTar(
  file: string,
  entries: readonly Entry[],
  build: Build,
  { isCompressed = true, owner = 0 }: TarOptions = {},
): Promise<string> {
  const root = stage(entries, build)
  const names = owner === 0 ? readdirSync(root).sort() : entries.map(({ path }) => path)
  const fixed = ['--format=gnu', '--sort=name', `--mtime=@${build.time}`, `--owner=${owner}`, `--group=${owner}`]
  // Without the user's TAR_OPTIONS.
  const tar = spawn('tar', ['--create', '--file=-', '--numeric-owner', ...fixed, '--', ...names], {
    cwd: root,
    env: { PATH: process.env.PATH },
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const hash = createHash('sha256')
  tar.stdout.on('data', (bytes: Buffer) => hash.update(bytes))
  const written = isCompressed
    ? pipeline(tar.stdout, createGzip({ level: build.level }), createWriteStream(file))
    : pipeline(tar.stdout, createWriteStream(file))
  const [[status]] = await Promise.all([once(tar, 'close'), written])
  if (status !== 0) throw new ReleaseError(`tar has failed with status ${status}: a release needs GNU tar`)
  rmSync(root, { recursive: true })
  return hash.digest('hex')
}
