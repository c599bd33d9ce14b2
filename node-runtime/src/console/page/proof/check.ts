/** Verifies a transaction from genesis, with the code of the client library. Loaded when it is first needed. */
import './no-eval.ts'
import type { ClusterVote } from '@baton/shared/core/ledger/blocks/cluster-votes'
import { NoticeBook } from '@baton/shared/crypto/notice-book'
import { genesisHash, parseGenesis } from '@baton/shared/genesis-schema'
import type { Hash, Jws, UnixMs } from '@baton/shared/ids'
import { LIMITS } from '@baton/shared/limits'
import { openHeader, readHeader } from '../../../client/open-header.ts'
import { type ProvenTransaction, verifyProof } from '../../../client/proof.ts'
import { sha256 } from './sha256.ts'

export interface Proven extends ProvenTransaction {
  readonly genesis: Hash
  readonly votes: readonly ClusterVote[]
}

/** @param notices of owners about keys since genesis; those that do not verify are ignored @throws Error that says why it is not proven */
export async function checkProof(
  genesisText: string,
  notices: readonly Jws[],
  id: Hash,
  answer: unknown,
): Promise<Proven> {
  const genesis = parseGenesis(genesisText)
  if (!genesis.ok) throw new Error(`genesis: ${genesis.why}`)
  const book = new NoticeBook(genesis.value)
  const { verified } = await book.verifyAll(notices.slice(0, LIMITS.notices), Date.now() as UnixMs)
  for (const { notice } of verified) book.add(notice)
  const proven = await verifyProof(book.trust, id, answer)
  const { votes } = await openHeader(
    book.trust,
    readHeader((answer as { evidence: { block: unknown } }).evidence.block),
  )
  return { ...proven, genesis: genesisHash(sha256, genesis.value), votes }
}
