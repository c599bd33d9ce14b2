import { expect, test } from 'vitest'
import { isOpenToOthers } from '../../../node-runtime/src/platform/files/open-to-others.ts'

const [ROOT, SERVICE] = [0, 1_000]

test.each([0o600, 0o400])('[ID2] a secret with mode %o is accepted', (mode) => {
  expect(isOpenToOthers({ mode, uid: SERVICE }, SERVICE)).toBe(false)
})

test.each([0o640, 0o440])(
  '[ID2] a secret of root with mode %o is accepted by a service of its group, and by no other owner',
  (mode) => {
    expect(isOpenToOthers({ mode, uid: ROOT }, SERVICE)).toBe(false)
    expect(isOpenToOthers({ mode, uid: SERVICE }, SERVICE)).toBe(true)
    expect(isOpenToOthers({ mode, uid: ROOT }, ROOT)).toBe(true)
  },
)

test.each([0o644, 0o660, 0o604, 0o602])('[ID2] a secret of root with mode %o is refused', (mode) => {
  expect(isOpenToOthers({ mode, uid: ROOT }, SERVICE)).toBe(true)
})
