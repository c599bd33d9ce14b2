/** BK8: finds what proves the state of a folder. The stored result of its last block is only the word of its holder, who can compute it anew. */
import { tmpdir } from 'node:os'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import type { Height } from '@baton/shared/base/ids'
import { merkleRoot } from '@baton/shared/base/merkle/merkle'
import { createStateTree, DEFAULT_BUCKETS, stateRoot } from '@baton/shared/core/chain/state/state-tree'
import { readRoots } from '@baton/shared/core/chain/state/stored-chain'
import type { ChainReader } from '@baton/shared/core/chain/store'
import type { BookTrust } from '@baton/shared/trust/notice-book'
import { verifyHeader } from '@baton/shared/trust/verify-header'
import type { StoredFolder } from '../../daemon/store/stored-folder.ts'
import { executeAgain, otherResult } from '../application/replay.ts'
import { archivedBlocksOf } from '../archive/archived-blocks.ts'
import { agreedApplications, type ModuleSources } from './agreed-applications.ts'
import type { CheckedBlocks } from './check-blocks.ts'
import { damage } from './damage.ts'

/** `empty-block`: the last block has no transaction and the state of the one before, which its own header certifies. */
export type StateProof =
  { readonly kind: 'next-header' | 'empty-block' | 'execution' } | { readonly kind: 'none'; readonly why: string }

interface TipOptions extends ModuleSources {
  /** Has the modules. */
  readonly folder: string
  readonly trust: BookTrust
  readonly lacks: CheckedBlocks['lacks']
  readonly progress: (height: number, of: number) => void
}

/** Call it when the blocks are checked. @throws BatonError STORAGE_DAMAGED; with `execute` also APPLICATION_INVALID, NOT_HERE; STORAGE_FAILED */
export async function checkTip(stored: StoredFolder, options: TipOptions): Promise<StateProof> {
  const isCertified = await isInNextHeader(stored, options.trust)
  if (options.execute !== true && isCertified) return { kind: 'next-header' }
  if (options.execute !== true && !needsNextHeader(stored.chain)) return { kind: 'empty-block' }
  try {
    await execute(stored.chain, isCertified, options)
    return { kind: 'execution' }
  } catch (error) {
    const isLack = error instanceof BatonError && (error.code === 'APPLICATION_INVALID' || error.code === 'NOT_HERE')
    if (isLack && options.execute !== true) return { kind: 'none', why: error.message }
    throw error
  }
}

export function needsNextHeader(chain: ChainReader): boolean {
  const tip = chain.tip()
  if (tip === 0) return false
  const before =
    tip === 1 ? stateRoot(createStateTree(sha256, DEFAULT_BUCKETS)) : readRoots(chain, (tip - 1) as Height)?.state
  const roots = readRoots(chain, tip)
  return roots === null || roots.receipts !== merkleRoot(sha256, []) || roots.state !== before
}

/** A header that does not verify proves nothing either way: it may announce a change of the members whose proof the folder lacks. */
async function isInNextHeader(stored: StoredFolder, trust: BookTrust): Promise<boolean> {
  const [said, height] = [stored.nextHeader(), stored.chain.tip()]
  const next = said ? await verifyHeader(sha256, trust.members, trust, said) : null
  const tip = stored.chain.block(height)
  if (next?.ok !== true || next.value.header.previous !== tip?.hash) return false
  if (next.value.header.result === tip.result) return true
  throw damage('the network has certified another result than this folder has', height)
}

async function execute(source: ChainReader, isCertified: boolean, options: TipOptions): Promise<void> {
  const { genesis, folder, lacks, archive } = options
  if (lacks !== null && archive === undefined) {
    throw new BatonError('NOT_HERE', `the folder lacks the blocks from ${lacks.from} on`, {
      remedy: 'add --archive with an archive that has them, or execute the folder of a node that has all blocks',
    })
  }
  const applications = await agreedApplications(folder, options)
  const progress = (height: number, of: number) => nextIteration(options.progress(height, of))
  const tip = source.tip()
  // Each result covers the one before, so the last one ties the blocks of the archive to this folder.
  const earlier = archivedBlocksOf(archive, { genesis, dataFolder: folder }, source)
  const wrong = await executeAgain({ genesis, source, earlier, scratch: tmpdir(), progress }, applications, tip)
  if (wrong === null) return
  // The members have signed that result, so it is the application here that differs.
  if (wrong < tip || isCertified) throw otherResult(wrong)
  throw damage('its state or its receipts are not what the execution of the blocks gives', tip)
}
