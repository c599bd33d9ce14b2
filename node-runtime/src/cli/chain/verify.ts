/** `baton verify PATH` checks what it is given with genesis alone, and asks no node. It tells the kind of its argument by the content. */

import { open, stat } from 'node:fs/promises'
import { BatonError } from '@baton/shared/base/errors'
import { reasonOf } from '../../platform/files/file-error.ts'
import { ARCHIVE } from './verify/archive.ts'
import { DISCLOSURE } from './verify/disclosure.ts'
import { DRILL_REPORT } from './verify/drill-report.ts'
import { FOLDER } from './verify/folder.ts'
import { listTransactions } from './verify/list.ts'
import { PROOF } from './verify/proof.ts'
import type { Given, Verifiable, VerifyOptions } from './verify/verifiable.ts'

const KINDS: readonly Verifiable[] = [PROOF, DISCLOSURE, DRILL_REPORT, ARCHIVE, FOLDER]
const START_BYTES = 256

/** @throws BatonError CONFIG_UNREADABLE; BAD_REQUEST for a file of no known kind; PROOF_INVALID, STORAGE_DAMAGED */
export async function verify(path: string, options: VerifyOptions): Promise<void> {
  const given = await look(path).catch((error: unknown) => {
    throw new BatonError('CONFIG_UNREADABLE', `${path} cannot be read: ${reasonOf(error)}`, { cause: error })
  })
  if (options.list !== undefined) return listTransactions(path, options.list, options.genesis)
  if (options.archive !== undefined && options.execute !== true)
    throw new BatonError('BAD_REQUEST', '--archive goes with --execute. To verify an archive, give it as the argument')
  if (!given.isFolder) {
    if (options.execute === true) throw new BatonError('BAD_REQUEST', `--execute is for a folder, and ${path} is none`)
    if (options.at !== undefined) throw new BatonError('BAD_REQUEST', `--at is for a folder, and ${path} is none`)
  }
  const kind = KINDS.find(({ fits }) => fits(given))
  if (kind === ARCHIVE && options.execute === true) {
    const remedy = 'to execute its blocks, run `baton verify BACKUP --execute --archive ARCHIVE`'
    throw new BatonError('BAD_REQUEST', '--execute has no effect on an archive', { remedy })
  }
  if (kind !== undefined) return kind.verify(given, options)
  throw new BatonError('BAD_REQUEST', `${path} is nothing that can be verified, or its beginning is damaged`, {
    remedy: `give ${KINDS.map(({ name }) => name).join(', or ')}`,
  })
}

async function look(path: string): Promise<Given> {
  const found = await stat(path)
  const given = { path, isFolder: found.isDirectory(), bytes: found.size }
  // A pipe or a device could be silent, or endless.
  if (!found.isFile()) return { ...given, start: '' }
  const file = await open(path)
  const { buffer, bytesRead } = await file.read(Buffer.alloc(START_BYTES)).finally(() => file.close())
  return { ...given, start: buffer.toString('utf8', 0, bytesRead) }
}
