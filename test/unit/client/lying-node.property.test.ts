/** Whatever a node says, a proven call returns the truth or fails. */
import { isDeepStrictEqual } from 'node:util'
import { OWNED_QUERIES } from '@baton/shared/core/ledger/owned/owned-queries'
import { afterAll, expect, test } from 'vitest'
import { BatonClient } from '../../../node-runtime/src/client/baton-client.ts'
import { times } from '../../checks/long.ts'
import { type Call, lyingTo, pathsOf } from './lies.ts'
import { BUYER, type Json, provingNode, sellInvoice } from './proving-node.ts'

const node = await provingNode()
const ids = await sellInvoice(node)
afterAll(() => node.stop())

const PATHS = pathsOf(ids)

const CALLS: readonly Call[] = [
  ...PATHS.map((path): Call => ['provenQuery', path]),
  ['provenTransaction', ids.refused],
  ['provenTransaction', ids.approval],
  ['provenBlock', 2],
  ['provenBlock', 4],
  ['provenBlocks', { from: 3, to: 5 }],
  ['provenTransactions', { key: 'invoice/10' }],
  ['provenTransactions', { account: BUYER.publicKey }],
  ['provenHistory', 'invoice/1'],
  ['provenMembers', undefined],
  ['proof', { transaction: ids.approval }],
  ['proof', { block: 2 }],
]

const make = ([name, argument]: Call): Promise<Json> =>
  node.read(async (client) => {
    const result = await (client[name as keyof BatonClient] as (given: unknown) => Promise<Json>)(argument)
    return name === 'proof' ? result.shows : result
  })

function withoutWithheld([name]: Call, truth: Json, got: Json): Json {
  const kept = (all: Json[], some: Json[]) => all.filter((one) => some.some((other) => isDeepStrictEqual(one, other)))
  const block = (whole: Json, said: Json) =>
    said?.transactions[0]?.receipt === null
      ? { ...whole, transactions: whole.transactions.map((one: Json) => ({ ...one, receipt: null })) }
      : whole
  switch (name) {
    case 'provenTransactions':
      return { transactions: kept(truth.transactions, got.transactions), next: got.next, indexed: got.indexed }
    case 'provenHistory':
      return { ...truth, ownerChanges: got.ownerChanges && kept(truth.ownerChanges, got.ownerChanges) }
    case 'provenBlock':
      return block(truth, got)
    case 'provenBlocks':
      return { ...truth, blocks: truth.blocks.with(-1, block(truth.blocks.at(-1), got.blocks.at(-1))) }
    default:
      return truth
  }
}

const lying = await lyingTo({ make, withoutWithheld }, node, CALLS)

test('[API21] the table has every proven call and every kind of query, and each is proven as the node answers it', async () => {
  const proven = Object.getOwnPropertyNames(BatonClient.prototype).filter((name) => name.startsWith('pro'))
  expect(new Set(CALLS.map(([name]) => name))).toEqual(new Set(proven))
  expect(PATHS.map((path) => path.split('/')[0])).toEqual(expect.arrayContaining(Object.keys(OWNED_QUERIES)))
  const queries = lying.asked.filter(({ call, path }) => call[0] === 'provenQuery' && path.startsWith('/v1/query'))
  expect(queries.map(({ truth }) => truth.value)).toEqual(queries.map(({ body }) => body.value))
  expect(queries.filter(({ truth }) => truth.value === null).map(({ truth }) => truth.path)).toEqual([
    'record/none',
    `account/${BUYER.publicKey}`,
    `proposal/${ids.proposal}`,
    'namespace/invoice',
  ])
})

test('[API21] a node lies in each field of each kind of answer', async () => {
  await lying.inEachField(times(4, 1))
}, 600_000)

test('[API21] a node lies in any field of any answer, or answers with the true proof of something else', async () => {
  await lying.inAnyField(times(1_000, 60))
}, 600_000)
