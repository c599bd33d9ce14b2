/** `baton archive`: writes the blocks of a folder that no node uses into an archive. */

import { existsSync, mkdirSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import type { Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { firstBlock } from '@baton/shared/core/chain/state/first-block'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import { StoredBlocks } from '../../daemon/chain/api-thread/stored-blocks.ts'
import { type Archived, Archiver } from '../../daemon/chain/archive/archiver.ts'
import { firstPredecessor } from '../../daemon/host/folder-owner.ts'
import { DATABASE_FILE } from '../../daemon/store/schema.ts'
import { StoredFolder } from '../../daemon/store/stored-folder.ts'
import { hasJournal } from '../../operator/backup/data-folder.ts'
import { storageError } from '../../platform/files/storage-error.ts'
import { notWritten } from '../../platform/files/whole-output.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { storedNotices } from '../../setup/config/stored-notices.ts'
import { loadGenesis } from '../genesis-option.ts'
import type { Options } from './commands.ts'

/** @throws BatonError BAD_REQUEST, DATA_FOLDER_IN_USE, GENESIS_INVALID, STORAGE_DAMAGED, STORAGE_FAILED */
export async function archive(given: string, { out, json, ...options }: Options['archive']): Promise<void> {
  const genesis = loadGenesis(options.genesis)
  using stored = openStopped(given)
  const { chain: reader, folder } = stored
  if ((stored.owner()?.genesis ?? firstPredecessor(reader)) !== genesisHash(sha256, genesis)) {
    throw new BatonError('GENESIS_INVALID', `the chain in ${folder} did not begin with ${options.genesis}`, {
      remedy: 'give genesis.json of its network with --genesis',
    })
  }
  const archiver = new Archiver({
    folder: out,
    writer: `command-${process.pid}`,
    fileBytes: LIMITS.archiveFileBytes,
    everyMs: LIMITS.archiveFileMs,
    genesis,
    reader,
    // The check of each file verifies the signatures.
    blocks: new StoredBlocks({ hash: sha256, reader, checkSignatures() {}, failed() {} }),
    // A database that was put aside lies below the data folder.
    notices: () => [folder, dirname(resolve(folder))].flatMap(storedNotices),
    goesOn() {},
    passedOver: (why) => void process.stderr.write(`${why}\n`),
  })
  const files: Archived[] = []
  try {
    mkdirSync(out, { recursive: true, mode: 0o750 })
    for (let next = firstBlock(reader); next < reader.tip();) {
      const file = await archiver.archive(next, true)
      if (file === null) continue
      files.push(file)
      next = (file.to + 1) as Height
      if (json !== true) print(`${file.isWritten ? 'written' : 'was there'}: ${file.path}`)
    }
  } catch (error) {
    throw error instanceof BatonError ? error : notWritten(out, error)
  }
  const [from, to] = [files[0]?.from ?? null, files.at(-1)?.to ?? null]
  if (json) printJson({ from, to, files: files.map(({ path }) => path) })
  else if (from === null) print(`${folder} has no block whose result a later one certifies.`)
  else
    print(
      `${out} has the blocks ${from} to ${to}. Block ${reader.tip()} is left out: only the next one certifies its result.`,
    )
}

function openStopped(given: string): StoredFolder & { readonly folder: string } {
  const folder = [given, join(given, 'data')].find((one) => existsSync(join(one, DATABASE_FILE)))
  if (folder === undefined) {
    throw new BatonError('BAD_REQUEST', `${given} has no ${DATABASE_FILE}`, {
      remedy: 'name a backup or a data folder',
    })
  }
  if (hasJournal(folder)) {
    throw new BatonError('DATA_FOLDER_IN_USE', `a node runs in ${folder}, or has crashed there`, {
      remedy: 'archive a copy that `baton backup` has made, or let the node archive by itself: [archive] in baton.toml',
    })
  }
  try {
    return Object.assign(new StoredFolder(folder), { folder })
  } catch (error) {
    throw storageError(error, folder, 'read the chain')
  }
}
