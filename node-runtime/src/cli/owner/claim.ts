/** The two ends of a claim that an owner key is lost. Each is a transaction of the one key that may ask for it. */

import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId, PublicKey } from '@baton/shared/base/ids'
import { type Member, memberIn } from '@baton/shared/formats/members/member-list'
import { sendMemberAction } from '../../client/member-action.ts'
import { KEY_OPTIONS, signingKeyOf } from '../../setup/identity/key-options.ts'
import { loadGenesis } from '../genesis-option.ts'
import { type Asked, askMembers, withNodes } from '../members/nodes.ts'
import type { Options } from './commands.ts'

export type ClaimOptions = Options['owner']['object']

const HOW_IT_ENDED = '`baton member list` shows the owner keys, open changes, and how earlier claims have ended'
const IF_STILL_OPEN = `${HOW_IT_ENDED}. Repeat this command only if the claim is still in force`

type Claim = NonNullable<Member['claim']>

/**
 * @param check throws if the ledger would refuse the key
 * @throws BatonError BAD_REQUEST without a claim; TRANSACTION_REJECTED, UNREACHABLE, PASSPHRASE_WRONG, SIGNER_FAILED
 */
export async function endClaim(
  kind: 'keep-owner' | 'replace-owner',
  options: ClaimOptions,
  check: (asked: Asked, claim: Claim, key: PublicKey) => void,
) {
  const cluster = options.cluster as ClusterId
  const genesis = loadGenesis(options.genesis)
  const key = await signingKeyOf({ ...options, key: options.ownerKey }, { ...KEY_OPTIONS, key: '--owner-key' })
  return withNodes(options, genesis, async (client) => {
    const asked = await askMembers(client, genesis)
    const claim = memberIn(asked.answer.set, cluster)?.claim ?? null
    if (claim === null) {
      throw new BatonError('BAD_REQUEST', `no claim is in force that the owner key of ${cluster} is lost`, {
        remedy: `${HOW_IT_ENDED}. If the new key has taken over, certify the nodes in time: see docs/network/members.md`,
      })
    }
    check(asked, claim, key.publicKey)
    const { receipt, height } = await sendMemberAction(client, key, { kind, cluster }).catch((error: unknown) => {
      // The other key may have been faster, or only the answer is lost.
      if (!(error instanceof BatonError) || !['TRANSACTION_REJECTED', 'NOT_HELD'].includes(error.code)) throw error
      throw new BatonError(error.code, error.message, { remedy: IF_STILL_OPEN, details: error.details, cause: error })
    })
    if (!receipt.ok)
      throw new BatonError('TRANSACTION_REJECTED', `${receipt.code}: ${receipt.why}`, { remedy: IF_STILL_OPEN })
    await askMembers(client, genesis, asked.answer.set.number + 1)
    return { cluster, claim, height }
  })
}
