import { atStake, isConsented, type Span } from '@baton/shared/core/chain/retention/inventory'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { times } from '../../checks/long.ts'
import { seedOr } from '../../checks/seed.ts'

const HEIGHTS = Array.from({ length: 15 }, (_, height) => height)
/** Some are empty, and some have no end. */
const span = fc.record({ from: fc.integer({ min: 1, max: 12 }), to: fc.option(fc.nat(12), { nil: Infinity }) })
const heightsOf = (one: Span | null) => HEIGHTS.filter((height) => one && one.from <= height && height <= one.to)

test('[RT10] exactly the heights without another copy are at stake, and a consent must name each', async () => {
  const property = fc.property(span, fc.array(fc.option(span), { maxLength: 4 }), span, (going, staying, consent) => {
    const lost = heightsOf(going).filter((height) => !staying.flatMap(heightsOf).includes(height))
    const stake = atStake(going, staying)
    expect(stake.flatMap(heightsOf)).toEqual(lost)
    expect(stake.every(({ from, to }, at) => from <= to && from > (stake[at - 1]?.to ?? -1) + 1)).toBe(true)
    expect(isConsented(stake, consent)).toBe(lost.every((height) => heightsOf(consent).includes(height)))
    expect(isConsented(stake, undefined)).toBe(lost.length === 0)
  })
  await fc.assert(property, { seed: seedOr(7), numRuns: times(20_000, 300) })
})
