import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ChainReader } from '@baton/shared/core/chain/store'
import { deleteIndexFiles } from '../../store/index-file.ts'
import type { ApiThreadSettings } from './calls.ts'
import { TransactionIndex, type TransactionIndexPorts } from './transaction-index.ts'

/** Null, and no file, if the configuration says so. */
export function openIndex(
  { dataFolder: folder, indexTransactions }: ApiThreadSettings,
  reader: ChainReader,
  ports: Pick<TransactionIndexPorts, 'load' | 'log' | 'note' | 'failed'>,
): TransactionIndex | null {
  if (indexTransactions === false) {
    try {
      deleteIndexFiles(folder)
    } catch (error) {
      ports.log.warn(
        { event: 'index-kept', error: String(error) },
        `the index of transactions cannot be deleted: ${error}`,
      )
    }
    return null
  }
  return new TransactionIndex({ folder, reader, hash: sha256, onDemand: indexTransactions === 'on-demand', ...ports })
}
