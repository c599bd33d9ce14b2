/** BK10: `baton backup --max-age` leaves a note in the data folder, and the node raises an alert when the newest backup no longer serves. */

import { readFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isoDate } from '@baton/shared/base/iso-date'
import * as z from 'zod'
import { reasonOf } from '../../../platform/files/file-error.ts'
import { formatDuration } from '../../../platform/text/duration.ts'
import { jsonIn } from '../../../platform/text/json-in.ts'
import { replaceFile } from '../../../setup/identity/durable-file.ts'
import type { Node } from '../../node.ts'
import { isMissing } from '../archive/format.ts'

export const BACKUP_NOTE_FILE = 'last-backup.json'
export const MANIFEST_FILE = 'backup.json'
/** RT11: has the path of the series of backups. Each backup has it too, so that a node which is restored from one finds the later ones. */
export const SERIES_FILE = 'backups.path'
const LOOK_MS = 10_000

const noteSchema = z.object({
  maxAgeMs: z.number().positive(),
  /** Of the newest backup, in Unix ms. Without one, since when one is expected. */
  time: z.number().min(0).max(8.64e15),
  /** Null: no attempt has succeeded. */
  height: z.number().nullable(),
})

export type BackupNote = z.infer<typeof noteSchema>

export function seriesFolder(dataFolder: string): string | null {
  try {
    return readFileSync(join(dataFolder, SERIES_FILE), 'utf8').replace(/\n$/, '') || null
  } catch {
    return null
  }
}

/** BK9: whether this is the name of a whole backup. @param owner begins the names of the series */
export function isInSeries(owner: string, name: string): boolean {
  return name.startsWith(owner) && /^-\d{8}T\d{6}\.\d{3}Z$/.test(name.slice(owner.length))
}

/** Null: nobody has asked for backups. @throws Error for a note that is damaged; errors of the file system */
export async function readBackupNote(dataFolder: string): Promise<BackupNote | null> {
  const text = await readFile(join(dataFolder, BACKUP_NOTE_FILE), 'utf8').catch((error: unknown) =>
    isMissing(error) ? null : Promise.reject(error),
  )
  if (text === null) return null
  return noteSchema.safeParse(jsonIn(text)).data ?? Promise.reject(new Error('it is damaged'))
}

/** @param firstKept the first block from which on the network has the chain; null while that is unknown, or of no concern */
export function watchBackups(node: Node, firstKept: () => number | null): void {
  const { config, clock } = node
  let note: BackupNote | null = null
  let unreadable: string | null = null
  node.job({ everyMs: LOOK_MS, firstMs: 0 }, async () => {
    try {
      note = await readBackupNote(config.dataFolder)
      if (note === null && config.backup.maxAge !== undefined) {
        // On disk, so that a restart does not begin the time anew.
        note = { maxAgeMs: config.backup.maxAge, time: clock.wallNow(), height: null }
        replaceFile(join(config.dataFolder, BACKUP_NOTE_FILE), `${JSON.stringify(note)}\n`)
      }
      unreadable = null
    } catch (error) {
      unreadable = `the age of the newest backup is unknown, because ${BACKUP_NOTE_FILE} cannot be read: ${reasonOf(error)}`
    }
  })
  node.alert('backup-old', () => {
    if (unreadable !== null || note === null) return unreadable
    const { time, height } = note
    const maxAgeMs = config.backup.maxAge ?? note.maxAgeMs
    // A date that far ahead comes from a wrong clock, and says nothing about the age.
    if (Math.abs(clock.wallNow() - time) > maxAgeMs) {
      return height === null
        ? `no backup of this node has succeeded since ${isoDate(time)}`
        : `the newest backup of this node is of ${isoDate(time)}, and one is due within ${formatDuration(maxAgeMs)}`
    }
    const first = firstKept()
    if (height === null || first === null || first <= height + 1) return null
    return `the newest backup of this node ends with block ${height}, and no node or archive that it knows has the blocks before ${first}. A restore could not roll forward from it`
  })
}
