/** The votes of the members on the module of their application. */

import { FieldReader, MalformedField } from '@baton/shared/base/codec/field-reader'
import type { Hash, Height, PublicKey } from '@baton/shared/base/ids'
import { encodeOwnedAction, readOwnedAction } from '@baton/shared/core/chain/codec/owned-action'
import { lackedModule, nextApplication } from '@baton/shared/core/chain/execution/module-votes'
import type { OwnedAction } from '@baton/shared/core/chain/transactions/actions'
import { actionsOf } from '@baton/shared/core/chain/types'
import { expect, test } from 'vitest'
import { ADMIT, C4, CARRIER, Consortium, codeOf, ejection, O1, O2, O3, O4, O5 } from '../members/consortium.ts'
import { APPLICATION, bundle } from './ledger-network.ts'

const [A, B] = ['a', 'b'].map((digit) => digit.repeat(64)) as [Hash, Hash]
const vote = (module: Hash, from: number) => ({ kind: 'vote-application', module, from: from as Height }) as const
const votes = (ledger: Consortium, module: Hash, from: number, ...keys: PublicKey[]) =>
  ledger.block(...keys.map((key) => bundle(key, [vote(module, from)]))).map(codeOf)
const agreed = (ledger: Consortium) => ledger.chain.votes.modules?.agreed ?? []

test('[LE38] a module begins at the height that more than two thirds name with it', () => {
  const ledger = new Consortium(4)
  votes(ledger, A, 6, O1, O2)
  votes(ledger, A, 7, O3)
  votes(ledger, B, 6, O4)
  expect(agreed(ledger)).toEqual([])
  expect(ledger.send(O3, vote(A, 6))).toMatchObject({ data: { member: 'c3', same: 3, needed: 3 } })
  const [lacks, has] = [
    { application: ledger.application },
    { application: ledger.application, modules: new Map([[A, APPLICATION]]) },
  ]
  expect([lackedModule(ledger.chain, lacks), lackedModule(ledger.chain, has)]).toEqual([{ module: A, from: 6 }, null])
  expect(nextApplication(ledger.chain, lacks)).toBe(ledger.application)
  ledger.block()
  expect(nextApplication(ledger.chain, lacks)).toBeNull()
  expect(nextApplication(ledger.chain, has)).toBe(APPLICATION)
})

test('[LE38] only voters vote, once in a block, and for a height that the next block has not reached', () => {
  const ledger = new Consortium(4)
  ledger.change(ADMIT)
  expect(votes(ledger, A, 50, CARRIER, O5, O1)).toEqual(['NOT_AUTHORIZED', 'NOT_AUTHORIZED', 'ok'])
  expect(votes(ledger, A, 50, O1)).toEqual(['VOTE_REFUSED'])
  expect(votes(ledger, A, ledger.chain.tip.height + 2, O2)).toEqual(['VOTE_REFUSED'])
  expect(ledger.block(...[60, 70].map((from) => bundle(O2, [vote(A, from)]))).map(codeOf)).toEqual(['ok', 'TOO_MANY'])
})

test('[LE38, MB7] the vote of a former member does not count, and an agreement outlasts a change of the members', () => {
  const ledger = new Consortium(4)
  votes(ledger, A, 40, O1, O2, O3)
  votes(ledger, B, 50, O4, O1)
  ledger.change(ejection(C4))
  votes(ledger, B, 50, O2)
  expect(agreed(ledger)).toEqual([{ module: A, from: 40 }])
  votes(ledger, B, 50, O3)
  expect(agreed(ledger).map(({ from }) => from)).toEqual([40, 50])
})

test('[LE38] an agreement takes the place of those that have not begun by its height', () => {
  const ledger = new Consortium(4)
  votes(ledger, A, 40, O1, O2, O3)
  votes(ledger, B, 40, O1, O2, O3)
  expect(agreed(ledger)).toEqual([{ module: B, from: 40 }])
})

test('[LE21] votes on modules and calls need version 4', () => {
  const ledger = new Consortium(3)
  for (const action of [vote(A, 50), { kind: 'call', name: 'a', arguments: {} } as const]) {
    expect(ledger.admission(O1, action)).toMatchObject({ why: expect.stringMatching(/^NOT_YET: .* needs version 4/) })
  }
})

test('[LE2] a call has one encoding, whatever the order of its arguments', () => {
  const given = { b: [1, 'a', true], a: -5 }
  const { transaction } = bundle(O1, [{ kind: 'call', name: 'a', arguments: given }])
  const encoded = encodeOwnedAction(actionsOf(transaction)[0] as OwnedAction)
  expect(encoded).toEqual([
    'call',
    'a',
    [
      ['a', -5],
      ['b', [1, 'a', true]],
    ],
  ])
  const wrong = [
    [
      ['b', 1],
      ['a', 1],
    ],
    [
      ['a', 1],
      ['a', 1],
    ],
    [['__proto__', 1]],
    [['a', null]],
    [['a', [[1]]]],
  ]
  for (const pairs of wrong)
    expect(() => FieldReader.read(['call', 'a', pairs], readOwnedAction)).toThrow(MalformedField)
})
