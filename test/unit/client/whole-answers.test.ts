/** Nodes and control planes whose answers never end. */
import type { RequestListener, ServerResponse } from 'node:http'
import { READ_LIMITS } from '@baton/shared/base/read-limits'
import { expect, onTestFinished, test } from 'vitest'
import { AuthorityClient } from '../../../node-runtime/src/client/authority-client.ts'
import { BatonClient } from '../../../node-runtime/src/client/baton-client.ts'
import { serve } from '../../support/connections/serve.ts'

async function clientOf(answer: RequestListener, attemptMs: number): Promise<BatonClient> {
  const client = new BatonClient({ urls: [await serve(answer)], attemptMs, retryForMs: 0 })
  onTestFinished(() => client.close())
  return client
}

function repeat(response: ServerResponse, send: () => void): void {
  const timer = setInterval(send, 20)
  response.once('close', () => clearInterval(timer))
}

function flood(status: number): RequestListener {
  const piece = Buffer.alloc(1024 * 1024, ' ')
  return (_, response) => {
    const send = () => void response.write(piece)
    response.writeHead(status).on('drain', send)
    send()
  }
}

const SLOW: Record<string, RequestListener> = {
  'its body': (_, response) => repeat(response, () => response.write(' ')),
  'an error': (_, response) => repeat(response.writeHead(503), () => response.write(' ')),
  'interim answers': (_, response) => repeat(response, () => response.writeProcessing()),
}

test.each(Object.keys(SLOW))('[LM10] an attempt ends after `attemptMs` when a node drips %s', async (kind) => {
  const client = await clientOf(SLOW[kind]!, 200)
  await expect(client.status({ retryForMs: 500 })).rejects.toThrow('it took too long')
  // It has no time limit of a call.
  await expect(client.transactionState('ab'.repeat(32) as never)).rejects.toThrow('it took too long')
})

test('[LM10] a subscription leaves a node that never ends an event, its error or its headers', {
  timeout: 30_000,
}, async () => {
  const ends = Object.values(SLOW).map(async (answer) => {
    const blocks = (await clientOf(answer, 200)).subscribe({ from: 1 })
    await expect(blocks[Symbol.asyncIterator]().next()).rejects.toThrow('too long')
  })
  await Promise.all(ends)
})

test('[LM10] an endless answer ends at its limit, which is higher only for the ledger', {
  timeout: 30_000,
}, async () => {
  const [good, failing] = [await clientOf(flood(200), 20_000), await clientOf(flood(500), 20_000)]
  await expect(good.status()).rejects.toThrow(`more than ${READ_LIMITS.nodeAnswerBytes} bytes`)
  await expect(good.block(1)).rejects.toThrow(`more than ${READ_LIMITS.ledgerAnswerBytes} bytes`)
  await expect(failing.block(1)).rejects.toThrow(`more than ${READ_LIMITS.nodeAnswerBytes} bytes`)
})

test('[LM10] an answer of millions of empty objects is not parsed', async () => {
  const client = await clientOf((_, response) => response.end(`[${'{},'.repeat(2_500_000)}0]`), 20_000)
  await expect(client.status()).rejects.toThrow('too many values')
})

test('[LM10] a page of events that does not lead on is refused', async () => {
  const address = await serve((_, response) => response.end(JSON.stringify({ events: [{ seq: 5 }], previous: 5 })))
  const client = new AuthorityClient({ url: `http://${address}`, network: 'trade' as never, token: 't' })
  expect(await client.events('c1', 4)).toHaveLength(1)
  await expect(client.events('c1', 5)).rejects.toMatchObject({ code: 'PEER_MALFORMED' })
  await expect(client.eventsBefore('c1', 5)).rejects.toMatchObject({ code: 'PEER_MALFORMED' })
})

test('another program that answers 200 to everything counts as no node, and as no control plane', async () => {
  const other: RequestListener = (_, response) => response.end('{"ok":true}')
  const client = await clientOf(other, 1_000)
  const calls = [
    () => client.submit(Uint8Array.of(1)),
    () => client.submitBatch([Uint8Array.of(1)]),
    () => client.transaction('ab'.repeat(32) as never),
    () => client.block(1),
    () => client.blocks({ from: 1 }),
    () => client.query('record/a'),
    () => client.members(),
    () => client.status(),
    () => client.chainFacts(),
  ]
  for (const call of calls) await expect(call()).rejects.toThrow('not as a node does')
  const authority = new AuthorityClient({ url: `http://${await serve(other)}`, network: 'trade' as never, token: 't' })
  onTestFinished(() => authority.close())
  const pause = () => authority.operate('c1', 'pause', { why: 'test', dryRun: false })
  for (const call of [() => authority.status('c1'), () => authority.explain('c1'), pause])
    await expect(call()).rejects.toThrow('not that of a control plane')
})
