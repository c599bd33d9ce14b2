/** AR7: a path is not the storage behind it. An archive has a random id, and a node writes only where it finds the id that it knows. */

import { randomUUID } from 'node:crypto'
import { readFile, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { unmountedAbove } from '../../../platform/files/unmounted.ts'
import { shellWord } from '../../../platform/text/shell-word.ts'
import { isMissing } from './format.ts'

const IN_ARCHIVE = '.baton-archive'
/** Has the id and the path. A backup has it too, so that a restored node does not take an empty mount point for its archive. */
export const ARCHIVE_ID_FILE = 'archive.id'

/** Whether this path has another storage behind it than the one that the node has written to. @throws errors of the file system */
export async function isOtherArchive(folder: string, dataFolder: string): Promise<boolean> {
  return (await compareIds(folder, dataFolder)) === 'other'
}

/** Whether the node has written to this storage before. @throws errors of the file system */
export async function isOwnArchive(folder: string, dataFolder: string): Promise<boolean> {
  return (await compareIds(folder, dataFolder)) === 'own'
}

/** The id that the node knows for this path; null if none. It reads only the data folder. */
export async function knownArchiveId(folder: string, dataFolder: string): Promise<string | null> {
  const known = await textOf(join(dataFolder, ARCHIVE_ID_FILE)).catch(() => '')
  return known.endsWith(` ${folder}`) ? known.split(' ')[0]! : null
}

async function compareIds(folder: string, dataFolder: string): Promise<'own' | 'other' | 'new'> {
  const [found, known] = [await textOf(join(folder, IN_ARCHIVE)), await textOf(join(dataFolder, ARCHIVE_ID_FILE))]
  if (known === `${found} ${folder}`) return 'own'
  return known.slice(known.indexOf(' ') + 1) === folder ? 'other' : 'new'
}

/** A node that knows no id for this path takes the one there, or makes one. @throws BatonError STORAGE_FAILED; errors of the file system */
export async function requireOwnArchive(folder: string, dataFolder: string): Promise<void> {
  const [mark, note] = [join(folder, IN_ARCHIVE), join(dataFolder, ARCHIVE_ID_FILE)]
  const compared = await compareIds(folder, dataFolder)
  if (compared === 'own') return
  if (compared === 'other') {
    throw new BatonError(
      'STORAGE_FAILED',
      `${folder} is not the archive that this node has written to. Mount its disk. If a disk was mounted there since, it hides that archive: copy those files to it first. If it is to take the place of that archive, delete ${note}`,
    )
  }
  const bare = await stat(mark).then(
    () => null,
    () => unmountedAbove(folder),
  )
  if (bare !== null) {
    const consent = `To begin an archive on this disk all the same, run: touch ${shellWord(mark)}`
    throw new BatonError(
      'STORAGE_FAILED',
      `${folder} has no archive, and nothing is mounted at ${bare}. Mount its disk. ${consent}`,
    )
  }
  // Of two nodes that append at once, the first line counts.
  if ((await textOf(mark)) === '') await writeFile(mark, `${randomUUID()}\n`, { flag: 'a', flush: true })
  await writeFile(note, `${await textOf(mark)} ${folder}\n`, { mode: 0o600, flush: true })
}

function textOf(file: string): Promise<string> {
  return readFile(file, 'utf8').then(
    (text) => text.split('\n')[0]!,
    (error: unknown) => (isMissing(error) ? '' : Promise.reject(error)),
  )
}
