/** The lies that a node tells a client library, and the check that each call returns the truth or fails. Both libraries get the same ones. */
import { isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import { expect } from 'vitest'
import { seedOr } from '../../checks/seed.ts'
import { BUYER, HEIR, type Json, MINTER, type ProvingNode, SELLER, type sellInvoice } from './proving-node.ts'

export type Call = readonly [name: string, argument: unknown]

export interface Library {
  /** Makes the call with a client that asks the liar once. Rejects with an error that has a `code`. */
  make(call: Call): Promise<Json>
  /** Takes from the truth what a node may withhold without being noticed (API21), if it has withheld that. */
  withoutWithheld(call: Call, truth: Json, got: Json): Json
}

/** A request that a call makes. */
interface Asked {
  readonly call: Call
  readonly truth: Json
  readonly path: string
  readonly body: Json
}
type Field = readonly string[]

/** A query of each kind. */
export function pathsOf(ids: Awaited<ReturnType<typeof sellInvoice>>): readonly string[] {
  return [
    ...['record/invoice/1', 'record/none', 'history/invoice/1', `version/${ids.first}/invoice/1`],
    ...[
      `account/${BUYER.publicKey}`,
      `minter/${MINTER.publicKey}`,
      `key/${MINTER.publicKey}`,
      `key/${SELLER.publicKey}`,
    ],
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
}

/** Notes what each call asks an honest node. */
export async function lyingTo(library: Library, { liar }: ProvingNode, calls: readonly Call[]) {
  const all: Asked[] = []
  for (const call of calls) {
    const bodies = new Map<string, Json>()
    liar.lie = (path, body) => bodies.set(path, body).get(path)
    const truth = await library.make(call)
    for (const [path, body] of bodies) all.push({ call, truth, path, body })
  }

  async function expectTruthOrFailure({ call, truth, path }: Asked, field: Field, value: Json): Promise<void> {
    liar.lie = (asked, body) => (asked === path ? withField(body, field, value) : body)
    const what = `${call[0]}: ${path} has ${JSON.stringify(value)?.slice(0, 200)} at ${field.join('.')}`
    await library.make(call).then(
      (got) => expect(got, what).toEqual(library.withoutWithheld(call, truth, got)),
      // NOT_FOUND: the node says that the certifying block is still to come.
      (error) => expect(error.code, `${what}: ${error.stack}`).toMatch(/^(PROOF_INVALID|NOT_FOUND)$/),
    )
  }

  return {
    asked: all,
    async inEachField(numRuns: number): Promise<void> {
      const places = new Map<string, readonly [Asked, Field]>()
      // The first call that meets a field is among the cheapest.
      for (const asked of all) {
        for (const field of fieldsOf(asked.body)) {
          const name = `${routeOf(asked)} ${field.join('.').replaceAll(/\b\d+\b/g, '*')}`
          if (!places.has(name)) places.set(name, [asked, field])
        }
      }
      for (const [number, [asked, field]] of [...places.values()].entries()) {
        const values = await fc.sample(lies(all, asked, field), { seed: seedOr(51) + number, numRuns })
        for (const value of values) await expectTruthOrFailure(asked, field, value)
      }
    },
    async inAnyField(numRuns: number): Promise<void> {
      const lie = fc.nat(all.length - 1).chain((number) => {
        const asked = all[number]!
        const fields = fieldsOf(asked.body)
        const large = fields.filter(({ length }) => length <= 1)
        return fc
          .oneof(fc.constant([]), fc.constantFrom(...large), fc.constantFrom(...fields))
          .chain((field) => fc.tuple(fc.constant(number), fc.constant(field), lies(all, asked, field)))
      })
      await fc.assert(
        fc.property(lie, ([number, field, value]) => expectTruthOrFailure(all[number]!, field, value)),
        { seed: seedOr(51), numRuns, endOnFailure: true },
      )
    },
  }
}

const routeOf = ({ path }: Asked) => path.replace(/\?.*/, '').replace(/\/[0-9a-f]+(?=\/|$)/, '/*')
const isObject = (value: unknown): boolean => typeof value === 'object' && value !== null
const at = (body: Json, field: Field): Json => field.reduce((value, name) => value?.[name], body)

function fieldsOf(value: Json, field: Field = []): readonly Field[] {
  const inner = isObject(value) ? Object.keys(value).flatMap((name) => fieldsOf(value[name], [...field, name])) : []
  return [field, ...inner]
}

export function withField(body: Json, [name, ...rest]: Field, value: Json): Json {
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
function lies(all: readonly Asked[], asked: Asked, field: Field): fc.Arbitrary<Json> {
  const value = at(asked.body, field)
  const others = all.map(({ body }) => at(body, field)).filter((one) => !isDeepStrictEqual(one, value))
  const borrowed = others.filter((one) => one !== undefined)
  return fc.oneof(
    { weight: 3, arbitrary: forgeries(value) },
    { weight: 3, arbitrary: fc.constantFrom(null, ...borrowed) },
    { weight: 1, arbitrary: fc.constantFrom(null, undefined) },
  )
}
