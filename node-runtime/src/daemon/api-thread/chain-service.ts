/** What the API thread answers from the database alone. */
import { decidedHeader } from '@baton/shared/core/ledger/proofs/decided-header'
import { sha256 } from '@baton/shared/crypto/hash-node'
import type { ChainReader } from '@baton/shared/ports/node-store'
import type { ChainService } from '../../api/node-service.ts'
import type { ApiThreadSettings } from './calls.ts'
import { ChainReadings } from './read-chain.ts'
import type { TransactionIndex } from './transaction-index.ts'
import { TransactionProofs } from './transaction-proofs.ts'

export function chainService(
  reader: ChainReader,
  { genesisResult, clusters }: Pick<ApiThreadSettings, 'genesisResult' | 'clusters'>,
  index: Pick<TransactionIndex, 'find'> | null,
): ChainService {
  const proofs = new TransactionProofs(sha256, reader, genesisResult)
  const readings = new ChainReadings(sha256, reader, genesisResult, clusters)
  return {
    transaction: (id) => proofs.prove(id),
    transactionsAt: (places) => readings.transactions(places),
    search: (...asked) => index?.find(...asked) ?? null,
    block: (height) => readings.block(height),
    summary: (height) => readings.summary(height),
    header: (height) => decidedHeader(sha256, reader, height),
  }
}
