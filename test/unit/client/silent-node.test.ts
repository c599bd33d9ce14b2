import { setTimeout as sleep } from 'node:timers/promises'
import { BatonError } from '@baton/shared/base/errors'
import { expect, onTestFinished, test, vi } from 'vitest'
import { BatonClient, type BatonClientOptions } from '../../../node-runtime/src/client/baton-client.ts'
import { Endpoint } from '../../../node-runtime/src/client/endpoint.ts'
import { SharedAddress } from '../../../node-runtime/src/client/shared-address.ts'
import { balancerOf } from '../../support/connections/balancer.ts'
import { openWire } from '../../support/connections/wire.ts'
import { createMemoryService } from '../api/memory-service.ts'
import { startApi } from '../api/start-api.ts'

/** Longer than a test may take: no call here can pass by waiting for its time limit. */
const ATTEMPT_MS = 600_000

let serial = 0
const transaction = () => new TextEncoder().encode(`transaction ${serial++}`)

async function startNode(name: string) {
  const service = createMemoryService(name)
  const api = await startApi(service, {
    listen: { host: '127.0.0.1', port: 0 },
    report: () => {},
    refused: () => {},
    node: name,
  })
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

/** Keeps each write at this node for so long. */
function slowDown({ service }: Awaited<ReturnType<typeof startNode>>, ms: number): void {
  const { submit: accept } = service
  service.submit = (bytes) => sleep(ms).then(() => accept(bytes))
}

test('[API9] a node that is slow from the start keeps its calls, and no other node gets them', async () => {
  const { nodes, submit, counts } = await start()
  slowDown(nodes[0], 2_000)
  await submit(10)
  expect(counts()).toEqual([10, 0, 0])
})

test.each(['submit', 'submitBatch'])(
  '[API34] a late %s also goes to the next node, where the calls then stay',
  async (call) => {
    const { nodes, client, counts } = await start()
    const write = () => (call === 'submit' ? client.submit(transaction()) : client.submitBatch([transaction()]))
    await write()
    nodes[0].service.submit = () => new Promise(() => {})
    await write()
    expect(counts()).toEqual([1, 1, 0])
    expect(await client.status()).toMatchObject({ node: 'c1-n2' })
  },
)

test('[API34, API32] a refusal is not certain when a copy of its batch may have been executed', async () => {
  const { nodes, client } = await start()
  await client.submitBatch([transaction()])
  const refusals = (...refuses: boolean[]) =>
    refuses.map((is) => (is ? new BatonError('TRANSACTION_REJECTED', 'no') : null))
  slowDown(nodes[0], 1_000)
  nodes[0].service.failures.push(...refusals(true, true))
  nodes[1].service.failures.push(...refusals(false, true))
  const [first] = await client.submitBatch([transaction(), transaction()], { retryForMs: 1_100 })
  expect(first).not.toMatchObject({ error: { code: 'TRANSACTION_REJECTED' } })
})

test('[API34] the refusal of a copy does not end a write, and few writes of an overloaded node get a copy', async () => {
  const { nodes, submit, counts } = await start()
  await submit(1)
  slowDown(nodes[0], 2_000)
  nodes[1].service.failures.push(...Array.from({ length: 50 }, () => new BatonError('TRANSACTION_REJECTED', 'no')))
  await submit(50)
  expect(counts()).toEqual([51, 20, 0])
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

test('[API9] calls leave a node that says that it is cut off, and return when it no longer is', async () => {
  const { nodes, submit, counts } = await start({ route: 'turn' })
  await submit(3)
  const { service } = nodes[0]
  const { submit: accept } = service
  let held = 0
  service.cutOff = true
  service.submit = () => new Promise(() => held++)
  await submit(3)
  await submit(6)
  expect(held).toBe(1)
  Object.assign(service, { cutOff: false, submit: accept })
  await expect.poll(() => submit(1).then(() => counts()[0])).toBeGreaterThan(1)
})

test('[API9] while all nodes are cut off, each gets a call once, and the first answer counts', async () => {
  const { nodes, submit } = await start()
  const { promise: mended, resolve: mend } = Promise.withResolvers<void>()
  const asked: string[] = []
  let probes = 0
  for (const { service } of nodes) {
    const { submit: accept } = service
    service.stale = () => (++probes > 0 ? 'cut-off' : null)
    service.submit = (bytes) => {
      asked.push(service.status().node)
      return mended.then(() => accept(bytes))
    }
  }
  const submitted = submit(1)
  await expect.poll(() => probes).toBeGreaterThan(9)
  mend()
  await submitted
  expect(asked).toEqual(['c1-n1', 'c1-n2', 'c1-n3'])
})

test('[API9] a write that waits at a silent master goes to a standby that is still cut off', async () => {
  const [master, standby] = await Promise.all([startNode('c1-n1'), startNode('c1-n2')])
  const client = new BatonClient({ urls: [standby.wire.address, master.wire.address], attemptMs: ATTEMPT_MS })
  onTestFinished(() => client.close())
  const { submit: accept } = standby.service
  standby.service.cutOff = true
  standby.service.submit = () => new Promise(() => {})
  await client.submit(transaction())
  master.wire.cut('there', 'back')
  standby.service.submit = accept
  await client.submit(transaction())
  expect([master, standby].map(({ service }) => service.submitted.length)).toEqual([1, 1])
})

test('[API9] a node that has failed gets no call until it has answered a probe', async () => {
  const { nodes, submit, counts } = await start({ route: 'turn' })
  const [{ service }] = nodes
  service.failures.push(new BatonError('BUSY', 'later'))
  let callsAtProbe: number | null = null
  service.stale = () => {
    if (service.failures.length === 0) callsAtProbe ??= service.submitted.length
    return null
  }
  await expect.poll(() => submit(1).then(() => counts()[0])).toBeGreaterThan(1)
  expect(callsAtProbe).toBe(1)
})

test('[API10] the search for masters goes on past silent nodes', async () => {
  const { nodes, client } = await start({ route: 'masters' })
  for (const { wire } of nodes.slice(0, 2)) wire.cut('there', 'back')
  const asked = vi.spyOn(nodes[2].service, 'masters')
  await client.masters()
  expect(asked).toHaveBeenCalledOnce()
})

test('[API10] an aborted call ends also while its connection is being made', async () => {
  const { nodes } = await start()
  nodes[0].wire.cut('there', 'back')
  const endpoint = new Endpoint(`https://${nodes[0].wire.address}`, { connections: 1, attemptMs: ATTEMPT_MS })
  onTestFinished(() => endpoint.close())
  const signal = AbortSignal.timeout(50)
  const error = await endpoint.request({ method: 'GET', path: '/health', signal }).catch((error: BatonError) => error)
  expect((error as BatonError).cause).toBe(signal.reason)
})

async function behindOneAddress(count: number) {
  const nodes = await Promise.all(['c1-n1', 'c1-n2', 'c1-n3'].slice(0, count).map(startNode))
  const client = new BatonClient({
    urls: [await balancerOf(nodes.map(({ wire }) => wire.address))],
    attemptMs: ATTEMPT_MS,
  })
  onTestFinished(() => client.close())
  return { nodes, client }
}

test.each([
  ['has answered', 1],
  ['was silent from the start', 0],
])('[API9] behind one address, reads and writes leave a silent node that %s', async (_, before) => {
  const { nodes, client } = await behindOneAddress(3)
  if (before > 0) await client.submit(transaction())
  nodes[0]!.wire.cut('there', 'back')
  await client.submit(transaction())
  const names = await Promise.all(Array.from({ length: 9 }, async () => (await client.status()).node))
  expect(names).not.toContain('c1-n1')
})

test('[API9] a single node that is slow gets no transaction twice', async () => {
  const { nodes, client } = await behindOneAddress(1)
  const { service } = nodes[0]!
  const { submit: accept } = service
  const submit = vi.spyOn(service, 'submit').mockImplementation((bytes) => sleep(1_300).then(() => accept(bytes)))
  await client.submit(transaction())
  expect(submit).toHaveBeenCalledOnce()
})

test('[API9] a repetition that reaches a dead node does not end a request that is only slow', async () => {
  const shared = new SharedAddress(() => {})
  for (const node of ['c1-n1', 'c1-n2']) shared.answeredBy(node)
  const slow = Promise.withResolvers<string>()
  const dead = () => {
    setImmediate(slow.resolve, 'answer')
    return Promise.reject(new Error('refused'))
  }
  const send = vi.fn<() => Promise<string>>(dead).mockReturnValueOnce(slow.promise)
  const { signal } = new AbortController()
  expect(await shared.first('GET', send, { signal, mayProbe: false, onRepeat: undefined })).toBe('answer')
})

test('[API32] behind one address, the refusal of a repetition leaves the outcome unknown', async () => {
  const { nodes, client } = await behindOneAddress(2)
  const refusal = new BatonError('TRANSACTION_REJECTED', 'QUOTA: used up')
  let tries = 0
  for (const { service } of nodes)
    service.submit = () => (tries++ === 0 ? new Promise(() => {}) : Promise.reject(refusal))
  await expect(client.submit(transaction())).rejects.toMatchObject({ code: 'NOT_HELD' })
})
