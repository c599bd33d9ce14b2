/**
 * DR3: the probes of a cluster are the versions of one record. Each is written only onto the version before it, and its value has a hash of the plan and
 * of the ids of all earlier probes. So one proof of the record shows how many probes have executed, and which.
 */
import { encodeCanonical } from '@baton/shared/base/codec/cbor'
import { toUtf8 } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Hash } from '@baton/shared/base/ids'
import type { Plan } from './format.ts'

export function probeKey({ id }: Plan, cluster: string): string {
  return `baton-drill/${id}/${cluster}`
}

export function hashOfPlan(plan: Plan): Hash {
  return sha256(encodeCanonical(JSON.parse(JSON.stringify(plan))))
}

export function hashAfter(before: Hash, probe: { readonly id: Hash }): Hash {
  return sha256(toUtf8(`${before}${probe.id}`))
}

/** @param number from 1 */
export function probeValue(number: number, before: Hash): string {
  return JSON.stringify({ what: 'probe of a drill, no business', number, before })
}
