/** The library leaves out the fields of a program's own, and refuses misspelt names. `released/untyped-calls.test.ts` compares such calls with 0.2.0. */
import { describe, expect, test } from 'vitest'
import { checkedFormat1, readActions } from '../../../node-runtime/src/client/action.ts'
import { FORMAT_1_FIELDS, PLAIN_FIELDS, PROPOSAL_FIELDS } from '../../../node-runtime/src/client/action-fields.ts'
import * as takes from '../../../node-runtime/src/client/call-arguments.ts'
import { BatonClient, getResolver, signActions, signPut } from '../../../node-runtime/src/client/index.ts'
import { withoutOwnFields } from '../../../node-runtime/src/client/own-fields.ts'
import { GENESIS, HASH_A, NETWORK, OUTSIDER } from '../../support/samples/fixed-network.ts'
import { createMemoryService } from '../api/memory-service.ts'
import { startApi } from '../api/start-api.ts'

const SIGNER = { network: NETWORK, genesis: HASH_A, pair: OUTSIDER }
const PUT = { kind: 'put', key: 'a', value: 'b' } as const
const PAY = { kind: 'pay', to: OUTSIDER.publicKey, amount: 5 } as const
const GIVE = { kind: 'give', key: 'a', writers: { parties: ['member:c1'], threshold: 1 } } as const
const ORDINARY =
  `id _id tag ref note type name date time row rowId memo text data meta user top tx cb ttl log day item unit rate
  status source account comment label title total timeout retries serviceName`.split(/\s+/)

const sign = async (action: object) => (await signActions(SIGNER, [action as never], 9, 'n')).bytes

describe('fields of a program’s own', () => {
  test.each(
    Object.entries({
      ...FORMAT_1_FIELDS,
      ...PLAIN_FIELDS,
      ...PROPOSAL_FIELDS,
      client: takes.CLIENT_OPTIONS,
      tls: takes.CLIENT_OPTIONS.shape.tls,
      sign: takes.SIGN_OPTIONS,
      page: takes.PAGE_OPTIONS,
      history: takes.HISTORY_OPTIONS,
      range: takes.blockRange,
    }),
  )('[API17] no ordinary name counts as a typo in %s', (_, schema) => {
    expect(withoutOwnFields(schema, Object.fromEntries(ORDINARY.map((name) => [name, 1])))).toEqual({})
  })

  test.each<[object, object]>([
    [{ ...PUT, rowId: 7, reference: 'invoice 7' }, PUT],
    [{ ...PUT, values: [], _key: 'row' }, PUT],
    [{ ...GIVE, writers: { ...GIVE.writers, note: 'x' } }, GIVE],
    [
      { kind: 'propose', until: 9, actions: [{ ...PAY, id: 7 }], id: 8 },
      { kind: 'propose', until: 9, actions: [PAY] },
    ],
  ])('[API17] those of %o are not signed', async (given, plain) => {
    expect(await sign(given)).toEqual(await sign(plain))
  })

  test('[API17] the fields of an instance may be getters, and no other getter is called', async () => {
    class Row {
      readonly kind = 'put'
      readonly key = 'a'
      readonly _value = { amount: 5 }
      readonly _ifVersion = 3
      get value() {
        return JSON.stringify(this._value)
      }
      get ifVersion() {
        return this._ifVersion
      }
      get customer() {
        throw new Error('not loaded')
      }
    }
    const plain = { ...PUT, value: '{"amount":5}', ifVersion: 3 }
    expect(await sign(new Row())).toEqual(await sign(plain))
    expect(await signPut(SIGNER, new Row(), 'n')).toEqual(await signPut(SIGNER, plain, 'n'))
  })

  test('[API17] a line of `baton submit` may have none', () => {
    const line = '{"put":{"key":"a","value":"b","rowId":7}}'
    expect(readActions(JSON.parse(line), line)).toMatchObject({ why: expect.stringMatching(/^put.rowId: is unknown/) })
  })
})

describe('names that are refused', () => {
  test.each([
    ...['ifversion', 'IfVersion', 'if_version', 'if-version', '_ifVersion'].map(
      (name) => [name, PUT] as [string, object],
    ),
    ...['ifVerson', 'ifVersions', 'ifVersoin', 'ifVersiom', 'if_verson', 'Value'].map(
      (name) => [name, PUT] as [string, object],
    ),
    ...['form', 'frm', 'assets', 'refrence'].map((name) => [name, PAY] as [string, object]),
  ])('[API17] %s is close to a field of %o', async (name, action) => {
    await expect(sign({ ...action, rowId: 7, [name]: 0 })).rejects.toMatchObject({
      code: 'BAD_REQUEST',
      details: { field: `actions[0].${name}` },
    })
  })

  test('[API17] a condition or an asset where it has no effect', async () => {
    await expect(sign({ ...GIVE, ifVersion: 3 })).rejects.toThrow('actions[0].ifVersion: is unknown')
    const transfer = { to: PAY.to, amount: 5, sequence: 0, asset: 'c1/eur' }
    expect(() => checkedFormat1('transfer', transfer)).toThrow('transfer.asset: is unknown')
    expect(() => takes.options({ ifVersion: 3 } as never)).toThrow('options.ifVersion: is unknown')
  })

  test('[API17] a name inside of a field is checked too', async () => {
    const writers = { parties: ['member:c1'], treshold: 1 }
    await expect(sign({ ...GIVE, writers })).rejects.toThrow('actions[0].writers.treshold: is unknown')
  })

  test('[API17] options that are misspelt or have no effect, and unknown terms of a search', async () => {
    const listen = { host: '127.0.0.1', port: 0 }
    const api = await startApi(createMemoryService(), { listen, report: () => {}, refused: () => {} })
    const urls = [`127.0.0.1:${api.address.port}`]
    const client = new BatonClient({ urls, genesis: GENESIS, retryForMs: 0 })
    try {
      expect(() => new BatonClient({ urls, tsl: {} } as never)).toThrow('options.tsl: is unknown')
      expect(() => getResolver(client, { serviceName: 'x' } as never)).not.toThrow()
      expect(() => getResolver(client, { earlierVersion: false } as never)).toThrow('options.earlierVersion: is')
      const { bytes } = await signPut(SIGNER, PUT)
      await expect(client.submit(bytes, { reference: 'a' } as never)).rejects.toThrow('options.reference: is unknown')
      await expect(client.query('record/a', { minHeight: 9 } as never)).rejects.toThrow('options.minHeight: is unknown')
      await expect(client.subscribe({ from: 1, to: 2 } as never).next()).rejects.toThrow('range.to: is unknown')
      await expect(client.transactions({ key: 'a', type: 'put' } as never)).rejects.toThrow('search.type: is unknown')
    } finally {
      await client.close()
      await api.stop(0)
    }
  })
})
