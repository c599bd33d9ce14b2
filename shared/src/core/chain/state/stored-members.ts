/** The executed changes of the members, and those that wait for signatures, as entries of the state tree. */

import { encodeCanonical } from '../../../base/codec/cbor.ts'
import type { FieldReader } from '../../../base/codec/field-reader.ts'
import { hashToBytes } from '../../../base/codec/hash-bytes.ts'
import { publicKeyBytes } from '../../../base/codec/public-key.ts'
import type { Hash, PublicKey } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { HashFunction } from '../../../base/step.ts'
import type { Change, ExecutedChange, Motion } from '../../../formats/members/change.ts'
import { encodeChange, executedChangeSchema, motionSchema, readChange } from '../../../formats/members/change-codec.ts'
import type { MemberList } from '../../../formats/members/member-list.ts'
import { withChange } from '../../../formats/members/next-set.ts'
import type { ChainReader } from '../store.ts'
import { SYSTEM_PREFIX } from '../types.ts'
import { damaged, storedField } from './stored-field.ts'

export const MEMBERS_PREFIX = `${SYSTEM_PREFIX}members/`
export const OPEN_CHANGES_KEY = `${MEMBERS_PREFIX}open`

/** A change with the next number that lacks signatures. */
export interface OpenChange {
  readonly change: Change<Motion>
  readonly hash: Hash
  /** The keys that have signed it. */
  readonly keys: readonly PublicKey[]
}

/** Oldest first. Has no limit, because version 3 of the rules stores any number (LE34). Throws `STORAGE_DAMAGED`. */
export function readOpenChanges(reader: Pick<ChainReader, 'stateValue'>): readonly OpenChange[] {
  const all = Number.POSITIVE_INFINITY
  const read = (open: FieldReader) => ({
    change: readChange(open, motionSchema),
    hash: open.hash(),
    keys: open.list(LIMITS.clusters, (key) => key.publicKey()),
  })
  const list = (fields: FieldReader) => fields.list(all, (item) => item.array(read))
  return storedField(reader.stateValue(OPEN_CHANGES_KEY), list, all) ?? []
}

export function encodeOpenChanges(open: readonly OpenChange[]): Uint8Array | null {
  if (open.length === 0) return null
  return encodeCanonical([
    open.map(({ change, hash, keys }) => [encodeChange(change), hashToBytes(hash), keys.map(publicKeyBytes)]),
  ])
}

export function changeEntry(executed: ExecutedChange): readonly [key: string, value: Uint8Array] {
  return [MEMBERS_PREFIX + executed.change.number, encodeCanonical([encodeChange(executed)])]
}

/** `known` with the later changes that the store has. Costs one read if there are none. Throws `STORAGE_DAMAGED`. */
export function storedMembers(
  hash: HashFunction,
  known: MemberList,
  reader: Pick<ChainReader, 'stateValue'>,
): MemberList {
  let members = known
  for (;;) {
    const number = members.changes.length + 1
    const stored = reader.stateValue(MEMBERS_PREFIX + number)
    const executed = storedField(stored, (fields) => readChange(fields, executedChangeSchema))
    if (executed === null) return members
    const next = withChange(hash, members, executed)
    if (!next.ok) throw damaged(`change ${number} of the members: ${next.why}`)
    members = next.value
  }
}

/** For a reader of a store that another part writes. */
export function followStored(
  hash: HashFunction,
  founding: MemberList,
  reader: Pick<ChainReader, 'stateValue'>,
): () => MemberList {
  let members = founding
  return () => {
    members = storedMembers(hash, members, reader)
    return members
  }
}
