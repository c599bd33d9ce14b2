import { expect, test } from 'vitest'
import { type Copy, reachOf } from '../../soak/copies.ts'
import { consentIn } from '../../soak/operator.ts'

const copy = (kind: Copy['kind'], from: number, to: number) => ({
  kind,
  blocks: new Map(Array.from({ length: to - from + 1 }, (_, at) => [from + at, ''])),
})

test('the chain must survive through copies of every kind, up to the first gap', () => {
  const copies = [copy('log', 21, 25), copy('backup', 16, 20), copy('archive', 8, 15), copy('aside', 27, 30)]
  expect(reachOf([copy('database', 5, 10), ...copies], [])).toBe(25)
  expect(reachOf(copies, [])).toBe(0)
  expect(reachOf([copy('archive', 1, 7), ...copies], [])).toBe(25)
})

test('an unrepeatable call excuses later blocks only if no database has executed it', () => {
  const calls = [{ after: 12, latest: 14 }]
  expect(reachOf([copy('database', 1, 10), copy('archive', 1, 20)], calls)).toBe(12)
  expect(reachOf([copy('database', 1, 14), copy('archive', 1, 20)], calls)).toBe(20)
})

test('the operator types only a consent that the error has printed', () => {
  expect(consentIn('To give them up, add `--give-up 41-78`.')).toEqual(['--give-up', '41-78'])
  expect(consentIn('add --give-up 41-')).toEqual(['--give-up', '41-'])
  expect(consentIn('the blocks 41-78 are at stake')).toBeNull()
})
