/** ID13: signs the tokens of one holder in one cluster, and makes that part of a context. */

import { randomUUID } from 'node:crypto'
import type { ClusterId, UnixMs } from '@baton/shared/base/ids'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import type { OperatorRole } from '@baton/shared/formats/statements/types'
import { datedId } from '@baton/shared/trust/dated-id'
import { ownerKeysOf } from '@baton/shared/trust/owner-keys'
import type { SignBytes } from '@baton/shared/trust/statements'
import { isLoopback, parseAddress } from '../../platform/sockets/address.ts'
import type { Context } from '../../setup/config/context.ts'
import { ownArbiterIn } from '../../setup/config/context.ts'
import { ownersOf } from '../../setup/identity/known-notices.ts'
import { type OperatorTokenRequest, signOperatorToken } from '../../setup/identity/operator-token.ts'
import { signAsOwner } from '../../setup/identity/owner-signer.ts'

/** In the folder of `baton network init`. */
export const CONTEXT_FILE = 'access/context.json'

interface Holder extends Omit<OperatorTokenRequest, 'role'> {
  /** A `client` gets no operator token. */
  readonly role: OperatorRole | 'client'
  readonly urls: readonly string[]
}

/**
 * An operator gets two tokens, so that a node that sees the one cannot operate the cluster with it. They have one id, and so one revocation.
 * @throws BatonError as `signAsOwner` does
 */
export async function signAccess(
  genesis: Genesis,
  { role, urls, ...holder }: Holder,
  sign: SignBytes,
  ownerChanges?: string,
): Promise<Context['clusters'][number] & { readonly tokenId: string; readonly apiToken: string }> {
  const [cluster, expiresAt] = [holder.cluster as ClusterId, holder.expiresAt as UnixMs]
  const operator = role === 'client' ? null : await signOperatorToken(genesis, { ...holder, role }, sign, ownerChanges)
  const id = operator?.payload.id ?? datedId(randomUUID(), expiresAt)
  const payload = { network: genesis.network, cluster, name: holder.name, id, expiresAt, audience: 'api' } as const
  const trust = await ownersOf(genesis, ownerChanges)
  return {
    cluster,
    urls: [...urls],
    ownerKeys: ownerKeysOf(trust, cluster),
    ...ownArbiterIn(trust, cluster),
    tokenId: id,
    apiToken: await signAsOwner(genesis, 'accessToken', payload, sign, ownerChanges),
    operatorToken: operator?.token,
  }
}

/** The URL of an API at `host:port`, as a new node serves it. */
export function apiUrlOf(address: string, hasTls = !isLoopback(parseAddress(address)?.host ?? '')): string {
  return `${hasTls ? 'https' : 'http'}://${address}`
}
