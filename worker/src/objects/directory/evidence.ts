/** NW4: verifies two conflicting messages, which need no other proof. */

import { verifyEd25519 } from '@baton/shared/base/crypto/ed25519'
import { sameToken } from '@baton/shared/base/ids'
import { failure, type Result, success } from '@baton/shared/base/result'
import type { AuditInput, Reporter } from '@baton/shared/core/mastership/audit/types'
import type { Mastership, SaidValue, StatedEquivocation } from '@baton/shared/formats/statements/types'
import type { SignedFor } from '@baton/shared/formats/votes/codec'
import { readEquivocation, signBytesOf } from '@baton/shared/wire/findings'

type Evidence = Extract<AuditInput, { readonly kind: 'evidence' }>

/**
 * Returns the audit input if both messages are signed by the holders of the tokens they name, otherwise
 * `STATEMENT_INVALID`.
 * @param masterships verified ones, including those of the master table
 */
export async function verifyEquivocation(
  network: SignedFor,
  stated: StatedEquivocation,
  masterships: readonly Mastership[],
): Promise<Result<Evidence>> {
  const { cluster, height, round, type } = stated
  const what = `the ${type} of ${cluster} at height ${height}, round ${round}`
  const acts = readEquivocation(stated)
  if (acts === null) return failure('STATEMENT_INVALID', `${what} is malformed`)
  const said: Evidence['first'][] = []
  for (const [value, act] of [[stated.first, acts.first] as const, [stated.second, acts.second] as const]) {
    const holder = masterships.find((one) => one.cluster === cluster && sameToken(one, value))
    if (holder === undefined)
      return failure('STATEMENT_INVALID', `the master that held the token of ${what} is unknown`)
    if (!(await verifyEd25519(holder.key, signBytesOf(network, act), act.signature))) {
      return failure('STATEMENT_INVALID', `${holder.node} has not signed ${what}`)
    }
    said.push({ by: reporterOf(holder), value: (value satisfies SaidValue).block })
  }
  const act = { height: acts.first.height, round: acts.first.round, type }
  return success({ kind: 'evidence', act, first: said[0]!, second: said[1]! })
}

export function reporterOf({ cluster, generation, epoch, node }: Reporter): Reporter {
  return { cluster, generation, epoch, node }
}
