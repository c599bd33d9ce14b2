/** BK3, MB6: checks the stored proofs of the changes of the members. A node hands them to clients, so a good copy elsewhere is not enough. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { storedChangeProofs } from '@baton/shared/core/chain/proofs/change-proof'
import type { ChainReader } from '@baton/shared/core/chain/store'
import { listUpTo } from '@baton/shared/formats/members/member-list'
import type { BookTrust } from '@baton/shared/trust/notice-book'
import { followChanges } from '@baton/shared/trust/verify-header'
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
