import type { MemberAction } from '@baton/shared/formats/members/change'
import type { SigningKey } from '../setup/identity/signing-key.ts'
import type { BatonClient } from './baton-client.ts'
import { transactionFor } from './chain-facts.ts'
import { signTransaction } from './sign.ts'

/** Signs and submits an action about members. The library does not export this: the commands of `baton member` make such actions. */
export async function sendMemberAction(client: BatonClient, key: SigningKey, action: MemberAction) {
  const transaction = transactionFor(await client.chainFacts(), key.publicKey, [action])
  return client.submit((await signTransaction(key, transaction)).bytes)
}
