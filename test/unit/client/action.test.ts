import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { decodeSigned } from '@baton/shared/core/chain/codec/transaction'
import type { OwnedAction } from '@baton/shared/core/chain/transactions/actions'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { parseAction, readActions } from '../../../node-runtime/src/client/action.ts'
import { signActions } from '../../../node-runtime/src/client/sign.ts'
import { seedOr } from '../../checks/seed.ts'
import { HASH_A, NETWORK, OUTSIDER, OWNER_C1 } from '../../support/samples/fixed-network.ts'

/** The stored text of a value, or why it is refused. */
function stored(value: string): string {
  const action = parseAction(`{ "put" : { "key" : "a" , "value" : ${value}, "ifVersion":0 } }`)
  if (!action.ok) return `refused: ${action.why}`
  expect(action.value).toMatchObject({ kind: 'put', key: 'a', ifVersion: 0 })
  return action.value.kind === 'put' ? action.value.value : ''
}

describe('the value of a record', () => {
  test('[CLI6] a string is the text itself, also when it looks like JSON', () => {
    expect(stored('"{ \\"amount\\": 1.10 }"')).toBe('{ "amount": 1.10 }')
  })

  test('[CLI6] an object is its compact text, with fields and digits as written', () => {
    expect(stored('{ "b" : 1.10, "10": 12345678901234567890,\n "a": [ -0, 1E+2, true, null ], "": {} }')).toBe(
      '{"b":1.10,"10":12345678901234567890,"a":[-0,1E+2,true,null],"":{}}',
    )
    expect(stored('[{"__proto__":{"value":1}},{"put":{"value":2}}]')).toBe(
      '[{"__proto__":{"value":1}},{"put":{"value":2}}]',
    )
    expect(stored('{"S\\u00fcd\\/":" a : b "}')).toBe('{"Süd/":" a : b "}')
  })

  test('[CLI6] what programs would read in different ways is refused, as is a number or a half character', () => {
    expect(stored('{"a":{"b":1,"\\u0062":2}}')).toBe('refused: put.value: has the field "b" twice')
    expect(stored('{"a":1,"b":{"a":1},"c":[{"a":1},{"a":1}]}')).toMatch(/^\{/)
    expect(stored('{"a":"\\ud83d"}')).toContain('refused: put.value: has half a character')
    expect(stored('5')).toBe('refused: put.value: must be text, or a JSON object or list')
    expect(stored(`{"a":"${'ü'.repeat(20_000)}"}`)).toBe('refused: put.value: must have at most 32 KiB')
  })

  test('[CLI6] the text of any object means the same as the object, however it was laid out', async () => {
    const object = fc.dictionary(fc.string({ unit: 'grapheme' }), fc.jsonValue({ stringUnit: 'grapheme' }))
    await fc.assert(
      fc.property(object, fc.constantFrom(undefined, 2, '\t'), (value, indent) => {
        const text = stored(JSON.stringify(value, null, indent))
        expect(text).toBe(JSON.stringify(value))
      }),
      { seed: seedOr(1) },
    )
  })

  test('[CLI6] a deeply nested value does not end the program', () => {
    const deep = `${'['.repeat(50_000)}${']'.repeat(50_000)}`
    expect(stored(deep)).toBe('refused: put.value: must have at most 32 KiB')
  })
})

const KEY = OWNER_C1.publicKey
const read = (line: string) => readActions(JSON.parse(line), line)
const why = (line: string) => {
  const actions = read(line)
  return actions.ok ? `accepted: ${JSON.stringify(actions.value)}` : actions.why
}

describe('actions of format 2', () => {
  const each = [
    { put: { key: 'a', value: 'text', ifVersion: 0 } },
    { give: { key: 'a', writers: { parties: [KEY, 'member:c1'], threshold: 2 } } },
    { countersign: { key: 'a', version: 3 } },
    { require: { key: 'b', version: 0 } },
    { pay: { to: KEY, amount: 5 } },
    { pay: { to: KEY, amount: 5, asset: 'c1/eur', from: OUTSIDER.publicKey } },
    { asset: { asset: 'c1/eur', limit: 1000 } },
    { issue: { asset: 'c1/eur', to: KEY, amount: 10 } },
    { redeem: { asset: 'c1/eur', amount: 10, from: KEY } },
    { admit: { member: 'c1', key: KEY, agent: true } },
    { expel: { member: 'c1', key: KEY } },
    { 'replace-minter': { to: KEY } },
    { reserve: { namespace: 'invoices', member: 'c1' } },
    { set: { setting: 'format-1', value: 0 } },
    { approve: { proposal: HASH_A } },
    { withdraw: { proposal: HASH_A } },
  ]

  test('[CLI6] every action is read from JSON, and arrives as it was written', async () => {
    const line = JSON.stringify({ all: [...each, { propose: { actions: each.slice(0, 14), until: 5000 } }] })
    const actions = read(line)
    if (!actions.ok) throw new Error(actions.why)
    const signer = { network: NETWORK, genesis: HASH_A, pair: OUTSIDER }
    const { id, bytes } = await signActions(signer, actions.value as readonly OwnedAction[], 7_000, 'n')
    expect(decodeSigned(sha256, bytes)).toMatchObject({
      ok: true,
      value: { id, transaction: { genesis: HASH_A, until: 7_000, nonce: 'n', actions: actions.value } },
    })
    const kinds = actions.value.map(({ kind }) => kind)
    expect(kinds).toEqual([...each.flatMap((action) => Object.keys(action)), 'propose'])
  })

  test('[CLI6] a value can be an object at every depth, with its digits as written', () => {
    const put = (value: string) => `{"put":{"key":"a","value":${value}}}`
    const line = `{"all":[${put('{"n": 1.10}')}, ${put('[1, 2]')},{"propose":{"until":9,"actions":[ ${put('{"b":"]},{","a":1E+2}')} ]}}]}`
    expect(read(line)).toMatchObject({
      ok: true,
      value: [
        { value: '{"n":1.10}' },
        { value: '[1,2]' },
        { kind: 'propose', actions: [{ kind: 'put', value: '{"b":"]},{","a":1E+2}' }] },
      ],
    })
  })

  test('[CLI6] the reason of a refusal names the action and the field', () => {
    const pay = (fields: object) => JSON.stringify({ all: [each[0], { pay: { to: KEY, amount: 1, ...fields } }] })
    expect(why(pay({ amount: 0 }))).toBe('all: action 2: pay.amount: must be at least 1')
    expect(why(pay({ asset: 'eur' }))).toBe('all: action 2: pay.asset: must be MEMBER/NAME, such as c1/eur')
    expect(why('{"set":{"setting":"speed","value":1}}')).toContain('set.setting: must be one of unknown-keys, format-1')
    expect(why('{"give":{"key":"a","writers":{"parties":["member:c1"],"threshold":2}}}')).toBe(
      'give.writers.threshold: must not be more than there are parties',
    )
    expect(why('{"all":[]}')).toBe('all: must be a list of actions')
    expect(why(`{"all":[${Array(1001).fill('{"approve":{}}').join()}]}`)).toBe('all: must have at most 1000 actions')
    expect(why('{"all":[{"mint":{}}]}')).toContain('all: action 1: mint is not possible here, only put, give, ')
    expect(why('{"propose":{"until":9,"actions":[{"approve":{}}]}}')).toContain(
      'propose.actions: action 1: approve is not possible here',
    )
    expect(why('{"move":{}}')).toMatch(/^not an object with one of put, transfer, mint, .*, withdraw, all$/)
    for (const text of ['[]', '5', 'null', '{}', '{"all":{}}', '{"all":[null]}', '{"put":{},"pay":{}}']) {
      expect(why(text)).not.toContain('accepted')
    }
  })
})
