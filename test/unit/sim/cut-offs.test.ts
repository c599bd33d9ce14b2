import { expect, test } from 'vitest'
import { CutOffs } from '../../support/world/invariants/cut-offs.ts'

const WAIT_MS = 500

/** The wait begins at 0 with a copy in reach. Each time in `changes` reverses that. */
test.each([
  ['excuses a master that was cut off for its whole wait', [0], 500, true],
  ['excuses a master whose last copy left before it could answer', [5], 500, true],
  ['excuses a master whose last copy came back too late to answer', [0, 490], 500, true],
  ['excuses a master that was cut off in the middle of a long log', [3_000], 3_500, true],
  ['blames a master that was never cut off', [], 500, false],
  ['blames a master that was cut off for a moment', [100, 200], 500, false],
  ['blames a master that leads as soon as it is cut off', [300], 305, false],
  ['blames a master that was cut off long before its last wait', [0, 2_000], 2_500, false],
])('[RG2] the simulator %s', (_name, changes, leadsAt, excused) => {
  const wait = new CutOffs(WAIT_MS)
  wait.look(0, false)
  for (const [index, at] of changes.entries()) wait.look(at, index % 2 === 0)
  expect(wait.excuses(leadsAt)).toBe(excused)
})
