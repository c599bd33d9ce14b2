/**
 * Encodes and decodes the `signature` entry of the log, which holds the sign state: the last signature and the lock
 * (SG1).
 */

import type { FieldReader } from '../../base/codec/field-reader.ts'
import { hashToBytes } from '../../base/codec/hash-bytes.ts'
import { LIMITS } from '../../base/limits.ts'
import { type ChainSignState, SIGN_STEPS, type SignedStep, type SignState } from './sign-state.ts'

export function writeSignState(state: SignState): readonly unknown[] {
  const { chain = null, former = [], earlier } = state
  if (chain === null && earlier === undefined) return writeOfChain(state)
  const withChains = [...writeOfChain(state), chain, former.map((one) => [...writeOfChain(one), one.chain])]
  if (earlier === undefined) return withChains
  return [...withChains, earlier.map(({ step, content, date }) => [step, hashToBytes(content), date])]
}

export function readSignState(fields: FieldReader): SignState {
  const present = readOfChain(fields)
  if (!fields.hasMore()) return present
  const chain = fields.nullable(() => fields.text(LIMITS.signChainCharacters))
  const former = fields.list(LIMITS.formerChains, (item) =>
    item.array((one) => ({ ...readOfChain(one), chain: one.text(LIMITS.signChainCharacters) })),
  )
  const withChains = { ...present, ...(chain !== null && { chain }), ...(former.length > 0 && { former }) }
  // Only a state with `earlier` writes a missing chain id.
  if (chain !== null && !fields.hasMore()) return withChains
  return { ...withChains, earlier: fields.list(SIGN_STEPS.length - 1, (item) => item.array(readStep)) }
}

function readStep(fields: FieldReader): SignedStep {
  return { step: fields.oneOf(...SIGN_STEPS), content: fields.hash(), date: fields.bytes(LIMITS.signDateBytes) }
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
      fields.array((item) => ({ height: item.count(), round: item.count(), ...readStep(item) })),
    ),
    lock: fields.nullable(() =>
      fields.array((item) => ({ height: item.count(), block: item.hash(), token: item.token() })),
    ),
    lost: fields.boolean(),
  }
}
