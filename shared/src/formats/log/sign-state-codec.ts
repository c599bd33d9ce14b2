/** Fields of a `signature` entry: what binds the next signature for a foreign engine (SG1). */

import type { FieldReader } from '../../base/codec/field-reader.ts'
import { hashToBytes } from '../../base/codec/hash-bytes.ts'
import { LIMITS } from '../../base/limits.ts'
import { SIGN_STEPS, type SignState } from './sign-state.ts'

export function writeSignState({ last, lock, lost }: SignState): readonly unknown[] {
  return [
    last === null ? null : [last.height, last.round, last.step, hashToBytes(last.content), last.date],
    lock === null ? null : [lock.height, hashToBytes(lock.block), lock.token.generation, lock.token.epoch],
    lost,
  ]
}

export function readSignState(fields: FieldReader): SignState {
  return {
    last: fields.nullable(() =>
      fields.array((item) => ({
        height: item.count(),
        round: item.count(),
        step: item.oneOf(...SIGN_STEPS),
        content: item.hash(),
        date: item.bytes(LIMITS.signDateBytes),
      })),
    ),
    lock: fields.nullable(() =>
      fields.array((item) => ({ height: item.count(), block: item.hash(), token: item.token() })),
    ),
    lost: fields.boolean(),
  }
}
