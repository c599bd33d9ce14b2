import type { ClusterId } from '@baton/shared/base/ids'
import { type ClusterToken, isLeftByOrder } from '@baton/shared/formats/members/continuation'
import { expect, test } from 'vitest'

const token = (cluster: string, epoch: number) => ({ cluster, generation: 0, epoch }) as ClusterToken
const BLOCK = { height: 9, tokens: [token('c1', 2), token('c2', 2)] }

test.each([
  [false, 'no continuation gives it up', [], null],
  [false, 'its own member has continued, as after a fallback', ['c1'], null],
  [false, 'its own member has continued together with another', ['c1', 'c2'], null],
  [false, 'an operator has only ended the recovery of its own token', ['c1'], token('c1', 2)],
  [true, 'an operator has ended the recovery of a later token', ['c1'], token('c1', 3)],
  [true, 'only other members have continued', ['c2'], null],
])('[RC6] a block is left by order: %s, if %s', (isOrdered, _, members, overruled) => {
  const continuations = [{ height: 5, signers: members.map((member) => token(member, 3)) }]
  expect(isLeftByOrder(BLOCK, 'c1' as ClusterId, { continuations, overruled })).toBe(isOrdered)
})
