/**
 * RT4: the age of a block is the time for which the chain has run since. It comes from the dates of the blocks, and each step from one date to the next
 * counts only up to a bound. So no clock, not even that of all nodes, can make blocks old at once.
 */

import { encodeCanonical } from '../../../base/codec/cbor.ts'
import type { Height } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { LongWork } from '../../../base/long-work.ts'
import type { HashFunction } from '../../../base/step.ts'
import { decodeStoredBlock } from '../codec/block.ts'
import { firstBlock } from '../state/first-block.ts'
import { storedField } from '../state/stored-field.ts'
import type { ChainReader, LedgerWrite } from '../store.ts'
import { SYSTEM_PREFIX } from '../types.ts'

export const AGE_KEY = `${SYSTEM_PREFIX}age`
/** A step between two dates counts for at most this many times of an idle block. */
const IDLE_BLOCKS = 3

/** The chain has run for `ms` from the block `first` to the block `upTo`, with steps of at most `stepMs`. */
export interface Age {
  readonly first: Height
  readonly upTo: Height
  readonly ms: number
  readonly stepMs: number
}

type Reader = Pick<ChainReader, 'block' | 'stateValue' | 'tip'>

/** As far as it is counted. The count begins anew when earlier blocks have arrived, or the bound has changed. */
export function ageOfFirst(reader: Reader, heartbeatBlockMs: number): Age {
  const first = firstBlock(reader)
  const stepMs = Math.max(LIMITS.ageStepMs, IDLE_BLOCKS * heartbeatBlockMs)
  const age = storedField(reader.stateValue(AGE_KEY), (fields) => ({
    first: fields.height(),
    upTo: fields.height(),
    ms: fields.count(),
    stepMs: fields.count(),
  }))
  return age?.first === first && age.stepMs === stepMs ? age : { first, upTo: first, ms: 0, stepMs }
}

export function writeAge({ first, upTo, ms, stepMs }: Age): LedgerWrite {
  return { kind: 'state', key: AGE_KEY, value: encodeCanonical([first, upTo, ms, stepMs]) }
}

/** Counts some of the later blocks. */
export function* countOn(hash: HashFunction, reader: Reader, age: Age): LongWork<Age> {
  const upTo = Math.min(reader.tip(), age.upTo + LIMITS.agedBlocks) as Height
  if (upTo <= age.upTo) return age
  const dated = (height: number) => ({ height, date: dateOf(hash, reader, height as Height) })
  /** A busy chain has many blocks within the bound, and those between are not read. */
  function* between(from: ReturnType<typeof dated>, to: ReturnType<typeof dated>): LongWork<number> {
    const ms = stepOf(age, from.date, to.date)
    if (to.height === from.height + 1 || ms === (to.date ?? Number.NaN) - (from.date ?? Number.NaN)) return ms
    yield
    const middle = dated(Math.floor((from.height + to.height) / 2))
    return (yield* between(from, middle)) + (yield* between(middle, to))
  }
  return { ...age, upTo, ms: age.ms + (yield* between(dated(age.upTo), dated(upTo))) }
}

/** The age of the block after `age.first`, from the dates of the two. */
export function ageOfNext(age: Age, date: number | null, next: number | null): Age {
  const first = (age.first + 1) as Height
  if (first >= age.upTo) return { ...age, first, upTo: first, ms: 0 }
  return { ...age, first, ms: Math.max(0, age.ms - stepOf(age, date, next)) }
}

/** Null for a damaged block. */
export function dateOf(hash: HashFunction, reader: Pick<ChainReader, 'block'>, height: Height): number | null {
  const stored = reader.block(height)
  const block = stored === null ? null : decodeStoredBlock(hash, stored.bytes)
  return block?.ok === true && block.value.hash === stored?.hash ? block.value.header.time : null
}

function stepOf({ stepMs }: Age, from: number | null, to: number | null): number {
  return from === null || to === null ? 0 : Math.max(0, Math.min(stepMs, to - from))
}
