/** Calls that are repeated from a new client, against the real ledger. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { type AnyAction, BatonClient, type SignOptions } from '../../../node-runtime/src/client/index.ts'
import { OUTSIDER } from '../../support/samples/fixed-network.ts'
import { type LedgerNode, startLedgerNode } from '../api/ledger-node.ts'
import { BOB } from '../ledger/ledger-network.ts'

const PAY = { kind: 'pay', to: BOB, amount: 5 } as const
const PUT = { kind: 'put', key: 'k', value: 'v' } as const
let node: LedgerNode

beforeEach(async () => {
  node = await startLedgerNode(3)
  node.fund(OUTSIDER.publicKey, 5)
})
afterEach(() => node.stop())

async function withClient<Value>(use: (client: BatonClient) => Promise<Value>): Promise<Value> {
  const client = new BatonClient({ urls: [node.url], retryForMs: 2_000 })
  return use(client).finally(() => client.close())
}
const execute = (actions: AnyAction | readonly AnyAction[], options: SignOptions = {}) =>
  withClient((client) => client.execute(OUTSIDER, actions, options))

test.each<[string, readonly AnyAction[], SignOptions]>([
  ['the reference of a payment', [{ ...PAY, reference: 'r' }], {}],
  ['the option', [PAY], { reference: 'r' }],
  ['the option and several actions', [PUT, PAY], { reference: 'r' }],
  ['the option and a condition that the first call ends', [{ ...PUT, ifVersion: 0 }, PAY], { reference: 'r' }],
  ['a nonce', [PAY], { nonce: 'n' }],
  ['a nonce and several actions', [PAY, PUT], { nonce: 'n' }],
])('[API20] with %s, a new client gets the first result', async (_, actions, options) => {
  const first = await execute(actions, options)
  expect(first.receipt.ok).toBe(true)
  // Once without the money for a second payment, and once with it.
  for (const _ of [1, 2]) {
    expect(await execute(actions, options)).toEqual({ ...first, repeated: true })
    node.fund(OUTSIDER.publicKey, 5)
  }
  expect(node.balance(BOB)).toBe(5)
})

test('[API20] the receipt has the data of the given actions, and a nonce with other actions is another transaction', async () => {
  expect((await execute(PUT, { nonce: 'n' })).receipt).toMatchObject({ data: { version: 1 } })
  expect((await execute({ ...PUT, value: 'w' }, { nonce: 'n' })).receipt).toMatchObject({ data: { version: 2 } })
})

test('[API20] a reference with other content is refused, and can be looked up', async () => {
  const lookUp = () => withClient((client) => client.reference(OUTSIDER.publicKey, '2026/1'))
  expect(await lookUp()).toBeNull()
  const { id } = await execute(PAY, { reference: '2026/1' })
  expect(await lookUp()).toMatchObject({ transaction: id, action: PAY })
  for (const other of [{ ...PAY, amount: 1 }, PUT]) {
    expect((await execute(other, { reference: '2026/1' })).receipt).toMatchObject({ code: 'REFERENCE_USED' })
  }
})

test('[API20] waits for a node that is behind the refusal', async () => {
  const { query } = node.service
  const before = await withClient((client) => client.query(`reference/${OUTSIDER.publicKey}/r`))
  const { id } = await execute(PAY, { reference: 'r' })
  node.service.query = function* () {
    yield
    node.service.query = query
    return before
  }
  expect(await execute(PAY, { reference: 'r' })).toMatchObject({ id, repeated: true })
})

test('[API20] a reference that cannot hold is refused before anything is sent', async () => {
  for (const reference of [' r', 'r\u200b', 'e\u0301', '']) {
    await expect(execute(PAY, { reference })).rejects.toThrow('options.reference')
  }
  await expect(execute({ ...PAY, reference: 'a' }, { reference: 'b' })).rejects.toThrow('another reference')
  await expect(execute({ kind: 'mint', to: BOB, amount: 1 }, { reference: 'r' })).rejects.toThrow('use pay or issue')
  await node.stop()
  node = await startLedgerNode(2)
  await expect(execute(PAY, { reference: 'r' })).rejects.toThrow('needs version 3')
  expect(node.service.submitted).toEqual([])
})
