/** The chain of a running node, for another thread. It shows what is committed. Each read is a transaction of its own, so none holds up a checkpoint for long. */
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import type { ChainReader } from '@baton/shared/core/chain/store'
import { storageError } from '../../platform/files/storage-error.ts'
import { chainTables } from './chain-tables.ts'
import { LOCKED_MS } from './open-database.ts'
import { DATABASE_FILE } from './schema.ts'

/** Open it after the store, and close it before. @throws BatonError STORAGE_FAILED, STORAGE_DAMAGED, and so does each read */
export function openReadOnlyChain(folder: string): ChainReader & { close(): void } {
  function coded<Values extends unknown[], Result>(work: (...values: Values) => Result) {
    return (...values: Values): Result => {
      try {
        return work(...values)
      } catch (error) {
        throw storageError(error, folder, 'read the chain')
      }
    }
  }
  const database = coded(() => new DatabaseSync(join(folder, DATABASE_FILE), { readOnly: true, timeout: LOCKED_MS }))()
  const chain = coded(chainTables)(database)
  return {
    block: coded(chain.block),
    tip: coded(chain.tip),
    transaction: coded(chain.transaction),
    stateValue: coded(chain.stateValue),
    statesBetween: coded(chain.statesBetween),
    bucketLeaves: coded(chain.bucketLeaves),
    bucketHashes: coded(() => [...chain.bucketHashes()]),
    close: () => database.close(),
  }
}
