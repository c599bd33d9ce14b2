/** BK3: checks a data folder or a backup with genesis alone, and changes nothing in it. */

import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import * as id from '@baton/shared/base/id-schemas'
import type { Hash, Height, Jws } from '@baton/shared/base/ids'
import { storedChangeProofs } from '@baton/shared/core/chain/proofs/change-proof'
import { checkStoredHeader } from '@baton/shared/core/chain/state/stored-block'
import type { ChainReader } from '@baton/shared/core/chain/store'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import { listUpTo } from '@baton/shared/formats/members/member-list'
import { changeNotice } from '@baton/shared/trust/change-notice'
import { type BookTrust, NoticeBook } from '@baton/shared/trust/notice-book'
import { followChanges } from '@baton/shared/trust/verify-header'
import { firstUnproven } from '../../client/ask-changes.ts'
import { firstPredecessor } from '../../daemon/host/folder-owner.ts'
import { DATABASE_FILE } from '../../daemon/store/schema.ts'
import { StoredFolder } from '../../daemon/store/stored-folder.ts'
import { reasonOf } from '../../platform/files/file-error.ts'
import { isDamaged } from '../../platform/files/storage-error.ts'
import { storedNotices } from '../../setup/config/stored-notices.ts'
import { verifiedNotices } from '../../setup/identity/known-notices.ts'
import type { ModuleSources } from './agreed-applications.ts'
import { type CheckedBlocks, checkBlocks } from './check-blocks.ts'
import { type CheckedState, checkState } from './check-state.ts'
import { checkTip, type StateProof } from './check-tip.ts'
import { asDamage, damage } from './damage.ts'
import { copyDataFolder, hasJournal, MANIFEST_FILE, requireReadable, whileUnchanged } from './data-folder.ts'
import { checkFiles, type Manifest, readManifest } from './manifest.ts'

export type Stage = 'copy' | 'blocks' | 'state' | 'database' | 'execution' | 'checksums'

export interface Asked extends ModuleSources {
  /** Notices and changes of the members that hold, whatever the folder has. */
  readonly notices?: readonly Jws[]
  /** A further height whose result is wanted. */
  readonly at?: number | undefined
  /** `all` is 0 for a stage that cannot tell how far it is. */
  readonly progress: (stage: Stage, done: number, all: number) => void
}

export interface VerifiedFolder extends CheckedState, Pick<CheckedBlocks, 'blocks' | 'transactions' | 'lacks'> {
  /** As the folder says. */
  readonly node: string | null
  readonly height: Height
  /** The date of the last block in ms; null without a block. It shows how old the folder is, and whether its end was cut off. */
  readonly time: number | null
  /** Of the members, up to the last block. */
  readonly changes: number
  readonly stateProof: StateProof
  /** BK4: of the tip, of the height that was asked for, and of the last round heights. */
  readonly results: readonly { readonly height: number; readonly result: Hash }[]
  /** Null: the folder is no backup. */
  readonly backup: Manifest | null
}

/** @throws BatonError STORAGE_DAMAGED; GENESIS_INVALID for a folder of another network; NOT_FOUND for `at`; STORAGE_FAILED, DATA_FOLDER_IN_USE */
export async function verifyFolder(folder: string, asked: Asked): Promise<VerifiedFolder> {
  if (!existsSync(join(folder, DATABASE_FILE))) throw damage(`${DATABASE_FILE} is missing`)
  requireReadable(folder)
  const backup = readManifest(folder)
  const verified = await (hasJournal(folder)
    ? verifyCopy(folder, asked)
    : whileUnchanged(folder, () => verifyDatabases(folder, folder, asked)))
  if (backup !== null) {
    // Last, because the other checks say better what is wrong.
    asked.progress('checksums', 0, 0)
    await checkFiles(folder, backup)
    if (backup.height !== verified.height || backup.node !== verified.node) {
      throw damage(`${MANIFEST_FILE} names another height or node than the database has`)
    }
  }
  return { ...verified, backup }
}

/** SQLite cannot read a journal without writing beside it, and a long read would keep a running node from its checkpoints. */
async function verifyCopy(folder: string, asked: Asked) {
  let copy: string | null = null
  const remove = () => copy !== null && rmSync(copy, { recursive: true, force: true })
  process.once('exit', remove)
  try {
    copy = mkdtempSync(join(tmpdir(), 'baton-verify-'))
    await copyDataFolder(folder, copy, (done, all) => asked.progress('copy', done, all))
    return await verifyDatabases(folder, copy, asked)
  } catch (cause) {
    if (cause instanceof BatonError || isDamaged(cause)) throw asDamage(cause)
    throw new BatonError('STORAGE_FAILED', `${folder} cannot be copied to ${tmpdir()}: ${reasonOf(cause)}`, {
      remedy:
        'a folder that is in use, or whose node has crashed, is checked in a copy: name a place for it with TMPDIR',
      cause,
    })
  } finally {
    process.off('exit', remove)
    remove()
  }
}

/** @param copy has the databases, and may be `folder` itself */
async function verifyDatabases(folder: string, copy: string, asked: Asked) {
  try {
    using stored = new StoredFolder(copy)
    const trust = await trustIn(copy, stored, asked)
    const checked = await check(stored, trust, asked)
    const progress = (done: number, all: number) => asked.progress('execution', done, all)
    const stateProof = await checkTip(stored, { ...asked, folder, trust, lacks: checked.lacks, progress })
    return { ...checked, stateProof }
  } catch (error) {
    throw asDamage(error)
  }
}

async function check(stored: StoredFolder, trust: BookTrust, { genesis, at, progress }: Asked) {
  const { chain } = stored
  const height = chain.tip()
  checkNetwork(stored, genesis)
  if (at !== undefined && chain.block(at as Height) === null) throw notStored(at, height)
  const changes = await checkChanges(chain, trust)
  const blocks = await checkBlocks(chain, trust, genesisHash(sha256, genesis), (done) =>
    progress('blocks', done, height),
  )
  const rows = stored.rows(blocks.lacks)
  if (rows.blocks !== blocks.blocks || rows.receipts !== blocks.transactions) {
    throw damage('the database has blocks or receipts that are not part of the chain')
  }
  const checking = checkState(stored, genesis, { ...blocks, changes }, (done, all) => progress('state', done, all))
  const state = await checking.catch((error: unknown) => {
    throw asDamage(error, height)
  })
  progress('database', 0, 0)
  stored.checkRest()
  const node = stored.owner()?.node ?? null
  if (node !== null && !id.nodeId.safeParse(node).success) throw damage('the name of its node is no name')
  return {
    node,
    height,
    time: height === 0 ? null : checkStoredHeader(sha256, chain, height).block.header.time,
    changes,
    blocks: blocks.blocks,
    transactions: blocks.transactions,
    lacks: blocks.lacks,
    ...state,
    results: resultsOf(chain, at),
  }
}

/** Genesis with the changes of keys and of members that are in the folder, as far as they verify. */
async function trustIn(folder: string, { chain }: StoredFolder, { genesis, notices = [] }: Asked): Promise<BookTrust> {
  const proofs = [...storedChangeProofs(chain, 0)].map(changeNotice)
  const book = new NoticeBook(genesis)
  await book.believe(notices, [...storedNotices(folder), ...proofs], null)
  // Only the caller's own continuations excuse a change that is missing.
  const { continuations = [] } = (await verifiedNotices(genesis, notices)).trust
  const lost = firstUnproven(notices, { members: book.members, continuations })
  if (lost === null) return book.trust
  throw new BatonError(
    'STATEMENT_INVALID',
    `the folder does not keep change ${lost} of the members, which --owner-changes has`,
    {
      remedy:
        'the members may have given it up: write the file again with `baton owner changes`. If it still has the change, do not rely on this folder',
    },
  )
}

/** The wrong genesis is no damage. A folder of 0.1.0 names its genesis only in its first block. */
function checkNetwork(stored: StoredFolder, genesis: Genesis): void {
  const own = stored.owner()?.genesis ?? firstPredecessor(stored.chain)
  if (own === null || own === genesisHash(sha256, genesis)) return
  throw new BatonError('GENESIS_INVALID', 'the chain in this folder began with another genesis document', {
    remedy: 'give genesis.json of its network with --genesis',
  })
}

/** Two nodes a few blocks apart share a round height, so nobody has to check a folder twice. */
function resultsOf(chain: ChainReader, at: number | undefined): VerifiedFolder['results'] {
  const tip = chain.tip()
  const round = [1e2, 1e3, 1e4, 1e5, 1e6].map((step) => tip - (tip % step))
  const heights = [...new Set([tip, at ?? tip, ...round])].sort((a, b) => b - a)
  return heights.flatMap((height) => {
    const stored = chain.block(height as Height)
    return stored === null ? [] : { height, result: stored.result }
  })
}

function notStored(at: number, tip: Height): BatonError {
  return new BatonError('NOT_FOUND', `this folder has no block ${at}; its last block is ${tip}`, {
    remedy: 'give --at a height that both folders have, such as the lower of their last blocks',
  })
}

/**
 * BK3, MB6: checks the stored proofs of the changes of the members. A node hands them to clients, so a good copy elsewhere is not enough.
 * Returns their number. @throws BatonError STORAGE_DAMAGED
 */
async function checkChanges(chain: ChainReader, trust: BookTrust): Promise<number> {
  const stored = [...storedChangeProofs(chain, 0)]
  const { proofs, refusal } = await followChanges(sha256, listUpTo(trust.members, 0), stored, () => trust)
  if (refusal !== null) throw damage(refusal.why)
  const announced = listUpTo(trust.members, chain.tip() - 1).changes.length
  if (proofs.length !== stored.length || proofs.length !== announced) {
    throw damage(`the blocks announce ${announced} changes of the members, and ${proofs.length} have a proof`)
  }
  return announced
}
