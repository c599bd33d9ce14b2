/** Refusals at admission, after tries and calls whose answers were lost. */

import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { BatonError, type ErrorCode } from '@baton/shared/base/errors'
import type { Hash, Height } from '@baton/shared/base/ids'
import { withoutResult } from '@baton/shared/core/chain/state/first-block'
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest'
import { BatonClient } from '../../../node-runtime/src/client/index.ts'
import { OUTSIDER } from '../../support/samples/fixed-network.ts'
import { rejection } from '../../support/samples/rejection.ts'
import { type LedgerNode, startLedgerNode } from '../api/ledger-node.ts'
import { BOB } from '../ledger/ledger-network.ts'

const PAY = { kind: 'pay', to: BOB, amount: 5 } as const
const QUOTA = rejection('QUOTA_EXCEEDED: until midnight')
let node: LedgerNode

beforeEach(async () => {
  node = await startLedgerNode(3)
  node.fund(OUTSIDER.publicKey, 5)
})
afterEach(() => node.stop())

function clientOf(urls: readonly string[], retryForMs = 30_000) {
  const client = new BatonClient({ urls, retryForMs, attemptMs: 60_000 })
  onTestFinished(() => client.close())
  return client
}
const signed = async () => (await clientOf([node.url]).sign(OUTSIDER, PAY)).bytes

/** Answers each transaction with the error, or loses the answer. @param down it no longer listens */
async function answering(error: BatonError | 'lost' | 'down', headers = {}): Promise<string> {
  const server = createServer(({ url }, response) => {
    if (typeof error === 'string') return void response.destroy()
    const isBatch = url!.endsWith('batch')
    response.writeHead(isBatch ? 200 : 409, headers).end(JSON.stringify(isBatch ? { results: [error] } : error))
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const url = `127.0.0.1:${(server.address() as AddressInfo).port}`
  if (error === 'down') server.close()
  else onTestFinished(() => void server.close().closeAllConnections())
  return url
}

test.each<[BatonError | 'lost' | 'down', BatonError, ErrorCode]>([
  ['lost', QUOTA, 'NOT_HELD'],
  ['lost', rejection('NOT_A_MINTER: said a master that is behind'), 'NOT_HELD'],
  ['lost', new BatonError('UNAUTHENTICATED', 'no token'), 'NOT_HELD'],
  ['lost', new BatonError('TRANSACTION_NETWORK', 'another'), 'NOT_HELD'],
  ['lost', rejection('VERSION_CONFLICT: k has version 2'), 'TRANSACTION_REJECTED'],
  ['lost', rejection('EXPIRED: its last height was 9'), 'TRANSACTION_REJECTED'],
  ['lost', rejection('in other words', { refusal: 'VERSION_CONFLICT' }), 'TRANSACTION_REJECTED'],
  ['lost', rejection('EXPIRED: so says only the text', { refusal: 'QUOTA_EXCEEDED' }), 'NOT_HELD'],
  ['down', QUOTA, 'TRANSACTION_REJECTED'],
])('[API32] after a try that is %s, "%s" is reported as %s', async (first, second, code) => {
  const [urls, bytes] = [[await answering(first), await answering(second)], await signed()]
  const outcome = { code, message: expect.stringContaining(second.message) }
  await expect(clientOf(urls).submit(bytes)).rejects.toMatchObject(outcome)
  expect(await clientOf(urls).submitBatch([bytes])).toMatchObject([{ error: outcome }])
})

test('[API32] in a batch, only a transaction that was sent again is in doubt', async () => {
  const [bytes, errors] = [await signed(), [QUOTA, new BatonError('NOT_HELD', 'not confirmed'), QUOTA]]
  node.service.submit = () => Promise.reject(errors.shift())
  expect(await clientOf([node.url]).submitBatch([bytes, bytes])).toMatchObject([
    { error: { code: 'TRANSACTION_REJECTED' } },
    { error: { code: 'NOT_HELD', details: { refused: 'TRANSACTION_REJECTED' } } },
  ])
})

test.each([
  ['is behind', QUOTA, { 'x-baton-stale': 'behind' }],
  ['has another chain', rejection('WRONG_SEQUENCE: 3 is used'), { 'x-baton-stale': 'other-chain' }],
  [
    'lacks the earlier ids',
    rejection('EXPIRED: its last height was 9. It may have been executed before height 20'),
    {},
  ],
])('[API32, HI4] the refusal of a node that %s does not count', async (_, error, headers) => {
  const [unsure, bytes] = [await answering(error, headers), await signed()]
  await expect(clientOf([unsure], 0).submit(bytes)).rejects.toMatchObject({ code: 'NOT_HELD' })
  expect(await clientOf([unsure, node.url]).submit(bytes)).toMatchObject({ receipt: { ok: true } })
})

test('[API32] a batch goes on at another node if the refusal of the first does not count', async () => {
  const urls = [await answering(QUOTA, { 'x-baton-stale': 'behind' }), node.url]
  expect(await clientOf(urls, 3_000).submitBatch([await signed()])).toMatchObject([{ ok: true }])
})

test.each([true, false])(
  '[API20, API32] a repeat is not refused by the word of a node that lags (the refusal names its height: %s)',
  async (isNamed) => {
    const repeat = (urls: readonly string[], retryForMs?: number) =>
      clientOf(urls, retryForMs).execute(OUTSIDER, PAY, { reference: 'r' })
    const { id, height } = await repeat([node.url])
    const lagging = await startLedgerNode(3)
    onTestFinished(() => lagging.stop())
    lagging.service.submit = () => Promise.reject(isNamed ? rejection(QUOTA.message, { height }) : QUOTA)
    const urls = isNamed ? [lagging.url] : [lagging.url, node.url]
    await expect(repeat(urls, 0)).rejects.toMatchObject({ code: 'NOT_HELD' })

    const { query } = lagging.service
    lagging.service.query = (path) => {
      lagging.service.query = node.service.query
      return query(path)
    }
    expect(await repeat(urls)).toMatchObject({ id, repeated: true })
    await expect(clientOf(urls).execute(OUTSIDER, PAY, { reference: 'new' })).rejects.toMatchObject({
      code: 'TRANSACTION_REJECTED',
    })
  },
)

test('[HI4] a node that fails does not hide that another one knows the transaction as executed', async () => {
  const { code, why, reason: details } = withoutResult('id' as Hash, 7 as Height)
  const urls = [await answering(new BatonError(code, why, { details })), await answering('down')]
  await expect(clientOf(urls, 500).submit(await signed())).rejects.toMatchObject({ code, message: why })
})

test('[HI4] each node that has dropped the result is asked once', async () => {
  const { code, why, reason: details } = withoutResult('id' as Hash, 7 as Height)
  const urls = [
    await answering(new BatonError(code, why, { details })),
    await answering(new BatonError(code, why, { details })),
  ]
  await expect(clientOf(urls).submit(await signed())).rejects.toMatchObject({ code, details: { attempts: 2 } })
})

test("[API32] Baton's own sentences in the key of a record change no outcome", async () => {
  const error = rejection('VERSION_CONFLICT: "EXPIRED: its last height was 9. It may have been executed" has version 1')
  await expect(clientOf([await answering(error)], 0).submit(await signed())).rejects.toMatchObject({
    code: 'TRANSACTION_REJECTED',
  })
})
