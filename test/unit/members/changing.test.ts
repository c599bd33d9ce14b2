/** How the chain executes changes of its members. */

import { toHex } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height, PublicKey, UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { applyMasterships } from '@baton/shared/core/chain/blocks/tokens'
import { validateBlock } from '@baton/shared/core/chain/blocks/validate-block'
import { encodeBundle } from '@baton/shared/core/chain/codec/bundle'
import { decodeSigned } from '@baton/shared/core/chain/codec/transaction'
import { encodeChangeProof } from '@baton/shared/core/chain/proofs/change-proof'
import { readOpenChanges } from '@baton/shared/core/chain/state/stored-members'
import type { MemberAction, Motion } from '@baton/shared/formats/members/change'
import { changeSignBytes } from '@baton/shared/formats/members/change-codec'
import { nextChange } from '@baton/shared/formats/members/member-list'
import { expect, test } from 'vitest'
import { expectGolden } from '../../support/golden.ts'
import { encodeSigned } from '../../support/whole-forms.ts'
import { ALICE, BOB, bundle, certificateFor, mastership } from '../ledger/ledger-network.ts'
import {
  ADMIT,
  C1,
  C2,
  C3,
  C4,
  C5,
  CARRIER,
  Consortium,
  codeOf,
  ejection,
  NEWCOMER,
  NODE5,
  O1,
  O2,
  O3,
  O4,
  O5,
  PROMOTE,
  signing,
} from './consortium.ts'

const seats = ({ entries }: Consortium['chain']['tokens']) => entries.map(({ cluster }) => cluster).join(' ')

test('[MB3] signatures can come one at a time, each member counts once, and the last one executes the change', () => {
  const ledger = new Consortium()
  expect(ledger.sign(ADMIT, O1, O1, ALICE)).toMatchObject({ data: { signers: [C1], executed: false } })
  expect(codeOf(ledger.sign(ADMIT, O1))).toBe('NO_NEW_SIGNATURE')
  expect(ledger.sign(ejection(C4), O2, O3)).toMatchObject({ data: { signers: [C2, C3], executed: false } })
  expect(ledger.sign(ADMIT, O4)).toMatchObject({ data: { executed: false } })
  expect(readOpenChanges(ledger.store).map(({ keys }) => keys.length)).toEqual([2, 2])
  const abandoned = nextChange(ledger.chain.members, ejection(C4))
  expect(ledger.sign(ADMIT, O2)).toMatchObject({ height: 5, data: { signers: [C1, C2, C4], executed: true, from: 7 } })
  expect(readOpenChanges(ledger.store)).toEqual([])
  ledger.block()
  expect(codeOf(ledger.send(CARRIER, signing(abandoned, [O1, O2, O3])))).toBe('CHANGE_REFUSED')
})

test('[MB3] a key that has replaced a minter signs, and the signature of the old key counts no more', () => {
  const ledger = new Consortium()
  ledger.sign(ADMIT, O1, O2)
  ledger.send(O1, { kind: 'replace-minter', to: ALICE })
  expect(ledger.sign(ADMIT, O1, O3)).toMatchObject({ data: { signers: [C2, C3], executed: false } })
  expect(codeOf(ledger.sign({ kind: 'admit', member: { ...NEWCOMER, ownerKeys: [ALICE] } }, O2))).toBe('CHANGE_REFUSED')
  expect(ledger.sign(ADMIT, ALICE)).toMatchObject({ data: { executed: true } })
})

test('[MB3] one member cannot fill the state with open changes, and these keep no other change out', () => {
  const ledger = new Consortium()
  const policy = (ms: number): Motion => ({ kind: 'policy', policy: { ...ledger.set.policy, heartbeatBlockMs: ms } })
  const open = (ms: number, key: PublicKey) =>
    ledger.send(
      CARRIER,
      signing({ ...nextChange(ledger.chain.members, policy(ms)), expiresAt: 2_000 as UnixMs }, [key]),
    )
  for (let ms = 1; ms <= LIMITS.openChanges; ms++) expect(codeOf(open(ms, O1))).toBe('ok')
  expect([open(9, O1), open(9, O2), open(9, O1)].map(codeOf)).toEqual(['TOO_MANY', 'ok', 'ok'])
  ledger.time = 2_001
  expect([open(9, O3), ledger.sign(ADMIT, O1)].map(codeOf)).toEqual(['CHANGE_REFUSED', 'ok'])
  expect(readOpenChanges(ledger.store)).toHaveLength(1)
})

test('[MB3] a closed network without quota still changes its members, and a mempool takes only what can succeed', () => {
  const ledger = new Consortium()
  const closed = (['unknown-keys', 'member-bytes'] as const).map(
    (setting) => ({ kind: 'set', setting, value: 0 }) as const,
  )
  expect(ledger.together([O1, O2, O3], ...closed)).toBe(true)
  const change = nextChange(ledger.chain.members, ADMIT)
  expect(ledger.admission(CARRIER, signing(change, [ALICE]))).toMatchObject({ code: 'TRANSACTION_REJECTED' })
  expect(ledger.admission(CARRIER, signing(change, [O1]))).toMatchObject({ kind: 'new' })
  ledger.change(ADMIT)
})

test('[MB2, LE21] an action about members needs version 3 and a transaction of its own', () => {
  const early = new Consortium(2)
  const action = signing(nextChange(early.chain.members, ADMIT), [O1, O2, O3])
  expect(early.admission(CARRIER, action)).toMatchObject({ why: expect.stringMatching(/^NOT_YET/) })
  const { transaction } = bundle(CARRIER, [action])
  expect(transaction).toMatchObject({ actions: [action] })
  const decode = (...actions: (typeof action)[]) =>
    decodeSigned(sha256, encodeSigned({ ...transaction, actions } as never, new Uint8Array(64)))
  expect(decode(action, action)).toMatchObject({ why: expect.stringMatching(/only one/) })
  const member = { ...NEWCOMER, policy: { ...NEWCOMER.policy, suspectAfterMs: 60 } }
  const slow = signing(nextChange(early.chain.members, { kind: 'admit', member }), [O1])
  expect(decode(slow)).toMatchObject({ why: expect.stringMatching(/suspectAfterMs/) })
})

test('[MB2] the next change waits for the block after the announcement, and fails in an earlier one', () => {
  const ledger = new Consortium()
  ledger.sign(ADMIT, O1, O2, O3)
  const action = signing(nextChange(ledger.chain.members, PROMOTE), [O1, O2, O3])
  const waiting = bundle(CARRIER, [action])
  expect(ledger.admission(CARRIER, action)).toMatchObject({ kind: 'new' })
  expect(ledger.block(waiting)).toEqual([])
  const next = { ...nextChange(ledger.chain.members, ejection(C4)), number: 3 }
  const receipts = ledger.block(waiting, bundle(CARRIER, [signing(next, [O1, O2, O3])]))
  expect(receipts.map(codeOf)).toEqual(['ok', 'CHANGE_REFUSED'])
})

test('[MB1, MB4] the old set decides the block that announces a change, and its commit is checked with that set', () => {
  const ledger = new Consortium()
  ledger.join()
  ledger.sign(ejection(C4), O1, O2, O3, O5)
  const before = ledger.chain.tokens
  expect(seats(ledger.chain.nextTokens)).toBe('c1 c2 c3 c4 c5')
  expect(ledger.chain.nextTokens.hash).not.toBe(before.hash)
  ledger.block()
  expect([ledger.chain.tokens, ledger.chain.nextTokens].map(seats)).toEqual(['c1 c2 c3 c4 c5', 'c1 c2 c3 c5'])
  const tip = { hash: ledger.chain.tip.hash, header: ledger.chain.tip }
  const judged = (...names: string[]) => {
    ledger.lastCommit = certificateFor(
      tip,
      names.map((name) => mastership(name)),
    )
    return validateBlock(ledger.chain, ledger.propose([]), ledger.context)
  }
  expect(judged('c1', 'c2', 'c5')).toMatchObject({ fault: 'commit' })
  expect(judged('c1', 'c2', 'c3', 'c4')).toMatchObject({ ok: true })
  expect(applyMasterships(sha256, ledger.chain.nextTokens, [mastership('c4', 2)]).ok).toBe(false)
})

test('[MB4] an observer leaves the hash of the table as it was, unless a block names its recovering token', () => {
  const ledger = new Consortium()
  ledger.block()
  const { hash } = ledger.chain.tokens
  ledger.change(ADMIT)
  ledger.block()
  expect(ledger.chain.tokens.hash).toBe(hash)
  ledger.masters = [...ledger.masters.slice(0, 4), mastership('c5', 2, true)]
  ledger.change(PROMOTE)
  ledger.send(NODE5, { kind: 'activate', cluster: C5, height: ledger.chain.tip.height })
  ledger.block()
  expect(ledger.chain.nextTokens.entries.at(-1)).toMatchObject({ cluster: C5, epoch: 2, recovering: true })
})

test('[MB5] only a node that the promotion names, and that has caught up, makes its observer a voter', () => {
  const ledger = new Consortium()
  const activate = (sender: PublicKey, behind: number) =>
    codeOf(ledger.send(sender, { kind: 'activate', cluster: C5, height: (ledger.chain.tip.height - behind) as Height }))
  ledger.change(ADMIT)
  expect(activate(NODE5, 0)).toBe('CHANGE_REFUSED')
  ledger.change(PROMOTE)
  for (let blocks = 0; blocks < LIMITS.caughtUpHeights; blocks++) ledger.run()
  expect([activate(O5, 0), activate(BOB, 0)]).toEqual(['NOT_AUTHORIZED', 'NOT_AUTHORIZED'])
  expect([activate(NODE5, LIMITS.caughtUpHeights), activate(NODE5, -5)]).toEqual(['NOT_CAUGHT_UP', 'NOT_CAUGHT_UP'])
  expect(ledger.set.voters).toHaveLength(4)
  expect(activate(NODE5, LIMITS.caughtUpHeights - 1)).toBe('ok')
  expect(ledger.set).toMatchObject({ voters: [C1, C2, C3, C4, C5], from: ledger.chain.tip.height + 2 })
  ledger.block()
  expect(ledger.sign(ejection(C4), O1, O2, O3)).toMatchObject({ data: { executed: false } })
  expect(ledger.sign({ kind: 'remove', cluster: C4, reason: 'leaves' }, O1, O2, O3, O5)).toMatchObject({
    data: { executed: false },
  })
  expect(ledger.sign({ kind: 'remove', cluster: C4, reason: 'leaves' }, O4)).toMatchObject({ data: { executed: true } })
})

test('[MB2, MB4, LE2] actions, hashes of changes, announcements and proofs keep their bytes', () => {
  const ledger = new Consortium()
  const motions: Motion[] = [
    ADMIT,
    PROMOTE,
    ejection(C4),
    { kind: 'policy', policy: { ...ledger.set.policy, audit: { threshold: 9 } } },
    { kind: 'claim-owner', cluster: C4, key: ALICE, windowMs: 5 },
  ]
  const actions: MemberAction[] = [
    ...motions.map((what) => signing(nextChange(ledger.chain.members, what), [O1])),
    { kind: 'activate', cluster: C5, height: 7 as Height },
    { kind: 'keep-owner', cluster: C4 },
    { kind: 'replace-owner', cluster: C4 },
  ]
  const { network, genesis } = ledger.chain
  const head = { network, genesis, sender: CARRIER, nonce: 'nonce', until: 1 as Height }
  const vectors = actions.map((action) => ({
    kind: action.kind,
    bytes: toHex(encodeBundle({ ...head, actions: [action] })),
  }))
  const change = nextChange(ledger.chain.members, ADMIT)
  const executed = { change, height: 1 as Height, time: 1_000, signers: [C1, C2, C3] }
  const announcement = { header: Uint8Array.of(1), certificate: Uint8Array.of(2), credentials: [] }
  ledger.sign(ADMIT, O1, O2, O3)
  expect(ledger.chain.members.changes).toEqual([executed])
  expectGolden('ledger-members', [
    ...vectors,
    { kind: 'what an owner signs', bytes: toHex(changeSignBytes(sha256, change)) },
    { kind: 'hash of the announcing token table', bytes: ledger.chain.nextTokens.hash },
    { kind: 'proof', bytes: toHex(encodeChangeProof({ executed, announcement })) },
  ])
})
