/** BK3, MB6: checks the stored proofs of the changes of the members. A node hands them to clients, so a good copy elsewhere is not enough. */
import { storedChangeProofs } from '@baton/shared/core/ledger/proofs/change-proof'
import { listUpTo } from '@baton/shared/core/members/member-list'
import { sha256 } from '@baton/shared/crypto/hash-node'
import type { BookTrust } from '@baton/shared/crypto/notice-book'
import { followChanges } from '@baton/shared/crypto/verify-header'
import type { ChainReader } from '@baton/shared/ports/node-store'
import { damage } from './damage.ts'

/** Returns their number. @throws BatonError STORAGE_DAMAGED */
export async function checkChanges(chain: ChainReader, trust: BookTrust): Promise<number> {
  const stored = [...storedChangeProofs(chain, 0)]
  const { proofs, refusal } = await followChanges(sha256, listUpTo(trust.members, 0), stored, () => trust)
  if (refusal !== null) throw damage(refusal.why)
  const announced = listUpTo(trust.members, chain.tip() - 1).changes.length
  if (proofs.length !== stored.length || proofs.length !== announced) {
    throw damage(`the blocks announce ${announced} changes of the members, and ${proofs.length} have a proof`)
  }
  return announced
}
