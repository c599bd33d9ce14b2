/** The proof of a query answer, as the answer travels over HTTP. */
import { answerQuery, type QueryAnswer } from '@baton/shared/core/ledger/proofs/queries'
import { DEFAULT_BUCKETS } from '@baton/shared/core/ledger/state/state-tree'
import { beforeAll, expect, test } from 'vitest'
import { stringify } from '../../../node-runtime/src/api/answer.ts'
import { provenAnswer, verifyAnswer } from '../../../node-runtime/src/client/proven-answer.ts'
import { ALICE, APPLICATION, Ledger, put, signed } from '../ledger/ledger-network.ts'

const ledger = new Ledger(APPLICATION, DEFAULT_BUCKETS)
beforeAll(() => {
  ledger.run(signed(ALICE, put('k', 'v')))
})

function answered(path: string): QueryAnswer {
  const answer = answerQuery(ledger.chain, path, ledger.context)
  if (!answer.ok) throw new Error(answer.why)
  return JSON.parse(stringify(answer.value)) as QueryAnswer
}

test('[API5] a client can verify the stored entry behind an answer, and that there is none', () => {
  const { result } = ledger.propose([]).block.header
  const found = provenAnswer(answered('record/k'), result)
  expect(found).toMatchObject({ path: 'record/k', height: 1, value: { value: 'v' } })
  expect(found.stored).toBeInstanceOf(Uint8Array)
  expect(provenAnswer(answered('record/none'), result)).toMatchObject({ stored: null, value: null })
})

test('[API5] an answer with another key, value, height or result is not proven', () => {
  const { result } = ledger.propose([]).block.header
  const answer = answered('record/k')
  const none = answered('record/none')
  expect(verifyAnswer(answer, result)).toBe(true)
  const wrong = [
    { ...answer, height: 2 },
    { ...answer, proof: null },
    { ...answer, proof: { ...answer.proof, value: null } },
    { ...answer, proof: { ...answer.proof, key: none.proof?.key } },
    { ...answer, proof: { ...answer.proof, value: 'AAAA' } },
    {},
  ] as unknown as QueryAnswer[]
  for (const other of wrong) {
    expect(verifyAnswer(other, result)).toBe(false)
    expect(() => provenAnswer(other, result)).toThrowError(expect.objectContaining({ code: 'PROOF_INVALID' }))
  }
  expect(verifyAnswer(answer, ledger.chain.genesisResult)).toBe(false)
})
