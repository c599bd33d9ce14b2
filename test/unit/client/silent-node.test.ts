import { setTimeout as sleep } from 'node:timers/promises'
import { BatonError } from '@baton/shared/errors'
import { expect, onTestFinished, test } from 'vitest'
import { BatonClient, type BatonClientOptions } from '../../../node-runtime/src/client/baton-client.ts'
import { openWire } from '../../support/connections/wire.ts'
import { createMemoryService } from '../api/memory-service.ts'
import { startApi } from '../api/start-api.ts'

/** Longer than a test may take: no call here can pass by waiting for its time limit. */
const ATTEMPT_MS = 600_000

let serial = 0
const transaction = () => new TextEncoder().encode(`transaction ${serial++}`)

async function startNode(name: string) {
  const service = createMemoryService(name)
  const api = await startApi(service, { listen: { host: '127.0.0.1', port: 0 }, report: () => {}, refused: () => {} })
  onTestFinished(() => api.stop(0))
  return { service, wire: await openWire(api.address.port) }
}

async function start(options: Partial<BatonClientOptions> = {}) {
  const nodes = await Promise.all([startNode('c1-n1'), startNode('c1-n2'), startNode('c1-n3')])
  const client = new BatonClient({ urls: nodes.map(({ wire }) => wire.address), attemptMs: ATTEMPT_MS, ...options })
  onTestFinished(() => client.close())
  const submit = (count: number) => Promise.all(Array.from({ length: count }, () => client.submit(transaction())))
  return { nodes, client, submit, counts: () => nodes.map(({ service }) => service.submitted.length) }
}

test('[API9] all calls leave a silent node, also those that wait for a connection, and later ones do not go there', async () => {
  const { nodes, submit, counts } = await start({ connections: 2 })
  await submit(1)
  nodes[0].wire.cut('back')
  await submit(10)
  await submit(5)
  expect(counts()).toEqual([1 + 2, 15, 0])
})

test('[API9] a client leaves nodes that were silent from the start, for reads too', async () => {
  const { nodes, client } = await start()
  for (const { wire } of nodes.slice(0, 2)) wire.cut('there', 'back')
  expect(await client.status()).toMatchObject({ node: 'c1-n3' })
  expect(await client.transactionState('ab'.repeat(32) as never)).toBe('unknown')
})

test('[API9] a node that is only slow keeps its calls, and no other node gets them', async () => {
  const { nodes, submit, counts } = await start()
  await submit(3)
  const { service } = nodes[0]
  const { submit: accept } = service
  service.submit = (bytes) => sleep(2_000).then(() => accept(bytes))
  await submit(10)
  expect(counts()).toEqual([13, 0, 0])
})

test('[API9] the first answer counts, also that of the node which had seemed silent', async () => {
  const { nodes, client, submit } = await start()
  await submit(1)
  const [first, second] = nodes
  const { promise: hedged, resolve } = Promise.withResolvers<void>()
  const { submit: accept } = first.service
  first.service.submit = (bytes) => {
    // The probe is lost, and the answer to this call can still pass.
    first.wire.cut('there')
    return hedged.then(() => accept(bytes))
  }
  second.service.submit = () => {
    resolve()
    return new Promise(() => {})
  }
  expect(await client.submit(transaction())).toMatchObject({ height: 2 })
})

test('[API9] a call that waits at a silent node goes on when the next node refuses it for now', async () => {
  const { nodes, submit, counts } = await start()
  nodes[0].wire.cut('there', 'back')
  nodes[1].service.failures.push(new BatonError('NOT_MASTER', 'not here'))
  await submit(1)
  expect(counts()).toEqual([0, 1, 1])
})

test('[API9] a refusal of the transaction itself ends the call, although the silent node has it too', async () => {
  const { nodes, submit } = await start()
  nodes[0].wire.cut('there', 'back')
  nodes[1].service.failures.push(new BatonError('TRANSACTION_SIGNATURE', 'wrong'))
  await expect(submit(1)).rejects.toMatchObject({ code: 'TRANSACTION_SIGNATURE' })
})

test('[API9] a silent node gets calls again when it answers', async () => {
  const { nodes, submit, counts } = await start({ route: 'turn', attemptMs: 3_000 })
  nodes[0].wire.cut('there', 'back')
  await submit(3)
  nodes[0].wire.mend()
  await expect.poll(() => submit(1).then(() => counts()[0])).toBeGreaterThan(0)
})

test('[API9] with `connections: 0`, the number of connections has no limit', async () => {
  const { submit, counts } = await start({ connections: 0 })
  await submit(3)
  expect(counts()).toEqual([3, 0, 0])
})
