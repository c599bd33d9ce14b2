/** A network of four members whose keys have names (`keyOf`), a fifth that can join, and what their owners sign. */

import type { ClusterId, Jws } from '@baton/shared/base/ids'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import type { StatementKind, StatementPayloads } from '@baton/shared/formats/statements/types'
import { signStatement } from '@baton/shared/trust/statements'
import { GENESIS, LAN, PAYLOADS } from './fixed-network.ts'
import { clusterNamed, keyOf } from './proven-changes.ts'

export const [C1, C2, C3, C4, C5] = ['c1', 'c2', 'c3', 'c4', 'c5'] as unknown as readonly [
  ClusterId,
  ClusterId,
  ClusterId,
  ClusterId,
  ClusterId,
]
export const FIFTH = await clusterNamed(C5, LAN)
export const FOUR: Genesis = {
  ...GENESIS,
  authorityKeys: [(await keyOf('authority')).publicKey],
  clusters: await Promise.all([C1, C2, C3, C4].map((cluster) => clusterNamed(cluster, LAN))),
}

export function ejection(cluster: ClusterId) {
  return { kind: 'remove', cluster, reason: 'ejected' } as const
}

/** The sample of this kind with other fields, signed by the key of this name. */
export async function signedBy<Kind extends StatementKind>(
  signer: string,
  kind: Kind,
  fields: { readonly [Field in keyof StatementPayloads[Kind]]?: unknown },
): Promise<Jws> {
  const payload = { ...PAYLOADS[kind], ...fields } as StatementPayloads[Kind]
  return signStatement(kind, payload, (await keyOf(signer)).privateKey)
}
