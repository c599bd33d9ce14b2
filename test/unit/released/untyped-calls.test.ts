/** Calls that the library of the last release takes, with values of other types than it declares, or with fields of a program's own. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Height } from '@baton/shared/base/ids'
import { afterAll, expect, test } from 'vitest'
import * as present from '../../../node-runtime/src/client/index.ts'
import { releasedClient } from '../../support/released/programs.ts'
import { HASH_A, OUTSIDER } from '../../support/samples/fixed-network.ts'
import { startLedgerNode } from '../api/ledger-node.ts'
import { NETWORK } from '../ledger/ledger-network.ts'

const folder = mkdtempSync(join(tmpdir(), 'baton-untyped-'))
const { library: released } = await releasedClient(folder)
const node = await startLedgerNode(2)
afterAll(async () => {
  await node.stop()
  rmSync(folder, { recursive: true })
})

const SIGNER = { network: NETWORK, genesis: HASH_A, pair: OUTSIDER }
const PUT = { kind: 'put', key: 'a', value: 'b' } as const
const PAY = { kind: 'pay', to: OUTSIDER.publicKey, amount: 5 } as const
const WRITERS = { parties: ['member:c1'], threshold: 1, note: 'x' }
class Payment {
  readonly kind = 'pay'
  readonly to = PAY.to
  readonly _amount = 5
  get amount() {
    return this._amount
  }
}
const { id, bytes } = await present.signAction(SIGNER, PUT)
await node.execute(bytes)
// The answer to a search shows what was asked.
node.service.search = function* (_, before, limit) {
  yield
  return { places: [], next: before, first: 1 as Height, indexed: limit as Height }
}

test.each<[string, ...unknown[]]>([
  ['block', '1'],
  ['block', 1n],
  ['blocks', { from: '1', to: 1n }],
  ['transactions', { key: 'a' }, { limit: '1', before: 9 }],
  ['transactions', { key: 'a', limit: 1, before: '9.0' }],
  ['transactionState', id, { nonce: 'n', until: 9, signal: null }],
  ['query', 'record/a', { signal: null }],
  ['query', 'record/a', { retryForMs: null }],
  ['submit', bytes.slice().buffer],
  [
    'sign',
    OUTSIDER,
    [
      { ...PUT, ifVersion: null },
      { ...PAY, amount: 5n, asset: null },
    ],
    { nonce: 'n', until: 9n },
  ],
  ['signPut', SIGNER, { key: 'a', value: 'b', ifVersion: null }, 'n'],
  ['signTransfer', SIGNER, { to: PAY.to, amount: 5n, sequence: 0n }, 'n'],
  ['signActions', SIGNER, [PUT], 9n, 'n'],
  ['signPut', SIGNER, { key: 'a', value: 'b', rowId: 7 }, 'n'],
  ['signMint', SIGNER, { to: PAY.to, amount: 5, memo: 'x' }, 'n'],
  ['signTransfer', SIGNER, { to: PAY.to, amount: 5, sequence: 0, id: 7 }, 'n'],
  ['signAction', SIGNER, { ...PUT, type: 'invoice' }, 'n'],
  ['signActions', SIGNER, [new Payment(), { kind: 'give', key: 'a', writers: WRITERS }], 9, 'n'],
  ['sign', OUTSIDER, { kind: 'propose', until: 9, actions: [{ ...PUT, tag: 1 }] }, { nonce: 'n', until: 9, ref: 1 }],
  ['submit', bytes, { traceId: 'x' }],
  ['query', 'record/a', { limit: 5, name: 'x' }],
  ['blocks', { from: 1, to: 1, label: 'x' }, { traceId: 'x' }],
  ['transactions', { key: 'a' }, { limit: 1, page: 2 }],
])('[API17] call %# (%s) has the result that it had in the last release', async (name, ...given) => {
  async function resultIn(library: typeof present): Promise<unknown> {
    const options = { urls: [new URL(`http://${node.url}`)], token: null, network: null, retryForMs: null }
    const client = new library.BatonClient({ ...options, serviceName: 'billing' } as never)
    const target = name in client ? client : library
    try {
      const result = (await Reflect.apply(Reflect.get(target, name), target, given)) as { bytes?: Uint8Array }
      return name.startsWith('sign') ? result.bytes : result
    } finally {
      await client.close()
    }
  }
  expect(await resultIn(present)).toEqual(await resultIn(released))
})
