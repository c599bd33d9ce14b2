/** Opens an archive folder, or one of its files, for a reader who has only genesis. */

import { stat } from 'node:fs/promises'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import type { Hash, Jws } from '@baton/shared/base/ids'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import type { BookTrust } from '@baton/shared/trust/notice-book'
import { requireProven } from '../../client/ask-changes.ts'
import { ArchiveFile } from '../../daemon/chain/archive/archive-file.ts'
import { ArchiveFolder } from '../../daemon/chain/archive/archive-folder.ts'
import { archiveTrust } from '../../daemon/chain/archive/archiver.ts'
import { reasonOf } from '../../platform/files/file-error.ts'

export interface OpenArchive {
  /** Has at least one file. */
  readonly folder: ArchiveFolder
  readonly genesis: Genesis
  /** Genesis with the changes of keys and members that any file has. They judge all files. */
  readonly trust: BookTrust
  readonly notices: readonly Jws[]
}

/** @param known notices that hold, whatever the files say @throws BatonError CONFIG_UNREADABLE, NOT_FOUND, GENESIS_INVALID, STORAGE_DAMAGED */
export async function openArchive(path: string, genesis: Genesis, known: readonly Jws[] = []): Promise<OpenArchive> {
  const folder = await reading(path, () => list(path, genesisHash(sha256, genesis)))
  if (folder.files.length === 0 && folder.foreign.length > 0) {
    throw new BatonError('GENESIS_INVALID', `the archive in ${path} is of another network: ${folder.foreign[0]}`, {
      remedy: 'give genesis.json of its network with --genesis',
    })
  }
  if (folder.files.length === 0) {
    throw new BatonError('NOT_FOUND', `${path} has no archive file`, {
      why: 'no name in it has the form NETWORK-GENESIS-FROM-TO.blocks',
      remedy: 'name the folder that has these files',
    })
  }
  const believed = await archiveTrust(genesis, known, await reading(path, () => folder.notices()))
  requireProven(known, believed.trust)
  return { folder, genesis, ...believed }
}

/** Gives an error of the file system its code. */
export async function reading<Value>(path: string, read: () => Promise<Value>): Promise<Value> {
  try {
    return await read()
  } catch (cause) {
    if (cause instanceof BatonError) throw cause
    const { path: file = path } = cause as NodeJS.ErrnoException
    throw new BatonError('CONFIG_UNREADABLE', `${file} cannot be read: ${reasonOf(cause)}`, { cause })
  }
}

/** A single file may have any name. */
async function list(path: string, genesis: Hash): Promise<ArchiveFolder> {
  if ((await stat(path)).isDirectory()) return ArchiveFolder.list(path, genesis)
  await using file = await ArchiveFile.open(path)
  const { from, to } = file.head
  return file.head.genesis === genesis
    ? new ArchiveFolder(path, genesis, [{ path, from, to }])
    : new ArchiveFolder(path, genesis, [], [`it names the genesis ${file.head.genesis}`])
}
