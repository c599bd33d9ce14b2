import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Hash } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { finish } from '@baton/shared/base/long-work'
import { answerYielding } from '@baton/shared/core/chain/proofs/queries'
import type { ChainReader } from '@baton/shared/core/chain/store'
import { expect, test } from 'vitest'
import { TransactionProofs } from '../../../node-runtime/src/daemon/chain/api-thread/transaction-proofs.ts'
import { answerQuery, proveTransaction } from '../../support/whole-forms.ts'
import { ALICE, APPLICATION, Ledger, put, signed } from '../ledger/ledger-network.ts'
import { storedBlocksOf } from './stored-blocks.ts'

const PER_BLOCK = 40
const ledger = new Ledger()
const blocks = Array.from({ length: LIMITS.provenBlocks + 2 }, (_, block) =>
  Array.from({ length: PER_BLOCK }, (_, n) => signed(ALICE, put(`k/${n}`, `${block}`))),
)
for (const block of blocks) ledger.run(...block)

/** A reader that counts what is read. */
function counted(): { readonly reader: ChainReader; reads: () => number } {
  let reads = 0
  const reader = new Proxy(ledger.store, {
    get(store, name) {
      const value = Reflect.get(store, name, store)
      if (typeof value !== 'function') return value
      return (...given: unknown[]) => {
        reads++
        return value.apply(store, given)
      }
    },
  })
  return { reader, reads: () => reads }
}

test('[LE3] proofs equal those of the ledger, whatever blocks were requested before', () => {
  const proofs = new TransactionProofs(sha256, ledger.store, storedBlocksOf(ledger.store))
  const order = [0, 5, 1, 0, 3, 5, 2, 4, 0, 1]
  for (const [place, block] of order.entries()) {
    const { id } = blocks[block]![place]!
    expect(finish(proofs.prove(id))).toEqual(proveTransaction(sha256, ledger.store, id))
  }
  expect(finish(proofs.prove(sha256() as Hash))).toBeNull()
})

test('[API10] the second proof of a block reads only its own transaction, and the first one yields after each transaction', () => {
  const { reader, reads } = counted()
  const proofs = new TransactionProofs(sha256, reader, storedBlocksOf(reader))
  const [first, ...others] = blocks[1]!
  let steps = 0
  const proving = proofs.prove(first!.id)
  for (let before = reads(); proving.next().done !== true; before = reads()) {
    steps++
    expect(reads() - before).toBeLessThan(8)
  }
  expect(steps).toBeGreaterThan(2 * PER_BLOCK)
  const before = reads()
  for (const { id } of others) finish(proofs.prove(id))
  expect(reads() - before).toBe(2 * others.length)
})

test('[LE11, API10] a history is read version by version, and is that of the height named in its answer', () => {
  const reading = answerYielding(ledger.chain, 'history/k/7', ledger.context)
  const whole = answerQuery(ledger.chain, 'history/k/7', ledger.context)
  reading.next()
  ledger.run(signed(ALICE, put('k/7', 'later')))
  let steps = 1
  let step = reading.next()
  for (; step.done !== true; step = reading.next()) steps++
  expect(step.value).toEqual(whole)
  expect(steps).toBe(blocks.length)
  // A wrapper around the built-in application expects its own `query` to be used, not the steps copied from the built-in one.
  const application = {
    ...APPLICATION,
    query: (...given: Parameters<typeof APPLICATION.query>) => ({ ...APPLICATION.query(...given), value: 'mine' }),
  } as unknown as typeof APPLICATION
  const answer = answerQuery(ledger.chain, 'history/k/7', { ...ledger.context, application })
  expect(answer).toMatchObject({ ok: true, value: { value: 'mine' } })
})
