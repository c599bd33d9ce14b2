/** The library refuses wrong arguments before it signs or sends anything. */

import { runInNewContext } from 'node:vm'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { decodeSigned } from '@baton/shared/core/chain/codec/transaction'
import * as fc from 'fast-check'
import { afterAll, describe, expect, test } from 'vitest'
import { readActions } from '../../../node-runtime/src/client/action.ts'
import * as library from '../../../node-runtime/src/client/index.ts'
import { signWith } from '../../../node-runtime/src/setup/identity/signing-key.ts'
import { seedOr } from '../../checks/seed.ts'
import { GENESIS, HASH_A, NETWORK, OUTSIDER } from '../../support/samples/fixed-network.ts'
import { createMemoryService } from '../api/memory-service.ts'
import { startApi } from '../api/start-api.ts'

const { BatonClient, BatonError } = library
const KEY = OUTSIDER.publicKey
const SIGNER = { network: NETWORK, genesis: HASH_A, pair: OUTSIDER }
const PUT = { kind: 'put', key: 'a', value: 'b' } as const
const PAY = { kind: 'pay', to: KEY, amount: 5 } as const
const BYTES = (await library.signAction(SIGNER, PUT)).bytes

const service = createMemoryService()
const api = await startApi(service, { listen: { host: '127.0.0.1', port: 0 }, report: () => {}, refused: () => {} })
const urls = [`127.0.0.1:${api.address.port}`]
const client = new BatonClient({ urls, genesis: GENESIS, retryForMs: 0 })
afterAll(async () => {
  await client.close()
  await api.stop(0)
})

/** The message of the refusal, as a program without types gets it. */
async function refusal(target: object, name: string, ...given: unknown[]): Promise<string> {
  const result = Reflect.apply(Reflect.get(target, name), target, given) as Promise<never> | AsyncGenerator<never>
  const error = await ('next' in result ? result.next() : result).catch((thrown) => thrown)
  expect(error, name).toBeInstanceOf(BatonError)
  expect(error.code, error.message).toBe('BAD_REQUEST')
  expect(error.message.split(': ')[0]).toBe(error.details.field)
  return error.message
}

describe('actions', () => {
  test.each([
    [{ ...PUT, ifversion: 0 }, 'actions[1].ifversion: is unknown: did you mean ifVersion?'],
    [{ ...PUT, ifVersion: '0' }, 'actions[1].ifVersion: must be a whole number'],
    [{ ...PAY, reference: null }, 'actions[1].reference: must be text'],
    [{ ...PUT, value: { a: 1 } }, 'actions[1].value: must be text'],
    [{ ...PUT, key: 'k'.repeat(257) }, 'actions[1].key: must have at most 256 characters'],
    [{ ...PUT, key: '\ud83d' }, 'actions[1].key: has half a character'],
    [{ ...PAY, amount: 12.5 }, 'actions[1].amount: must be a whole number'],
    [{ ...PAY, amount: Number.NaN }, 'actions[1].amount: must be a whole number'],
    [{ ...PAY, amount: 2n ** 53n + 1n }, 'actions[1].amount: must be at most 9007199254740991'],
    [{ ...PAY, amount: -1 }, 'actions[1].amount: must be at least 1'],
    [{ ...PAY, amount: 2 ** 53 }, 'actions[1].amount: must be at most 9007199254740991'],
    [{ ...PAY, amount: undefined }, 'actions[1].amount: is missing'],
    [{ kind: 'pay', to: KEY, amout: 5 }, 'actions[1].amout: is unknown: choose from to, amount, '],
    [{ ...PAY, to: `${KEY.slice(0, -1)}B` }, 'actions[1].to: '],
    [{ ...PAY, kind: 'toString' }, 'actions[1].kind: must be one of put, '],
    [undefined, 'actions[1]: must be an action'],
    [{ kind: 'give', key: 'a', writers: { parties: [KEY, 7], threshold: 1 } }, 'actions[1].writers.parties[1]: '],
    [{ kind: 'propose', until: 9, actions: [{ ...PAY, Asset: 'c1/eur' }] }, 'actions[1].actions[0].Asset: is unknown'],
    [{ kind: 'propose', until: 9, actions: [] }, 'actions[1].actions: must have 1 to 1000 actions'],
  ])('[API17] refuses %o', async (action, message) => {
    expect(await refusal(client, 'execute', OUTSIDER, [PUT, action])).toContain(message)
    expect(await refusal(library, 'signActions', SIGNER, [PUT, action], 9)).toContain(message)
    expect(service.submitted).toEqual([])
  })

  test('[API17] the calls for format 1 name their argument', async () => {
    expect(await refusal(library, 'signPut', SIGNER, { key: 'a', value: 'b', ifversion: 0 })).toMatch(/^put.ifversion/)
    expect(await refusal(library, 'signMint', SIGNER, { to: KEY, amount: 12.5 })).toMatch(/^mint.amount/)
    expect(await refusal(library, 'signTransfer', SIGNER, { to: KEY, amount: 1 })).toMatch(/^transfer.sequence/)
    expect(await refusal(library, 'signAction', SIGNER, PAY)).toMatch(/^action.kind/)
    expect(await refusal(library, 'signAction', SIGNER, PUT, 7)).toBe('nonce: must be text')
    expect(await refusal(library, 'signAction', { pair: OUTSIDER }, PUT)).toBe('signer.network: is missing')
    expect(await refusal(library, 'signActions', { ...SIGNER, genesis: GENESIS }, [PUT], 9)).toMatch(/^signer.genesis/)
    expect(await refusal(library, 'signActions', SIGNER, [PUT])).toBe('until: is missing')
  })

  test('[API17] whatever a field is, the library signs what a node reads, or refuses it as `baton submit` does', async () => {
    const { kind, ...pay } = PAY
    const name = fc.constantFrom('to', 'amount', 'asset', 'from', 'Amount', 'form')
    const value = fc.oneof(fc.jsonValue(), fc.integer(), fc.constantFrom(KEY, 'c1/eur'))
    await fc.assert(
      fc.property(name, value, async (field, given) => {
        // Only the library takes this for no asset.
        fc.pre(field !== 'asset' || given !== null)
        const line = JSON.stringify({ pay: { ...pay, [field]: given } })
        const read = readActions(JSON.parse(line), line)
        const action = { kind, ...JSON.parse(line).pay }
        if (read.ok) {
          const { bytes } = await library.signActions(SIGNER, [action], 9)
          expect(decodeSigned(sha256, bytes)).toMatchObject({ value: { transaction: { actions: read.value } } })
        } else {
          expect(await refusal(library, 'signActions', SIGNER, [action], 9)).toBe(read.why.replace('pay', 'actions[0]'))
        }
      }),
      { seed: seedOr(17) },
    )
  })
})

test("[API33] an external key may return the bytes of a test runner's realm", async () => {
  const signature = await signWith(OUTSIDER, BYTES)
  const sign = async () => runInNewContext('Uint8Array').from(signature)
  expect([...(await signWith({ publicKey: KEY, sign }, BYTES))]).toEqual([...signature])
})

/** Right arguments of each call that has options, without these. */
const CALLS: Readonly<Record<string, readonly unknown[]>> = {
  submit: [BYTES],
  submitBatch: [[BYTES]],
  sign: [OUTSIDER, PUT],
  execute: [OUTSIDER, PUT],
  reference: [KEY, 'a'],
  chainFacts: [],
  transaction: [HASH_A],
  provenTransaction: [HASH_A],
  transactionState: [HASH_A],
  transactions: [{ key: 'a' }],
  provenTransactions: [{ sender: KEY }],
  block: ['latest'],
  provenBlock: [1],
  blocks: [{ from: 1 }],
  provenBlocks: [{ from: 1, to: 2 }],
  subscribe: [{ from: 1 }],
  events: [{ topic: 'a', from: 1 }],
  query: ['record/a'],
  provenQuery: ['record/a'],
  provenHistory: ['a'],
  proof: [{ block: 1 }],
  members: [],
  provenMembers: [],
  status: [],
  nodes: [],
  health: [],
  record: ['a'],
  balance: [KEY, 'c1/eur'],
  asset: ['c1/eur'],
  signatures: ['a'],
  proposal: [HASH_A],
  guardian: [KEY],
  records: ['a'],
  holdings: [KEY],
}

describe('arguments and options', () => {
  test('[API17] the table has every call', () => {
    const all = [...Object.keys(CALLS), 'constructor', 'masters', 'close', 'read']
    const names = [BatonClient, Object.getPrototypeOf(BatonClient)].flatMap((one) =>
      Object.getOwnPropertyNames(one.prototype),
    )
    expect(new Set(names)).toEqual(new Set(all))
  })

  test.each(Object.entries(CALLS))('[API17] %s refuses each wrong argument and option', async (name, right) => {
    const withOptions = (options: unknown) => refusal(client, name, ...right, options)
    expect(await withOptions({ retryforms: 1 })).toBe('options.retryforms: is unknown: did you mean retryForMs?')
    expect(await withOptions({ retryForMs: Number.NaN })).toMatch(/^options.retryForMs: /)
    expect(await withOptions({ signal: new AbortController() })).toBe('options.signal: must be an AbortSignal')
    expect(await withOptions(null)).toBe('options: must be an object')
    for (const at of right.keys()) {
      for (const wrong of [undefined, null, 1.5, -1, {}, '\ud83d', [0]])
        await refusal(client, name, ...right.with(at, wrong))
    }
  })

  test.each([
    [{ url: urls[0] }, 'options.url: is unknown'],
    [{ urls: urls[0] }, 'options.urls: must be a list'],
    [{ urls, route: 'master' }, 'options.route: must be one of first, turn, masters'],
    [{ urls, genesis: '{}' }, 'options.genesis: must be what readGenesis returns'],
    [{ urls, tls: { cert: 'x' } }, 'options.tls.cert: is unknown'],
    [{ urls, token: 'secret\n' }, /^options.token: must be printable ASCII, without a line break$/],
    [{ urls, attemptMs: -1 }, 'options.attemptMs: must be at least 0'],
    [undefined, 'options: is missing'],
  ])('[API17] the constructor refuses %o', (options, message) => {
    expect(() => new BatonClient(options as never)).toThrow(message)
  })

  test('[API17] takes what programs of released versions pass', async () => {
    const options = { urls, token: undefined, connections: 0, retryForMs: Infinity, tls: undefined }
    await new BatonClient({ urls, tls: { servername: 'x' } } as never).close()
    const own = new BatonClient(options as never)
    const shared = { nonce: 'n', signal: new AbortController().signal }
    const { id, bytes } = await own.sign(OUTSIDER, { ...PUT, ifVersion: undefined } as never, shared)
    expect(await own.submit(Buffer.from(bytes), shared)).toMatchObject({ receipt: { ok: true } })
    expect(await own.submitBatch([])).toEqual([])
    expect(
      await library.signPut({ ...SIGNER, network: service.known.network, more: 1 } as never, PUT, 'n'),
    ).toMatchObject({ id })
    await own.close()
  })
})
