import { expect, test } from 'vitest'
import { isSettled, type Pair, pairedRatio, verdictOf } from '../../bench/paired-ratio.ts'

/** Ratios spread evenly around `ratio`, up to the factor `spread`, while the machine becomes slower for both sides. */
function pairs(count: number, ratio: number, spread = 1.2): Pair[] {
  return Array.from({ length: count }, (_, at) => {
    const releaseMs = 150 + 10 * at
    return { releaseMs, presentMs: releaseMs * ratio * spread ** ((2 * at) / (count - 1) - 1) }
  })
}

const stalled: Pair[] = Array(3).fill({ presentMs: 3_000, releaseMs: 150 })

test.each([
  ['equal sides pass', pairs(20, 1), 'passed'],
  ['a faster side passes', pairs(20, 0.7), 'passed'],
  ['a few stalls of one side do not fail it', [...pairs(20, 1), ...stalled], 'passed'],
  ['a side that is 11 % slower fails', pairs(20, 1.11), 'slower'],
  ['a side that is 25 % slower fails', pairs(20, 1.25), 'slower'],
  ['noise that could hide 25 % does not pass', pairs(20, 1, 3), 'not measurable'],
  ['too few pairs do not pass', pairs(9, 1), 'not measurable'],
  ['no pairs do not pass', [], 'not measurable'],
])('%s', (_, measured, verdict) => {
  expect(verdictOf(measured)).toBe(verdict)
})

test('the bounds are two standard errors of the trimmed mean', () => {
  // Winsorized: 2, 2, 3, 4, 4. The squares add up to 4, and three values are kept.
  const { ratio, high } = pairedRatio([0, 2, 3, 4, 9].map((log) => ({ presentMs: Math.exp(log), releaseMs: 1 })))
  expect(Math.log(ratio)).toBeCloseTo(3)
  expect(Math.log(high)).toBeCloseTo(3 + 2 * Math.sqrt(4 / 6))
})

test('a run ends early only with enough pairs, and with the limit outside the bounds', () => {
  const runs = [pairs(20, 1), pairs(20, 1.25), pairs(20, 1.08), pairs(9, 1, 1.01)]
  expect(runs.map(isSettled)).toEqual([true, true, false, false])
})
