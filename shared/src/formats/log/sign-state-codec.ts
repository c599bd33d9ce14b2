/**
 * Encodes and decodes the `signature` entry of the log, which holds the sign state: the last signature and the lock
 * (SG1).
 */

import type { FieldReader } from '../../base/codec/field-reader.ts'
import { hashToBytes } from '../../base/codec/hash-bytes.ts'
import { LIMITS } from '../../base/limits.ts'
import type { ChainSignState } from './sign-state.ts'
import { SIGN_STEPS, type SignState } from './sign-state.ts'

export function writeSignState(state: SignState): readonly unknown[] {
  const { chain, former = [] } = state
  if (chain === undefined) return writeOfChain(state)
  return [...writeOfChain(state), chain, former.map((one) => [...writeOfChain(one), one.chain])]
}

export function readSignState(fields: FieldReader): SignState {
  const present = readOfChain(fields)
  if (!fields.hasMore()) return present
  const chain = fields.text(LIMITS.signChainCharacters)
  const former = fields.list(LIMITS.formerChains, (item) =>
    item.array((one) => ({ ...readOfChain(one), chain: one.text(LIMITS.signChainCharacters) })),
  )
  return { ...present, chain, ...(former.length === 0 ? {} : { former }) }
}

function writeOfChain({ last, lock, lost }: ChainSignState): readonly unknown[] {
  return [
    last === null ? null : [last.height, last.round, last.step, hashToBytes(last.content), last.date],
    lock === null ? null : [lock.height, hashToBytes(lock.block), lock.token.generation, lock.token.epoch],
    lost,
  ]
}

function readOfChain(fields: FieldReader): ChainSignState {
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
