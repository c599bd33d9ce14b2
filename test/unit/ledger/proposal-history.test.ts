import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height } from '@baton/shared/base/ids'
import { expect, test } from 'vitest'
import { answerQuery } from '../../support/whole-forms.ts'
import { ALICE, APPLICATION, BOB, bundle, Ledger } from './ledger-network.ts'

test('[LE11, LE17] the history has the versions that approved proposals have written', () => {
  const ledger = new Ledger(undefined, undefined, 2)
  const write = (key: string, value: string) => ({ kind: 'put', key, value }) as const
  const give = { kind: 'give', key: 'a', writers: { parties: [ALICE, BOB], threshold: 2 } } as const
  ledger.run(bundle(ALICE, [write('a', 'first')]))
  ledger.run(bundle(ALICE, [give]))
  const actions = [write('b', 'x'), write('a', 'second')]
  const proposal = bundle(ALICE, [{ kind: 'propose', actions, until: 90 as Height }])
  ledger.run(proposal)
  const approval = bundle(BOB, [write('c', 'y'), { kind: 'approve', proposal: proposal.id }])
  ledger.run(approval)
  // Enough keys have signed it already.
  const atOnce = bundle(ALICE, [{ kind: 'propose', actions: [write('b', 'z')], until: 90 as Height }])
  ledger.run(atOnce)
  const historyOf = (key: string) => {
    const context = { hash: sha256, reader: ledger.store, application: APPLICATION }
    const answer = answerQuery(ledger.chain, `history/${key}`, context)
    const { versions } = (answer.ok ? answer.value.value : null) as {
      versions: { value: string; transaction: string }[]
    }
    return versions.map(({ value, transaction }) => [value, transaction])
  }
  expect(historyOf('a')).toEqual([
    ['second', approval.id],
    ['first', expect.any(String)],
  ])
  expect(historyOf('b')).toEqual([
    ['z', atOnce.id],
    ['x', approval.id],
  ])
})
