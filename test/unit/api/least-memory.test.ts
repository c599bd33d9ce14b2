import { encodeCanonical } from '@baton/shared/base/codec/cbor'
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import { expect, onTestFinished, test } from 'vitest'
import { BUDGET_MIB, limitsOf } from '../../../node-runtime/src/platform/memory-budget.ts'
import { createMemoryService } from './memory-service.ts'
import { startApi } from './start-api.ts'

const COUNT = 64
const BATCH = Array.from({ length: COUNT }, (_, at) => new Uint8Array(LIMITS.batchBytes / COUNT - 4).fill(at))

async function startLeast(chainGoesOn: Promise<void>) {
  const service = createMemoryService()
  let waiting = 0
  async function submit(...values: Parameters<typeof service.submit>) {
    waiting++
    await chainGoesOn
    return await service.submit(...values)
  }
  const options = { listen: { host: '127.0.0.1', port: 0 }, report() {}, refused() {} }
  const api = await startApi({ ...service, submit }, { ...options, memory: limitsOf(BUDGET_MIB.least) })
  onTestFinished(() => api.stop(0))
  const post = (batch: readonly Uint8Array[]) =>
    fetch(`http://127.0.0.1:${api.address.port}/v1/transactions/batch`, {
      method: 'POST',
      headers: { 'content-type': 'application/cbor' },
      body: encodeCanonical(batch) as NonNullable<RequestInit['body']>,
    })
  return { service, post, waiting: () => waiting }
}

test('[LM6] the least budget takes the largest batch whole, and tells the next client to wait until it is answered', async () => {
  const chain = Promise.withResolvers<void>()
  const { service, post, waiting } = await startLeast(chain.promise)
  const first = post(BATCH)
  await expect.poll(waiting).toBe(COUNT)
  const second = await post(BATCH)
  expect([second.status, second.headers.get('retry-after')]).toEqual([503, '1'])
  expect(await second.json()).toMatchObject({ error: 'BUSY' })
  chain.resolve()
  expect((await first).status).toBe(200)
  expect(Buffer.concat(service.submitted).equals(Buffer.concat(BATCH))).toBe(true)
  expect((await post(BATCH)).status).toBe(200)
})

test('[LM7] a batch fails as a whole only if the disk has room for none of its transactions', async () => {
  const { service, post } = await startLeast(Promise.resolve())
  const full = new BatonError('STORAGE_FULL', 'nearly full')
  service.failures.push(null, full, full, full)
  expect(await (await post(BATCH.slice(0, 2))).json()).toMatchObject({ results: [{ height: 1 }, { error: full.code }] })
  const refused = await post(BATCH.slice(2, 4))
  expect([refused.status, await refused.json()]).toMatchObject([507, { error: full.code, message: full.message }])
})
