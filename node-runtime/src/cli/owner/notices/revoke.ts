/** Revocations by an owner (ID8). */

import { randomBytes } from 'node:crypto'
import { toBase64Url } from '@baton/shared/base/crypto/bytes'
import type { ClusterId, UnixMs } from '@baton/shared/base/ids'
import type { Span } from '@baton/shared/core/chain/retention/inventory'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import type { Revocation } from '@baton/shared/formats/statements/types'
import type { ListedNode } from '../../../setup/identity/identity-client.ts'
import { loadGenesis } from '../../genesis-option.ts'
import type { NoticeOptions } from '../commands.ts'
import { mayEnd } from './final.ts'
import { requireOtherCopies } from './last-copy.ts'
import { checkNoticeOptions, nodesAt, sayAsOwner } from './owner-notice.ts'
import { whatEnds } from './what-ends.ts'

/** @throws BatonError */
export async function revoke(
  options: NoticeOptions & { readonly giveUp?: Span },
  subjectOf: (genesis: Genesis) => Promise<Revocation['subject']>,
): Promise<void> {
  checkNoticeOptions(options)
  const genesis = loadGenesis(options.genesis)
  const payload: Revocation = {
    network: genesis.network,
    cluster: options.cluster as ClusterId,
    id: toBase64Url(randomBytes(12)),
    subject: await subjectOf(genesis),
    reason: options.reason,
    at: Date.now() as UnixMs,
  }
  const { subject } = payload
  // The file is needed most while the control plane is down.
  const listed = await nodesAt(options, genesis, payload.cluster).catch((error: unknown) => {
    if (options.out === undefined) throw error
    return null
  })
  const isGoing = ({ key, joinToken }: ListedNode) =>
    subject.kind === 'node' ? key === subject.key : subject.kind === 'token' && joinToken === subject.token
  await requireOtherCopies(genesis, listed?.nodes ?? [], isGoing, options)
  const may = await mayEnd(options, async () => {
    return { cluster: payload.cluster, ends: whatEnds({ kind: 'revocation', payload }, listed) }
  })
  if (!may) return
  await sayAsOwner(genesis, { kind: 'revocation', payload }, `revocation ${payload.id}`, options, listed)
}
