/** The index of transactions, which the API thread writes and searches (API15). */
import { readHistoryPlace } from '@baton/shared/core/ledger/state/history-pages'
import { sha256 } from '@baton/shared/crypto/hash-node'
import type { Height } from '@baton/shared/ids'
import type { Log } from '@baton/shared/ports/log'
import type { ChainReader } from '@baton/shared/ports/node-store'
import { deleteIndexFile } from '../../adapters/sqlite/index-file.ts'
import type { ApiThreadSettings, MainThreadCalls } from './calls.ts'
import { TransactionIndex } from './transaction-index.ts'

/** Null, and no file, if the configuration says so. */
export function openIndex(
  { dataFolder: folder, indexTransactions, fetchHistory }: ApiThreadSettings,
  reader: ChainReader,
  mainThread: Pick<MainThreadCalls, 'load'>,
  log: Pick<Log, 'warn'>,
): TransactionIndex | null {
  if (!indexTransactions) {
    try {
      deleteIndexFile(folder)
    } catch (error) {
      log.warn({ event: 'index-kept', error: String(error) }, `the index of transactions cannot be deleted: ${error}`)
    }
    return null
  }
  return new TransactionIndex({
    folder,
    reader,
    hash: sha256,
    log,
    first: () => ((fetchHistory ? null : readHistoryPlace(reader)?.end) ?? 1) as Height,
    load: mainThread.load,
  })
}
