/** What the API thread answers from the database alone. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { transactionNotHere } from '@baton/shared/core/chain/state/first-block'
import type { ChainReader } from '@baton/shared/core/chain/store'
import type { MemberList } from '@baton/shared/formats/members/member-list'
import type { ChainService } from '../../../api/node-service.ts'
import { ChainReadings } from './read-chain.ts'
import { readChangeProofs, readMembers } from './read-members.ts'
import type { StoredBlocks } from './stored-blocks.ts'
import type { TransactionIndex } from './transaction-index.ts'
import { TransactionProofs } from './transaction-proofs.ts'

export function chainService(
  reader: ChainReader,
  blocks: StoredBlocks,
  members: () => MemberList,
  index: Pick<TransactionIndex, 'find'> | null,
): ChainService {
  const proofs = new TransactionProofs(sha256, reader, blocks)
  const readings = new ChainReadings(sha256, reader, blocks, members)
  return {
    transaction: (id) => proofs.prove(id),
    transactionsAt: (places) => readings.transactions(places),
    search: (...asked) => index?.find(...asked) ?? null,
    block: (height) => readings.block(height),
    summary: (height) => readings.summary(height),
    header: (height) => blocks.evidence(height),
    members: (tip) => readMembers(reader, members(), tip),
    changeProofs: (after) => readChangeProofs(reader, after),
    notHere: (id) => transactionNotHere(reader, id),
  }
}
