/** Alice is a client of c1 whose key is stolen, Bob is her new key, and c2 is a rival. */

import { parseAccount } from '@baton/shared/base/codec/account'
import { publicKeyBytes } from '@baton/shared/base/codec/public-key'
import { toHex } from '@baton/shared/base/crypto/bytes'
import type { ClusterId, Hash, Height, NetworkId, PublicKey } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { decodeBundle, encodeBundle } from '@baton/shared/core/chain/codec/bundle'
import type { AssetTerms, Party, PlainAction, Writers } from '@baton/shared/core/chain/transactions/actions'
import { needsLaterRules } from '@baton/shared/core/chain/transactions/later-rules'
import type { Receipt } from '@baton/shared/core/chain/types'
import { readAsset, readBalance } from '@baton/shared/core/ledger/owned/assets'
import { readGuarded } from '@baton/shared/core/ledger/owned/guardians'
import { readOwnedRecord, readRecovery } from '@baton/shared/core/ledger/owned/owned-records'
import { ed25519 } from '@noble/curves/ed25519.js'
import { describe, expect, test } from 'vitest'
import { expectGolden } from '../../../support/golden.ts'
import { ALICE, BOB, C1, C2, CAROL, keyNumber, OWNER1, OWNER2, OWNER3, OWNERS, Scene } from './scene.ts'

const EUR = 'c1/eur'
const all = (...parties: string[]): Writers => ({ parties: parties as Party[], threshold: parties.length })
const BANK_AND_NOTARY = all('member:c1', 'member:c3')

const admit = (member: ClusterId, key: PublicKey, agent = false): PlainAction => ({ kind: 'admit', member, key, agent })
const expel = (member: ClusterId, key: PublicKey): PlainAction => ({ kind: 'expel', member, key })
const asset = (terms: AssetTerms = {}): PlainAction => ({ kind: 'asset', asset: EUR, limit: 1_000, ...terms })
const issue = (to: PublicKey): PlainAction => ({ kind: 'issue', asset: EUR, to, amount: 100 })
const pay = (to: PublicKey, from?: PublicKey): PlainAction => ({
  kind: 'pay',
  asset: EUR,
  to,
  amount: 10,
  ...(from && { from }),
})
const freeze = (key: PublicKey, successor?: PublicKey): PlainAction => ({
  kind: 'freeze',
  key,
  ...(successor && { successor }),
})
const entrust = (key: PublicKey, member?: ClusterId): PlainAction => ({
  kind: 'entrust',
  key,
  ...(member && { member }),
})
const give = (writers: Writers, recovery?: Writers): PlainAction => ({
  kind: 'give',
  key: 'a',
  writers,
  ...(recovery && { recovery }),
})
const PUT: PlainAction = { kind: 'put', key: 'a', value: 'b' }
const UNFREEZE: PlainAction = { kind: 'unfreeze', key: ALICE }
const MOVE_EUR = { kind: 'move-balance', from: ALICE, to: BOB, asset: EUR } as const
const MOVE_RECORD = { kind: 'move-record', key: 'a', from: ALICE, to: BOB } as const

/** `ok`, `waits` for a proposal that lacks signatures, or the code of the refusal. */
function outcome(receipt: Receipt): string {
  if (!receipt.ok) return receipt.code
  return (receipt.data as { executed?: boolean } | undefined)?.executed === false ? 'waits' : 'ok'
}

class Bank extends Scene {
  constructor(terms: AssetTerms = {}) {
    super({ units: 1_000 }, 3)
    this.does(OWNER1, admit(C1, ALICE), admit(C1, BOB), asset(terms), issue(ALICE))
  }

  tries(sender: PublicKey, ...actions: PlainAction[]): string {
    return outcome(this.send(sender, ...actions))
  }

  does(sender: PublicKey, ...actions: PlainAction[]): void {
    expect(this.send(sender, ...actions)).toMatchObject({ ok: true })
  }

  propose(sender: PublicKey, ...actions: PlainAction[]): Receipt {
    return this.send(sender, { kind: 'propose', actions, until: 1_000 as Height })
  }

  approve(sender: PublicKey, proposal: Hash): string {
    return outcome(this.send(sender, { kind: 'approve', proposal }))
  }

  /** The first key proposes, and the others approve. */
  together([first, ...others]: readonly PublicKey[], ...actions: PlainAction[]): string {
    const proposed = this.propose(first!, ...actions)
    return others.reduce((last, key) => (last === 'waits' ? this.approve(key, proposed.id) : last), outcome(proposed))
  }

  euros(...keys: PublicKey[]): number[] {
    return keys.map((key) => readBalance(this.view, key, EUR))
  }
}

describe('terms of an asset', () => {
  test('[LE24] an asset from before gets its decimals once, from its member, and keeps them', () => {
    const bank = new Bank()
    expect(bank.tries(OWNER2, asset({ decimals: 2 }))).toBe('NOT_AUTHORIZED')
    bank.does(OWNER1, asset({ decimals: 0 }))
    bank.does(OWNER1, asset({ decimals: 0 }), asset(), issue(BOB))
    bank.does(BOB, { kind: 'redeem', asset: EUR, amount: 1 })
    expect(bank.together(OWNERS, asset({ decimals: 2 }))).toBe('DECIMALS_FIXED')
    expect(readAsset(bank.view, EUR)).toEqual({ limit: 1_000, issued: 199, decimals: 0 })
  })

  test('[LE24] while there are holders, only most members name another recovery', () => {
    const bank = new Bank()
    expect(bank.tries(OWNER1, asset({ recovery: all('member:c1') }))).toBe('NOT_AUTHORIZED')
    expect(bank.tries(OWNER1, asset({ recovery: all('member:c9') }))).toBe('UNKNOWN_MEMBER')
    expect(bank.together(OWNERS, asset({ recovery: BANK_AND_NOTARY }))).toBe('ok')
    bank.does(OWNER1, asset({ recovery: BANK_AND_NOTARY, decimals: 2 }))
    expect(bank.tries(OWNER1, asset({ recovery: { ...BANK_AND_NOTARY, threshold: 1 } }))).toBe('NOT_AUTHORIZED')
    bank.does(ALICE, { kind: 'redeem', asset: EUR, amount: 100 })
    bank.does(OWNER1, asset({ recovery: all(CAROL) }))
    expect(readAsset(bank.view, EUR)).toEqual({ limit: 1_000, issued: 0, decimals: 2, recovery: all(CAROL) })
  })
})

describe('the guardian', () => {
  test('[LE25] a rival that admits the key too can neither freeze it nor end its freeze', () => {
    const bank = new Bank()
    bank.does(OWNER2, admit(C2, ALICE))
    expect(bank.tries(OWNER2, freeze(ALICE))).toBe('NOT_AUTHORIZED')
    expect(bank.tries(OWNER2, entrust(ALICE, C2))).toBe('NOT_AUTHORIZED')
    expect(bank.together([ALICE, OWNER2], entrust(ALICE, C2))).toBe('waits')
    expect(bank.tries(ALICE, entrust(ALICE))).toBe('NOT_AUTHORIZED')
    expect(bank.tries(OWNER2, { kind: 'replace-minter', to: ALICE })).toBe('NOT_GUARDIAN')
    bank.does(OWNER1, freeze(ALICE), expel(C1, ALICE))
    expect(bank.tries(OWNER2, UNFREEZE)).toBe('NOT_AUTHORIZED')
    expect(bank.tries(OWNER2, { kind: 'replace-minter', to: ALICE })).toBe('KEY_FROZEN')
    bank.does(OWNER2, expel(C2, ALICE), admit(C2, ALICE))
    expect(bank.tries(ALICE, PUT)).toBe('KEY_FROZEN')
  })

  test.each<[string, (bank: Bank) => void]>([
    ['has signed', (bank) => bank.does(CAROL, PUT)],
    ['was paid', (bank) => bank.does(ALICE, pay(CAROL))],
    ['was issued to by another member', (bank) => bank.does(OWNER1, issue(CAROL))],
    ['was given a record', (bank) => bank.does(ALICE, PUT, give(all(CAROL)))],
  ])('[LE25] a key that %s gets its guardian only by naming it', (_, use) => {
    const bank = new Bank()
    use(bank)
    expect(bank.tries(CAROL, entrust(CAROL, C2))).toBe('NOT_ADMITTED')
    bank.does(OWNER2, admit(C2, CAROL))
    expect(bank.tries(OWNER2, freeze(CAROL))).toMatch(/NOT_GUARDIAN|NOT_AUTHORIZED/)
    bank.does(CAROL, entrust(CAROL, C2))
    bank.does(OWNER2, freeze(CAROL))
  })

  test('[LE25] a member freezes only what it has admitted, also after it has issued to it, and never an owner key', () => {
    const bank = new Bank()
    bank.does(OWNER1, issue(CAROL))
    expect(bank.tries(OWNER1, freeze(CAROL))).toBe('NOT_ADMITTED')
    bank.does(OWNER1, admit(C1, CAROL), freeze(CAROL))
    expect(bank.tries(OWNER1, admit(C1, OWNER2), freeze(OWNER2))).toBe('OWNER_KEY')
  })

  test('[LE25] of the admissions under version 2, a single one makes the guardian, and several make none', () => {
    const scene = new Scene()
    scene.send(OWNER2, admit(C2, ALICE), admit(C2, BOB))
    scene.send(OWNER1, admit(C1, BOB))
    expect(readGuarded(scene.view, ALICE)).toBeNull()
    scene.rules = 3
    scene.send(OWNER1, admit(C1, ALICE), expel(C1, BOB))
    expect([ALICE, BOB].map((key) => outcome(scene.send(OWNER2, freeze(key))))).toEqual(['ok', 'NOT_GUARDIAN'])
  })

  test('[LE25] a key that has held units under version 2 is not new', () => {
    const scene = new Scene({ units: 1 })
    scene.sendFormat1(OWNER1, { kind: 'mint', to: ALICE, amount: 1 })
    scene.rules = 3
    expect(outcome(scene.send(OWNER2, admit(C2, ALICE), freeze(ALICE)))).toBe('NOT_GUARDIAN')
  })

  test('[LE25] a key changes its guardian with that member, and most members end a dishonest freeze', () => {
    const bank = new Bank()
    bank.does(OWNER2, admit(C2, ALICE))
    expect(bank.together([ALICE, OWNER1], entrust(ALICE, C2))).toBe('ok')
    bank.does(OWNER2, freeze(ALICE))
    expect(bank.together([OWNER1, OWNER3], entrust(ALICE))).toBe('waits')
    expect(bank.together(OWNERS, entrust(ALICE, C1))).toBe('ok')
    expect(bank.tries(ALICE, PUT)).toBe('KEY_FROZEN')
    expect(bank.together(OWNERS, entrust(ALICE))).toBe('ok')
    bank.does(ALICE, PUT)
  })
})

describe('a frozen key', () => {
  test('[LE26] signs nothing in either format and uses no quota, until its guardian ends the freeze', () => {
    const bank = new Bank()
    expect(bank.tries(BOB, freeze(ALICE))).toBe('NOT_AUTHORIZED')
    bank.does(OWNER1, freeze(ALICE))
    const before = new Map(bank.state)
    expect(bank.tries(ALICE, pay(CAROL))).toBe('KEY_FROZEN')
    expect(outcome(bank.sendFormat1(ALICE, { kind: 'put', key: 'a', value: 'b' }))).toBe('KEY_FROZEN')
    expect(bank.state).toEqual(before)
    bank.does(OWNER1, issue(ALICE), UNFREEZE)
    bank.does(ALICE, pay(CAROL))
    expect(bank.tries(OWNER1, UNFREEZE)).toBe('NOT_FROZEN')
  })

  test('[LE26] its earlier approvals do not count, and its proposals do not pay from the next key', () => {
    const bank = new Bank()
    bank.does(OWNER1, issue(BOB), issue(CAROL))
    const approved = bank.propose(CAROL, pay(CAROL, ALICE), pay(CAROL, BOB)).id
    expect(bank.approve(ALICE, approved)).toBe('waits')
    const proposed = bank.propose(ALICE, pay(CAROL), pay(CAROL, BOB)).id
    bank.does(OWNER1, freeze(ALICE))
    expect([approved, proposed].map((id) => bank.approve(BOB, id))).toEqual(['waits', 'KEY_FROZEN'])
    expect(bank.euros(ALICE, BOB, CAROL)).toEqual([100, 100, 100])
  })

  test('[LE26] with a successor it takes no more payments; the successor is a free key of the same guardian', () => {
    const bank = new Bank()
    expect(bank.tries(OWNER1, freeze(ALICE, ALICE))).toBe('KEY_FROZEN')
    expect(bank.tries(OWNER1, freeze(ALICE, CAROL))).toBe('NOT_ADMITTED')
    bank.does(OWNER2, admit(C2, CAROL))
    expect(bank.tries(OWNER1, admit(C1, CAROL), freeze(ALICE, CAROL))).toBe('NOT_GUARDIAN')
    bank.does(OWNER1, freeze(ALICE, BOB), freeze(ALICE), issue(BOB))
    expect([bank.tries(BOB, pay(ALICE)), bank.tries(OWNER1, issue(ALICE))]).toEqual(['KEY_REPLACED', 'KEY_REPLACED'])
    expect(outcome(bank.sendFormat1(OWNER1, { kind: 'mint', to: ALICE, amount: 1 }))).toBe('KEY_REPLACED')
    bank.does(OWNER1, UNFREEZE, issue(ALICE))
  })

  test('[LE22, LE26] a reference of a lost key does not execute again with a later key', () => {
    const bank = new Bank()
    const invoice = { kind: 'pay', to: OWNER3, asset: EUR, amount: 1, reference: 'INV-1' } as const
    bank.does(ALICE, invoice)
    bank.does(OWNER1, freeze(ALICE, BOB), admit(C1, CAROL), freeze(BOB, CAROL), issue(CAROL))
    expect([invoice, { ...invoice, amount: 2 }].map((one) => bank.tries(CAROL, one))).toEqual([
      'ALREADY_EXECUTED',
      'REFERENCE_USED',
    ])
  })

  test('[LE26] a key remembers a bounded number of earlier keys, and can always be replaced', () => {
    const bank = new Bank()
    const keys = [ALICE, ...Array.from({ length: LIMITS.earlierKeys + 2 }, (_, i) => keyNumber(100 + i))]
    for (const [i, key] of keys.slice(1).entries()) bank.does(OWNER1, admit(C1, key), freeze(keys[i]!, key))
    expect(readGuarded(bank.view, keys.at(-1)!)?.earlier).toEqual(keys.slice(2, -1).reverse())
  })
})

describe('moves', () => {
  test('[LE27] a balance moves whole, to the successor only, with those whom the asset names', () => {
    const bank = new Bank({ recovery: BANK_AND_NOTARY })
    expect(bank.together(OWNERS, MOVE_EUR)).toBe('NOT_FROZEN')
    bank.does(OWNER1, freeze(ALICE, BOB))
    expect(bank.together(OWNERS, { ...MOVE_EUR, to: CAROL })).toBe('NOT_SUCCESSOR')
    const { id } = bank.propose(OWNER1, MOVE_EUR)
    expect([OWNER2, BOB].map((key) => bank.approve(key, id))).toEqual(['waits', 'waits'])
    expect(bank.send(OWNER3, { kind: 'approve', proposal: id })).toMatchObject({ data: { data: { amount: 100 } } })
    expect(bank.together([OWNER1, OWNER3], MOVE_EUR)).toBe('ok')
    expect(bank.euros(ALICE, BOB)).toEqual([0, 100])
  })

  test('[LE27] an approval does not hold for another successor, nor after the freeze', () => {
    const bank = new Bank({ recovery: BANK_AND_NOTARY })
    bank.does(OWNER1, freeze(ALICE, BOB))
    const { id } = bank.propose(OWNER3, MOVE_EUR)
    bank.does(OWNER1, freeze(BOB))
    expect(bank.approve(OWNER1, id)).toBe('KEY_FROZEN')
    bank.does(OWNER1, admit(C1, CAROL), freeze(ALICE, CAROL))
    expect(bank.approve(OWNER1, id)).toBe('NOT_SUCCESSOR')
    bank.does(OWNER1, UNFREEZE)
    expect(bank.approve(OWNER1, id)).toBe('NOT_FROZEN')
  })

  test('[LE27] where nobody is named, not even all members move a balance or a record; they move units', () => {
    const bank = new Bank()
    bank.sendFormat1(OWNER1, { kind: 'mint', to: ALICE, amount: 7 })
    bank.does(ALICE, PUT)
    bank.does(OWNER1, freeze(ALICE, BOB))
    expect([MOVE_EUR, MOVE_RECORD].map((move) => bank.together(OWNERS, move))).toEqual(['NO_RECOVERY', 'NO_RECOVERY'])
    const units = { kind: 'move-balance', from: ALICE, to: BOB } as const
    expect(bank.together([OWNER1, OWNER2], units)).toBe('waits')
    expect(bank.together(OWNERS, units)).toBe('ok')
    expect(readBalance(bank.view, BOB, undefined)).toBe(7)
  })

  // Both keys differ from the example in docs/ledger/accounts.md in the first character.
  test.each([
    ['is a point of the curve', 'l1qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo', true],
    ['is no point of the curve', '21qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo', false],
  ])(
    '[LE27, LE25] most members and the recovery bring back a payment to a mistyped key that %s',
    (_, text, isPoint) => {
      const typo = text as PublicKey
      expect(ed25519.utils.isValidPublicKey(publicKeyBytes(typo))).toBe(isPoint)
      expect(parseAccount(text)).toEqual({ ok: true, value: typo })
      const bank = new Bank({ recovery: BANK_AND_NOTARY })
      const holdings = (key: PublicKey) => [EUR, undefined].map((held) => readBalance(bank.view, key, held))
      bank.sendFormat1(OWNER1, { kind: 'mint', to: ALICE, amount: 7 })
      expect([bank.refusal(ALICE, pay(typo)), bank.refusal(OWNER1, admit(C1, typo))]).toEqual([null, null])
      bank.does(ALICE, pay(typo), { kind: 'pay', to: typo, amount: 7 })
      expect(holdings(typo)).toEqual([10, 7])

      bank.does(OWNER1, admit(C1, typo))
      expect(bank.tries(OWNER1, freeze(typo, BOB))).toBe('NOT_GUARDIAN')
      expect(bank.together([OWNER1, OWNER2], entrust(typo, C1))).toBe('waits')
      expect(bank.together(OWNERS, entrust(typo, C1))).toBe('ok')
      bank.does(OWNER1, freeze(typo, BOB))
      expect(bank.together([OWNER1, OWNER3], { ...MOVE_EUR, from: typo })).toBe('ok')
      expect(bank.together(OWNERS, { kind: 'move-balance', from: typo, to: BOB })).toBe('ok')
      expect([typo, BOB].map(holdings)).toEqual([
        [0, 0],
        [10, 7],
      ])
    },
  )

  test('[LE27] in a record only the frozen writer is replaced, by its recovery or by enough other writers', () => {
    const named = new Bank()
    named.does(ALICE, PUT, give(all(ALICE, CAROL), BANK_AND_NOTARY))
    named.does(OWNER1, freeze(ALICE, BOB))
    expect(named.together([OWNER1, CAROL, BOB], MOVE_RECORD)).toBe('waits')
    expect(named.together([OWNER1, OWNER3], MOVE_RECORD)).toBe('ok')
    expect(readOwnedRecord(named.view, 'a')).toMatchObject({ version: 1, writers: all(BOB, CAROL) })
    expect(readRecovery(named.view, 'a')).toEqual(BANK_AND_NOTARY)
    expect(named.together([OWNER1, OWNER3], MOVE_RECORD)).toBe('WRONG_WRITER')

    const shared = new Bank()
    shared.does(ALICE, PUT, give({ parties: [ALICE, CAROL], threshold: 1 }))
    shared.does(OWNER1, freeze(ALICE, BOB))
    expect([OWNER1, CAROL].map((key) => shared.tries(key, MOVE_RECORD))).toEqual(['NOT_AUTHORIZED', 'ok'])
  })

  test('[LE27] the recovery that a seller has named ends with the sale', () => {
    const bank = new Bank()
    bank.does(CAROL, PUT, give(all(CAROL), all(CAROL)), give(all(ALICE)))
    bank.does(OWNER1, freeze(ALICE, BOB))
    expect(bank.tries(CAROL, MOVE_RECORD)).toBe('NO_RECOVERY')
  })
})

test('[LE21, LE2] these actions and fields need version 3, and their encodings match the golden file', () => {
  const recovery = all(ALICE, 'member:c1')
  const terms = [{ decimals: 0 }, { recovery }, { decimals: 2, recovery }].map(asset)
  const guarding = [freeze(ALICE), freeze(ALICE, BOB), UNFREEZE, entrust(ALICE), entrust(ALICE, C1)]
  const moves = [MOVE_EUR, { kind: 'move-balance', from: ALICE, to: BOB } as const, MOVE_RECORD]
  const vectors = [...terms, give(all(BOB), recovery), ...guarding, ...moves].map((action) => {
    expect(needsLaterRules([{ kind: 'propose', actions: [action], until: 1 as Height }], 2)?.since).toBe(3)
    const head = { network: 'trade' as NetworkId, genesis: 'ab'.repeat(32) as Hash, until: 1 as Height }
    const bundle = { ...head, sender: ALICE, nonce: 'nonce', actions: [action] }
    expect(decodeBundle(encodeBundle(bundle))).toEqual({ ok: true, value: bundle })
    return { action, bytes: toHex(encodeBundle(bundle)) }
  })
  expect(needsLaterRules([asset(), give(recovery)], 2)).toBeNull()
  expectGolden('ledger-lost-keys', vectors)
})

test('[LE25] a node takes no expulsion that would free a key from its guardian before a freeze', () => {
  const scene = new Scene({}, 4)
  scene.send(OWNER1, admit(C1, ALICE), admit(C1, BOB))
  scene.send(OWNER2, admit(C2, ALICE))
  const proposed = { kind: 'propose', actions: [expel(C1, ALICE)], until: 90 as Height } as const
  for (const action of [expel(C1, ALICE), proposed]) expect(scene.refusal(OWNER1, action)).toBe('NOT_FROZEN')
  expect(scene.refusal(OWNER2, expel(C2, ALICE))).toBeNull()
  expect(scene.refusal(BOB, expel(C1, BOB))).toBeNull()
  expect(scene.send(OWNER1, freeze(ALICE)).ok).toBe(true)
  expect(scene.refusal(OWNER1, expel(C1, ALICE))).toBeNull()
})
