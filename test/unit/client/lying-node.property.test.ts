/** Whatever a node says, a proven call returns the truth or fails. */
import { isDeepStrictEqual } from 'node:util'
import { OWNED_QUERIES } from '@baton/shared/core/ledger/owned/owned-queries'
import fc from 'fast-check'
import { afterAll, afterEach, expect, test } from 'vitest'
import { BatonClient } from '../../../node-runtime/src/client/baton-client.ts'
import { times } from '../../checks/long.ts'
import { seedOr } from '../../checks/seed.ts'
import { BUYER, HEIR, type Json, type Lie, MINTER, provingNode, SELLER, sellInvoice } from './proving-node.ts'

const node = await provingNode()
const ids = await sellInvoice(node)
const HONEST: Lie = (_, body) => body
afterEach(() => {
  node.liar.lie = HONEST
})
afterAll(() => node.stop())

const PATHS = [
  ...['record/invoice/1', 'record/none', 'history/invoice/1', `version/${ids.first}/invoice/1`],
  ...[`account/${BUYER.publicKey}`, `minter/${MINTER.publicKey}`, `key/${MINTER.publicKey}`, `key/${SELLER.publicKey}`],
  ...[
    `balance/${HEIR.publicKey}/c1/eur`,
    'asset/c1/eur',
    'signatures/invoice/1',
    `signature/${SELLER.publicKey}/invoice/1`,
    `proposal/${ids.proposal}`,
  ],
  ...[`guardian/${BUYER.publicKey}`, 'recovery/invoice/1', 'namespace/invoice', 'setting/units'],
  // The heir has the references of the lost key, which takes three entries to prove.
  `reference/${HEIR.publicKey}/sale-1`,
]

type Call = readonly [name: keyof BatonClient, argument: unknown]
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
    const result = await (client[name] as (given: unknown) => Promise<Json>)(argument)
    return name === 'proof' ? result.shows : result
  })

/** A request that a call makes. */
interface Asked {
  readonly call: Call
  readonly truth: Json
  readonly path: string
  readonly body: Json
}
type Field = readonly string[]

const ASKED: Asked[] = []
for (const call of CALLS) {
  const bodies = new Map<string, Json>()
  node.liar.lie = (path, body) => bodies.set(path, body).get(path)
  const truth = await make(call)
  for (const [path, body] of bodies) ASKED.push({ call, truth, path, body })
}
node.liar.lie = HONEST

const routeOf = ({ path }: Asked) => path.replace(/\?.*/, '').replace(/\/[0-9a-f]+(?=\/|$)/, '/*')
const isObject = (value: unknown): boolean => typeof value === 'object' && value !== null
const at = (body: Json, field: Field): Json => field.reduce((value, name) => value?.[name], body)

function fieldsOf(value: Json, field: Field = []): readonly Field[] {
  const inner = isObject(value) ? Object.keys(value).flatMap((name) => fieldsOf(value[name], [...field, name])) : []
  return [field, ...inner]
}

function withField(body: Json, [name, ...rest]: Field, value: Json): Json {
  if (name === undefined) return value ?? null
  const inner = rest.length === 0 ? value : withField(body[name], rest, value)
  return Array.isArray(body) ? body.with(Number(name), inner) : { ...body, [name]: inner }
}

/** Values that could pass for this one. */
function forgeries(value: Json): fc.Arbitrary<Json> {
  if (typeof value === 'number') return fc.constantFrom(value + 1, value - 1, value * 2)
  if (typeof value === 'boolean') return fc.constant(!value)
  if (typeof value === 'string') {
    const changed = (place: number) =>
      `${value.slice(0, place)}${value[place] === '0' ? 1 : 0}${value.slice(place + 1)}`
    return fc.nat(Math.max(0, value.length - 1)).map(changed)
  }
  if (!Array.isArray(value)) return fc.constantFrom({}, 'AAAA', 1)
  return fc.constantFrom(value.slice(1), value.slice(0, -1), value.toReversed(), [...value, ...value.slice(-1)])
}

/** The field is forged, missing, or true of something else. */
function lies(asked: Asked, field: Field): fc.Arbitrary<Json> {
  const value = at(asked.body, field)
  const others = ASKED.map(({ body }) => at(body, field)).filter((one) => !isDeepStrictEqual(one, value))
  const borrowed = others.filter((one) => one !== undefined)
  return fc.oneof(
    { weight: 3, arbitrary: forgeries(value) },
    { weight: 3, arbitrary: fc.constantFrom(null, ...borrowed) },
    { weight: 1, arbitrary: fc.constantFrom(null, undefined) },
  )
}

/** Takes from the truth what a node may withhold without being noticed (API21), if it has withheld that. */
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

async function expectTruthOrFailure({ call, truth, path }: Asked, field: Field, value: Json): Promise<void> {
  node.liar.lie = (asked, body) => (asked === path ? withField(body, field, value) : body)
  const what = `${call[0]}: ${path} has ${JSON.stringify(value)?.slice(0, 200)} at ${field.join('.')}`
  await make(call).then(
    (got) => expect(got, what).toEqual(withoutWithheld(call, truth, got)),
    // NOT_FOUND: the node says that the certifying block is still to come.
    (error) => expect(error.code, `${what}: ${error.stack}`).toMatch(/^(PROOF_INVALID|NOT_FOUND)$/),
  )
}

test('[API21] the table has every proven call and every kind of query, and each is proven as the node answers it', async () => {
  const proven = Object.getOwnPropertyNames(BatonClient.prototype).filter((name) => name.startsWith('pro'))
  expect(new Set(CALLS.map(([name]) => name))).toEqual(new Set(proven))
  expect(PATHS.map((path) => path.split('/')[0])).toEqual(expect.arrayContaining(Object.keys(OWNED_QUERIES)))
  const queries = ASKED.filter(({ call, path }) => call[0] === 'provenQuery' && path.startsWith('/v1/query'))
  expect(queries.map(({ truth }) => truth.value)).toEqual(queries.map(({ body }) => body.value))
  expect(queries.filter(({ truth }) => truth.value === null).map(({ truth }) => truth.path)).toEqual([
    'record/none',
    `account/${BUYER.publicKey}`,
    `proposal/${ids.proposal}`,
    'namespace/invoice',
  ])
})

test('[API21] a node lies in each field of each kind of answer', async () => {
  const places = new Map<string, readonly [Asked, Field]>()
  // The first call that meets a field is among the cheapest.
  for (const asked of ASKED) {
    for (const field of fieldsOf(asked.body)) {
      const name = `${routeOf(asked)} ${field.join('.').replaceAll(/\b\d+\b/g, '*')}`
      if (!places.has(name)) places.set(name, [asked, field])
    }
  }
  for (const [number, [asked, field]] of [...places.values()].entries()) {
    const values = fc.sample(lies(asked, field), { seed: seedOr(51) + number, numRuns: times(4, 1) })
    for (const value of values) await expectTruthOrFailure(asked, field, value)
  }
}, 600_000)

test('[API21] a node lies in any field of any answer, or answers with the true proof of something else', async () => {
  const lie = fc.nat(ASKED.length - 1).chain((number) => {
    const asked = ASKED[number]!
    const fields = fieldsOf(asked.body)
    const large = fields.filter(({ length }) => length <= 1)
    return fc
      .oneof(fc.constant([]), fc.constantFrom(...large), fc.constantFrom(...fields))
      .chain((field) => fc.tuple(fc.constant(number), fc.constant(field), lies(asked, field)))
  })
  await fc.assert(
    fc.asyncProperty(lie, ([number, field, value]) => expectTruthOrFailure(ASKED[number]!, field, value)),
    { seed: seedOr(51), numRuns: times(1_000, 60), endOnFailure: true },
  )
}, 600_000)
