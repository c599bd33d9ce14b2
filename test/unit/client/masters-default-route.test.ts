import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { BatonClient } from '../../../node-runtime/src/client/baton-client.ts'

async function serve(answer: () => unknown) {
  const server = createServer((_, response) => response.end(JSON.stringify(answer()))).listen(0, '127.0.0.1')
  const stop = () => server.close().closeAllConnections()
  onTestFinished(stop)
  await once(server, 'listening')
  return { apiAddress: `127.0.0.1:${(server.address() as AddressInfo).port}`, stop }
}

test('with the default route, masters() names the present master, and no call uses its address', async () => {
  let asked = 0
  const { apiAddress } = await serve(() => asked++)
  const credential = { grant: 'a.b.c', certificate: 'a.b.c' }
  const master = { cluster: 'c1', node: 'c1-a', generation: 0, epoch: 1, apiAddress, credential }
  const given = await serve(() => ({ masters: [master], nodes: [{ apiAddress }] }))
  const client = new BatonClient({ urls: [given.apiAddress], retryForMs: 100 })
  onTestFinished(() => client.close())
  expect(await client.masters()).toMatchObject([{ node: 'c1-a' }])
  Object.assign(master, { node: 'c1-b', epoch: 2 })
  expect(await client.masters()).toMatchObject([{ node: 'c1-b' }])

  given.stop()
  await client.masters()
  await expect(client.status()).rejects.toMatchObject({ code: 'UNREACHABLE' })
  await expect(client.transactionState('0'.repeat(64) as never)).rejects.toMatchObject({ code: 'UNREACHABLE' })
  expect(asked).toBe(0)
})
