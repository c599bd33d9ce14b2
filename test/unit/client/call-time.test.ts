import { BatonError } from '@baton/shared/base/errors'
import { expect, onTestFinished, test, vi } from 'vitest'
import { BatonClient, type BatonClientOptions } from '../../../node-runtime/src/client/baton-client.ts'
import { CallTime } from '../../../node-runtime/src/client/call-time.ts'
import { Endpoint } from '../../../node-runtime/src/client/endpoint.ts'
import { GENESIS } from '../../support/samples/fixed-network.ts'
import { createMemoryService } from '../api/memory-service.ts'
import { startApi } from '../api/start-api.ts'

/** Longer than a test may take. */
const LIMIT_MS = 600_000
const BYTES = Uint8Array.of(1, 2, 3, 4)
const never = () => new Promise<never>(() => {})

/** The clock stands still unless the test moves it. */
function stopClock() {
  const now = vi.spyOn(performance, 'now').mockReturnValue(0)
  onTestFinished(() => now.mockRestore())
  return { leave: (ms: number) => void now.mockReturnValue(LIMIT_MS - ms) }
}

async function start(options: Partial<BatonClientOptions> = {}) {
  const service = createMemoryService()
  const api = await startApi(service, { listen: { host: '127.0.0.1', port: 0 }, report: () => {}, refused: () => {} })
  onTestFinished(() => api.stop(0))
  const url = `http://127.0.0.1:${api.address.port}`
  const client = new BatonClient({ urls: [url], attemptMs: LIMIT_MS / 2, retryForMs: LIMIT_MS, ...options })
  onTestFinished(() => client.close())
  return { service, client, url }
}

/** The node refuses just before the time of the call is over, and does not answer the next attempt. */
async function refusesThenHangs() {
  const { service, client } = await start()
  const clock = stopClock()
  service.submit = async () => {
    clock.leave(200)
    service.submit = () => {
      clock.leave(0)
      return never()
    }
    throw new BatonError('MEMPOOL_FULL', 'full')
  }
  return client
}

test('[API9] an attempt that the end of the call cuts short does not hide the error before it', async () => {
  const client = await refusesThenHangs()
  await expect(client.submit(BYTES)).rejects.toMatchObject({ code: 'MEMPOOL_FULL' })
})

test('[API9] nor does it hide the result of a transaction in a batch', async () => {
  const client = await refusesThenHangs()
  expect(await client.submitBatch([BYTES])).toMatchObject([{ ok: false, error: { code: 'MEMPOOL_FULL' } }])
})

test('[API9] a failed request for the notices of owners does not hide that a proof is invalid', async () => {
  const { service, client } = await start({ genesis: GENESIS, retryForMs: 0 })
  const { id } = await client.submit(BYTES)
  service.masters = () => {
    throw new BatonError('BUSY', 'later')
  }
  await expect(client.provenTransaction(id)).rejects.toMatchObject({ code: 'PROOF_INVALID' })
})

test('[API9] a pause that would leave no time for an attempt is not begun', async () => {
  const clock = stopClock()
  const time = new CallTime(LIMIT_MS, 1, undefined)
  clock.leave(100)
  expect([await time.pause(1), await time.pause(99), await time.pause(LIMIT_MS)]).toEqual([true, false, false])
})

test('[API10] a request that waits for a connection ends with its signal or its time, and gives up its place', async () => {
  const { service, url } = await start()
  const endpoint = new Endpoint(url, { connections: 1, attemptMs: LIMIT_MS })
  onTestFinished(() => endpoint.close())
  const { submit: accept } = service
  const { promise: released, resolve: release } = Promise.withResolvers<void>()
  service.submit = (bytes) => released.then(() => accept(bytes))
  const request = { method: 'POST', path: '/v1/transactions', body: BYTES, contentType: 'application/cbor' } as const
  const first = endpoint.request(request)
  const abort = new AbortController()
  const aborted = endpoint.request({ ...request, signal: abort.signal })
  abort.abort(new Error('enough'))
  await expect(aborted).rejects.toThrow('enough')
  await expect(endpoint.request({ ...request, withinMs: 1 })).rejects.toThrow('it took too long')
  release()
  await Promise.all([first, endpoint.request(request)])
  expect(service.submitted).toHaveLength(2)
})

test('[LM7] a call that finds one node full and another one silent reports the full disk', () => {
  const time = new CallTime(1_000, 1_000, undefined)
  for (const code of ['UNREACHABLE', 'STORAGE_FULL', 'UNREACHABLE'] as const) time.failed(new BatonError(code, code))
  expect(time.failure).toMatchObject({ code: 'STORAGE_FULL' })
})
