/**
 * Executes the stored chain of a node again, each block with the module of its height, and tries another module on the latest blocks. A node keeps only
 * its newest state, so this begins with block 1, in a database of its own.
 */

import { mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError, messageOf } from '@baton/shared/base/errors'
import type { Hash, Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { Application } from '@baton/shared/core/chain/application'
import { openTransactions } from '@baton/shared/core/chain/blocks/open-transactions'
import type { ChainState } from '@baton/shared/core/chain/chain'
import { genesisChain } from '@baton/shared/core/chain/chain'
import { decodeStoredBlock } from '@baton/shared/core/chain/codec/block'
import { BlockState } from '@baton/shared/core/chain/execution/block-state'
import { earlierRecords } from '@baton/shared/core/chain/execution/earlier-records'
import { type DecidedBlock, executeBlock } from '@baton/shared/core/chain/execution/execute-block'
import { runTransaction } from '@baton/shared/core/chain/execution/execute-transaction'
import { rulesAt } from '@baton/shared/core/chain/execution/rules-votes'
import { damagedBlock } from '@baton/shared/core/chain/state/stored-field'
import type { ChainReader } from '@baton/shared/core/chain/store'
import { memberActionOf } from '@baton/shared/core/chain/types'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { membersOfGenesis } from '@baton/shared/formats/genesis/schema'
import { peekGrant } from '@baton/shared/trust/credential'
import type { SqliteStore } from '../../daemon/store/sqlite-store.ts'
import { openSqliteStore } from '../../daemon/store/sqlite-store.ts'
import { differences } from './differences.ts'
import { unlessEndless } from './endless.ts'
import { KEEPS_STATE } from './restarts.ts'
import { keyNamed } from './trial-genesis.ts'

export interface Difference {
  readonly height: Height
  readonly transaction: Hash
  readonly differences: readonly string[]
}

export interface Replayed {
  /** The blocks that the module was tried on. */
  readonly from: Height
  readonly to: Height
  readonly transactions: number
  readonly differing: number
  /** The first of them. */
  readonly shown: readonly Difference[]
}

interface Stored {
  readonly genesis: Genesis
  readonly source: ChainReader
  /** AR9: gives a block that `source` lacks. */
  readonly earlier?: ((height: Height) => Promise<StoredBlock>) | undefined
  /** Gets a database as large as the state and the blocks, which is removed afterwards. */
  readonly scratch: string
  /** Called between blocks. It ends the replay by throwing. */
  readonly progress: (height: Height, of: Height) => Promise<void>
}

export interface HeightApplications {
  /** That with which the network began. */
  readonly application: Application
  /** That of the block after the tip. */
  next(chain: ChainState): Application | Promise<Application>
}

export interface ReplayOptions extends Stored {
  readonly applications: HeightApplications
  readonly tried: Application
  /** From `restartsOf`. */
  readonly restarted?: () => Application
  readonly blocks: number
}

type StoredBlock = Pick<NonNullable<ReturnType<ChainReader['block']>>, 'bytes' | 'certificate' | 'result'>

type BeforeBlock = (chain: ChainState, decided: DecidedBlock, reader: ChainReader, application: Application) => void

const SHOWN = 20

/** @throws BatonError NOT_HERE without the earliest blocks; APPLICATION_INVALID when a block does not get its stored result; STORAGE_… */
export async function replay(options: ReplayOptions): Promise<Replayed> {
  const { source, applications, tried, blocks } = options
  const to = source.tip()
  const from = Math.max(1, to - blocks + 1) as Height
  const shown: Difference[] = []
  let [transactions, differing] = [0, 0]
  const wrong = await executeAgain(options, applications, to, (chain, decided, reader, application) => {
    if (decided.block.header.height < from) return
    const found = compare(chain, decided, reader, [application, tried], options.restarted)
    transactions += decided.transactions.length
    differing += found.length
    shown.push(...found.slice(0, SHOWN - shown.length))
  })
  if (wrong !== null) throw otherResult(wrong)
  return { from, to, transactions, differing, shown }
}

export function otherResult(height: Height): BatonError {
  return new BatonError('APPLICATION_INVALID', `block ${height} gets another result than this node has stored`, {
    remedy: '`application` must name the module that has executed the first blocks',
  })
}

/** Returns the first height that gets another result than is stored, or null. @throws BatonError NOT_HERE, APPLICATION_INVALID, STORAGE_… */
export async function executeAgain(
  { genesis, source, earlier, scratch, progress }: Stored,
  applications: HeightApplications,
  to: Height,
  beforeBlock: BeforeBlock = () => {},
): Promise<Height | null> {
  using held = new DisposableStack()
  const store = scratchStore(scratch, held)
  const members = membersOfGenesis(sha256, genesis)
  let chain = genesisChain(sha256, { members, application: applications.application, rules: genesis.rules })
  while (chain.tip.height < to) {
    const height = (chain.tip.height + 1) as Height
    const { decided, result } = storedAt(source.block(height) ?? (await earlier?.(height)) ?? null, height)
    const application = await applications.next(chain)
    beforeBlock(chain, decided, store, application)
    const executed = executeBlock(chain, decided, { hash: sha256, reader: store, application })
    if (executed.result !== result) return height
    store.apply(executed.writes)
    chain = executed.chain
    store.commitWithoutSync()
    await progress(height, to)
  }
  return null
}

function scratchStore(scratch: string, held: DisposableStack): SqliteStore {
  try {
    const folder = mkdtempSync(join(scratch, 'baton-try-'))
    const remove = () => rmSync(folder, { recursive: true, force: true })
    process.once('exit', remove)
    held.defer(() => void process.off('exit', remove))
    held.defer(remove)
    return held.adopt(openSqliteStore({ folder }), (store) => store.close())
  } catch (cause) {
    throw new BatonError('STORAGE_FAILED', `no database can be made in ${scratch}: ${messageOf(cause)}`, {
      remedy: 'name a place with room for the chain with TMPDIR',
      cause,
    })
  }
}

/** Each transaction is tried on the state that it really had, so one difference does not cause others. */
function compare(
  chain: ChainState,
  { block, transactions }: DecidedBlock,
  reader: ChainReader,
  both: readonly [Application, Application],
  restarted?: () => Application,
): readonly Difference[] {
  const { height, time } = block.header
  const rules = rulesAt(chain.votes, height)
  const state = new BlockState(reader, chain, earlierRecords(chain, sha256, reader).found)
  const workLimit = rules >= 4 ? LIMITS.transactionWork : null
  return transactions.flatMap((signed, index) => {
    const { id } = signed
    if (memberActionOf(signed.transaction) !== null || reader.transaction(id) !== null) return []
    const run = (application: Application) =>
      runTransaction(signed, { id, height, index, time, rules }, state, application, workLimit)
    const real = run(both[0])
    const [other, anew] = unlessEndless(
      `transaction ${id} of block ${height}`,
      () => [run(both[1]), restarted && run(restarted())] as const,
    )
    const kept = anew === undefined ? [] : differences(other, anew)
    state.apply(real.writes)
    const found = [...kept.map((one) => `${KEEPS_STATE} ${one}`), ...differences(real, other)]
    const thrown = other.fault === undefined ? [] : [`it throws: ${messageOf(other.fault.error)}`]
    return found.length === 0 ? [] : [{ height, transaction: id, differences: [...found, ...thrown] }]
  })
}

/** The node has verified what it has stored, and no result depends on the keys of masters. */
function storedAt(
  stored: StoredBlock | null,
  height: Height,
): { readonly decided: DecidedBlock; readonly result: Hash } {
  if (stored === null) {
    throw new BatonError('NOT_HERE', `this node does not have block ${height}`, {
      remedy: 'run the command on a node that has all blocks, or an archive with them',
    })
  }
  const block = decodeStoredBlock(sha256, stored.bytes)
  if (!block.ok) throw damagedBlock(height, block.why)
  const transactions = openTransactions(sha256, block.value.transactions)
  if (!transactions.ok) throw damagedBlock(height, transactions.why)
  const masterships = block.value.credentials.map((credential) => {
    const grant = peekGrant(credential.grant)
    if (!grant.ok) throw damagedBlock(height, grant.why)
    const { cluster, generation, epoch, node, recovering } = grant.value
    return { cluster, generation, epoch, node, recovering, key: keyNamed(node), credential }
  })
  const { certificate, result } = stored
  return { decided: { block: block.value, transactions: transactions.value, masterships, certificate }, result }
}
