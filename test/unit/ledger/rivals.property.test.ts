/** A voter, an observer, a former member and strangers send every action, also past a proposer's trial. */
import type { Height, PublicKey } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { misfitIn } from '@baton/shared/core/chain/blocks/fits-chain'
import { Selection, Trial } from '@baton/shared/core/chain/blocks/trial'
import { decodeReceipt } from '@baton/shared/core/chain/codec/receipt'
import { readOpenChanges } from '@baton/shared/core/chain/state/stored-members'
import type { BundleAction } from '@baton/shared/core/chain/transactions/actions'
import { OWNED_ACTIONS } from '@baton/shared/core/chain/transactions/actions'
import { actionsOf, type SignedTransaction, SYSTEM_PREFIX } from '@baton/shared/core/chain/types'
import { readerOf } from '@baton/shared/core/ledger/owned/readable'
import { MEMBER_ACTIONS } from '@baton/shared/formats/members/change'
import { nextChange } from '@baton/shared/formats/members/member-list'
import { expect, test } from 'vitest'
import { times } from '../../checks/long.ts'
import { seedOr } from '../../checks/seed.ts'
import type { RivalPorts } from '../../support/rival.ts'
import { ownerKeyOf, Rival } from '../../support/rival.ts'
import { Random } from '../../support/world/random.ts'
import { ADMIT, C1, C2, C3, C4, C5, Consortium, ejection, signing } from '../members/consortium.ts'
import { bundle } from './ledger-network.ts'

test.each([
  ['whatever its blocks have', 4],
  ['whose proposers try what they propose', 3],
] as const)('[LE34] a network %s (version %i) can read all that it stores, and can eject the observer', (_, rules) => {
  const ledger = new Consortium(rules)
  ledger.change(ADMIT)
  ledger.change(ejection(C3))
  const random = new Random(seedOr(50))
  const waiting: SignedTransaction[] = []
  const played = new Set<string>()
  const signed = (sender: PublicKey, actions: readonly BundleAction[]) =>
    bundle(sender, actions, { until: ledger.chain.tip.height + 10 })
  const ports: RivalPorts = {
    chain: () => ledger.chain,
    send(sender, actions) {
      waiting.push(signed(sender, actions))
      return waiting.at(-1)!.id
    },
  }
  const rival = new Rival(random, [C4, C3, C5], ports)
  new Rival(random, [C4], ports).succeed()
  let mostOpen = 0
  for (let block = 0; block < times(1_000, 80); block++) {
    if (block === 5) rival.crowd()
    if (block === 6) rival.overwork()
    rival.openChanges()
    for (let count = 0; count < 20; count++) rival.act()
    for (const { transaction } of waiting) for (const { kind } of actionsOf(transaction)) played.add(kind)
    const next = (ledger.chain.tip.height + 1) as Height
    const { takes } = new Selection(Trial.of(ledger.chain, ledger.time, ledger.context)!)
    for (const write of ledger.run(
      ...waiting.splice(0).filter((one) => rules === 4 || (misfitIn(ledger.chain, next, one) === null && takes(one))),
    ).writes) {
      if (write.kind === 'transaction')
        expect(decodeReceipt(write.receipt)).not.toMatchObject({
          value: { code: expect.stringMatching(/^(UNREADABLE|APPLICATION_FAULT)$/) },
        })
      if (write.kind !== 'state' || write.key.startsWith(SYSTEM_PREFIX)) continue
      expect(readerOf(write.key), write.key).not.toBeNull()
      readerOf(write.key)!({ get: () => write.value })
    }
    mostOpen = Math.max(mostOpen, readOpenChanges(ledger.store).length)
  }
  expect([...played].sort()).toEqual([...Object.keys(OWNED_ACTIONS), ...MEMBER_ACTIONS].sort())
  // The observer has used up its part, and the rival has opened a few more by itself.
  expect(mostOpen).toBeGreaterThanOrEqual(LIMITS.allOpenChanges / 4)
  expect(mostOpen).toBeLessThanOrEqual(LIMITS.allOpenChanges / 4 + LIMITS.openChanges)
  expect(ledger.reloaded().votes).toEqual(ledger.chain.votes)
  const owners = [C1, C2, C4].map((member) => ownerKeyOf(ledger.chain, member))
  const ejects = signing(nextChange(ledger.chain.members, ejection(C5)), owners)
  expect(ledger.run(signed(owners[0]!, [ejects])).receipts).toMatchObject([{ data: { executed: true } }])
})
