import type { PublicKey } from '@baton/shared/base/ids'
import { isBeyondRules, KNOWN_RULES, unknownRules } from '@baton/shared/core/chain/execution/rules-votes'
import type { Action } from '@baton/shared/core/chain/types'
import { RecordsAndTransfers } from '@baton/shared/core/ledger/built-in/records-and-transfers'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { seedOr } from '../../checks/seed.ts'
import { ALICE, CLUSTERS, Ledger, OWNERS, publicKey, put, replaceMinter, signed } from './ledger-network.ts'

const UNKNOWN = KNOWN_RULES + 1
const application = new RecordsAndTransfers({
  clusters: CLUSTERS.map((cluster, i) => ({ cluster, ownerKeys: [OWNERS[i]!] })) as never,
})
const network = () => new Ledger(application)
const vote = (cluster: number, height: number | string, version = UNKNOWN) =>
  put(`rules/${version}/${CLUSTERS[cluster]}`, String(height))
const send = (ledger: Ledger, sender: PublicKey, action: Action) => ledger.run(signed(sender, action))

test('[LE19] new rules apply from the height that more than two thirds of the members name', () => {
  const ledger = network()
  for (const member of [0, 1]) send(ledger, OWNERS[member]!, vote(member, 50))
  send(ledger, OWNERS[2]!, vote(2, 51))
  expect(unknownRules(ledger.chain.votes)).toBeNull()
  send(ledger, OWNERS[3]!, vote(3, 50))
  expect(unknownRules(ledger.chain.votes)).toEqual({ version: UNKNOWN, from: 50 })
})

test('[LE19] only a key that mints for the member has its vote', () => {
  const ledger = network()
  for (const member of [0, 1]) send(ledger, OWNERS[member]!, vote(member, 50))
  for (const other of [ALICE, OWNERS[0]!]) send(ledger, other, vote(2, 50))
  expect(unknownRules(ledger.chain.votes)).toBeNull()
  send(ledger, OWNERS[2]!, replaceMinter(ALICE))
  send(ledger, OWNERS[2]!, vote(2, 50))
  expect(unknownRules(ledger.chain.votes)).toBeNull()
  send(ledger, ALICE, vote(2, 50))
  expect(unknownRules(ledger.chain.votes)).toEqual({ version: UNKNOWN, from: 50 })
})

test('[LE19] a vote can be changed and withdrawn until the members agree; then nothing changes the height', () => {
  const ledger = network()
  for (const member of [0, 1]) send(ledger, OWNERS[member]!, vote(member, 50))
  send(ledger, OWNERS[1]!, vote(1, 'no'))
  send(ledger, OWNERS[2]!, vote(2, 50))
  expect(unknownRules(ledger.chain.votes)).toBeNull()
  send(ledger, OWNERS[1]!, vote(1, 50))
  for (const member of [0, 1, 2, 3]) send(ledger, OWNERS[member]!, vote(member, 90))
  expect(unknownRules(ledger.chain.votes)).toEqual({ version: UNKNOWN, from: 50 })
})

test('[LE19] a height that is already reached does not count, because its block was executed under the old rules', () => {
  const ledger = network()
  for (const member of [0, 1, 2, 3]) send(ledger, OWNERS[member]!, vote(member, 3))
  expect(unknownRules(ledger.chain.votes)).toBeNull()
})

test('[LE19] a program takes no part in the first height whose rules it does not know', () => {
  const ledger = network()
  for (const member of [0, 1, 2]) send(ledger, OWNERS[member]!, vote(member, 6))
  expect(isBeyondRules(ledger.chain)).toBe(false)
  ledger.run()
  ledger.run()
  expect(ledger.chain.tip.height).toBe(5)
  expect(isBeyondRules(ledger.chain)).toBe(true)
})

const keys = [...OWNERS, ALICE, publicKey(77)]
const actions: fc.Arbitrary<Action> = fc.oneof(
  fc.tuple(fc.nat({ max: 3 }), fc.constantFrom(40, 50, 'x'), fc.constantFrom(2, 3)).map((named) => vote(...named)),
  fc.constantFrom(...keys).map(replaceMinter),
)
const blocks = fc.array(fc.array(fc.tuple(fc.constantFrom(...keys), actions), { maxLength: 4 }), { maxLength: 12 })

test('[LE19] a node that was upgraded in the middle has the same count as one that always counted', async () => {
  await fc.assert(
    fc.property(blocks, fc.nat({ max: 12 }), (chain, upgraded) => {
      const ledger = network()
      let stored: Uint8Array | null = null
      for (const [height, transactions] of chain.entries()) {
        ledger.run(...transactions.map(([sender, action]) => signed(sender, action)))
        if (height + 1 === upgraded) stored = ledger.store.stateValue('sys/rules')
      }
      const { votes } = ledger.chain
      expect(ledger.reloaded().votes).toEqual(votes)
      // A program that does not count has executed the blocks since, or all of them.
      for (const value of [stored, null]) {
        ledger.store.apply([{ kind: 'state', key: 'sys/rules', value }])
        ledger.store.commit()
        expect(ledger.reloaded().votes).toEqual(votes)
      }
    }),
    { seed: seedOr(19), numRuns: 150 },
  )
})
