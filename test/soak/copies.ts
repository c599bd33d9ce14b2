/** The oracle of copies. It reads the blocks from the disks, and asks no node what it has. */
import { hash } from 'node:crypto'
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import type { LogIndex } from '@baton/shared/base/ids'
import { decodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import { decodeContent } from '@baton/shared/formats/log/content-codec'
import type { LogEntry } from '@baton/shared/formats/log/types'
import { logTable } from '../../node-runtime/src/daemon/store/log-table.ts'
import { redoWrites } from '../../node-runtime/src/daemon/store/redo.ts'
import type { Host } from './host.ts'
import { Violation } from './violation.ts'
import type { World } from './world.ts'

export interface Copy {
  readonly kind: 'database' | 'log' | 'aside' | 'backup' | 'archive'
  readonly place: string
  /** The hosts whose nodes were told about the place. */
  readonly hosts: readonly Host[]
  /** For each height, the hash of the block, or of its archive file. */
  readonly blocks: ReadonlyMap<number, string>
}

export function findCopies(world: World): readonly Copy[] {
  if (world.layout.isValidator) return []
  const onHosts = world.hosts.flatMap((host) => {
    const read = (kind: Copy['kind'], place: string) => readDatabase(kind, place, host, world.path('oracle'))
    return [
      ...read('database', host.data),
      ...namesIn(host.data, /^aside-/).flatMap((name) => read('aside', join(host.data, name))),
      ...host.dailyBackups.flatMap((folder) => read('backup', folder)),
    ]
  })
  const archives = [...world.shares].flatMap(([point, storage]) => {
    const hosts = world.hosts.filter(({ settings }) => settings['archive.folder'] === point)
    // The folders inside an archive have the files of other histories.
    const folders = readdirSync(storage, { withFileTypes: true }).filter((entry) => entry.isDirectory())
    return [readArchive(storage, hosts), ...folders.map(({ name }) => readArchive(join(storage, name), []))]
  })
  return [...onHosts, ...archives]
}

/** The last block that a node can reach from its database, with the blocks of all copies. */
export function reachOf(copies: readonly Pick<Copy, 'kind' | 'blocks'>[], unrepeatable: World['unrepeatable']): number {
  const tips = copies.filter(({ kind }) => kind === 'database').map(({ blocks }) => Math.max(0, ...blocks.keys()))
  const reaches = [0, ...tips].map((tip) => {
    let reach = tip
    while (hasBlock(copies, reach + 1)) reach++
    const calls = unrepeatable.filter(({ latest }) => latest > tip)
    return Math.min(reach, ...calls.map(({ after }) => Math.max(after, tip)))
  })
  return Math.max(...reaches)
}

export function hasBlock(copies: readonly Pick<Copy, 'blocks'>[], height: number): boolean {
  return copies.some(({ blocks }) => blocks.has(height))
}

/** A running node with a retention may still rely on a disk that has just been lost. */
export function isDropping({ kind, hosts }: Copy): boolean {
  return kind === 'log' || (kind === 'database' && hosts.some(({ runs, settings }) => runs && settings['history.keep']))
}

/** Each block that had a copy at the last audit, or after the last loss of a disk, must still have one. @throws Violation */
export function auditCopies(world: World, upTo: number): void {
  const now = findCopies(world)
  const mayGo = (host: Host) => host.settings['history.lastCopy'] === 'drop' || !world.hosts.includes(host)
  for (const copy of world.copies) {
    if (isDropping(copy) || (copy.kind !== 'archive' && copy.hosts.some(mayGo))) continue
    const gone = [...copy.blocks.keys()].filter((height) => height <= upTo && !hasBlock(now, height))
    if (gone.length > 0)
      throw new Violation('data', `the last copy of the blocks ${span(gone)} is deleted; it was in ${copy.place}`)
  }
  world.copies = now
}

export function span(heights: readonly number[]): string {
  return `${Math.min(...heights)} to ${Math.max(...heights)}`
}

function namesIn(folder: string, pattern: RegExp): readonly string[] {
  return existsSync(folder) ? readdirSync(folder).filter((name) => pattern.test(name)) : []
}

/** Null if a running command or node has removed a file meanwhile. */
function unlessRemoved<T>(read: () => T): T | null {
  try {
    return read()
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null
    throw error
  }
}

function readArchive(place: string, hosts: readonly Host[]): Copy {
  const blocks = new Map<number, string>()
  for (const name of namesIn(place, /\.blocks$/)) {
    const [from, to] = name.split('-').slice(-2).map(Number.parseFloat) as [number, number]
    const file = unlessRemoved(() => hash('sha256', readFileSync(join(place, name))))
    for (let height = from; file !== null && height <= to; height++) blocks.set(height, file)
  }
  return { kind: 'archive', place, hosts, blocks }
}

/** SQLite changes a folder that it opens, so the files are read in `scratch`. */
function readDatabase(kind: Copy['kind'], place: string, host: Host, scratch: string): readonly Copy[] {
  rmSync(scratch, { recursive: true, force: true })
  mkdirSync(scratch)
  const copyFiles = () => {
    for (const name of namesIn(place, /^node\.db(-wal|-redo2?)?$/)) copyFileSync(join(place, name), join(scratch, name))
  }
  if (unlessRemoved(kind === 'database' ? () => host.whilePaused(copyFiles) : copyFiles) === null) return []
  using database = new DatabaseSync(join(scratch, 'node.db'))
  if (database.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'blocks'").get() === undefined) return []
  const rows = database.prepare('SELECT height, hash FROM blocks').all()
  const blocks = new Map(rows.map((row) => [Number(row.height), String(row.hash)]))
  const entries = [...logTable(database).rows(0 as LogIndex, Number.MAX_SAFE_INTEGER as LogIndex)]
  for (const write of redoWrites(database, scratch)) {
    if (write.kind === 'block') blocks.set(write.height, write.hash)
    if (write.kind === 'dropBlock') blocks.delete(write.height)
    if (write.kind === 'entry') entries.push(write.entry)
  }
  const tip = Math.max(0, ...blocks.keys())
  const unexecuted = entries.flatMap(decidedIn).filter(([height]) => height > tip)
  return [
    { kind, place, hosts: [host], blocks },
    { kind: 'log', place, hosts: [host], blocks: new Map(unexecuted) },
  ]
}

/** The log has the body of a block before its certificate. */
function decidedIn({ kind, body }: LogEntry): (readonly [height: number, hash: string])[] {
  const content = decodeContent(kind, body)
  if (!content.ok || content.value.kind !== 'decided') return []
  const certificate = decodeCertificate(content.value.certificate)
  return certificate.ok ? [[certificate.value.height, certificate.value.block]] : []
}
