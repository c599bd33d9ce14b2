import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { BatonError } from '@baton/shared/base/errors'
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import type { NodeStatus } from '../../../node-runtime/src/api/node-service.ts'
import { BatonClient } from '../../../node-runtime/src/client/baton-client.ts'
import { watchChain, withChain } from '../../../node-runtime/src/ledger-tools/submit/chain-notice.ts'

const WHY = '3 of 4 votes are needed, c2 and c3 do not vote'
let stands = true
const client = {
  status: async () => ({ chain: { stands: stands ? { why: WHY } : null } }) as unknown as NodeStatus,
}

beforeEach(() => {
  stands = true
  vi.useFakeTimers()
})
afterEach(() => void vi.useRealTimers())

test('a submission that waits because the chain has stalled says so once, with the missing members', async () => {
  const tally = { total: 9, skipped: 0, executed: 0, refused: 0, failed: 0 }
  const written: string[] = []
  stands = false
  const end = watchChain(client, tally, (text) => void written.push(text))
  await vi.advanceTimersByTimeAsync(20_000)
  expect(written).toEqual([])
  stands = true
  await vi.advanceTimersByTimeAsync(20_000)
  expect(written).toEqual([`the transactions wait, because the chain has stalled: ${WHY}\n`])
  end()
})

test('a submission that reaches no node says so once for each outage, also before and after a stall', async () => {
  const tally = { total: 9, skipped: 0, executed: 0, refused: 0, failed: 0 }
  const written: string[] = []
  const unreachable = new BatonError('UNREACHABLE', 'no answer from http://host')
  const status = vi.fn(client.status).mockRejectedValue(unreachable)
  const end = watchChain({ status }, tally, (text) => void written.push(text))
  await vi.advanceTimersByTimeAsync(20_000)
  const silence =
    'no node answers, and each request is tried again until --retry-for is over: no answer from http://host\n'
  // A wrong line of the input is no answer of a node.
  tally.failed += 1
  await vi.advanceTimersByTimeAsync(20_000)
  expect(written).toEqual([silence])
  tally.executed += 1
  await vi.advanceTimersByTimeAsync(20_000)
  expect(written).toEqual([silence, silence])
  status.mockResolvedValueOnce({ chain: { stands: null } } as NodeStatus)
  await vi.advanceTimersByTimeAsync(20_000)
  expect(written).toEqual([silence, silence, silence])
  status.mockImplementation(client.status)
  await vi.advanceTimersByTimeAsync(20_000)
  expect(written.slice(3)).toEqual([expect.stringContaining(WHY)])
  status.mockRejectedValue(unreachable)
  await vi.advanceTimersByTimeAsync(20_000)
  expect(written.slice(4)).toEqual([silence])
  end()
})

test('a submission that gives up names the missing members, and keeps its error code', async () => {
  const late = new BatonError('UNREACHABLE', 'no answer from http://host: it took too long')
  expect(await withChain(late, client, 'go on')).toMatchObject({
    code: 'UNREACHABLE',
    message: expect.stringContaining(WHY),
  })
  const own = new BatonError('BAD_REQUEST', 'no key was given')
  expect(await withChain(own, client, 'go on')).toBe(own)
  stands = false
  expect(await withChain(late, client, 'go on')).toBe(late)
})

async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

test('a submission that gives up learns of the stall from a node that answers, although the first one is down', async () => {
  vi.useRealTimers()
  const down = await serve((request) => request.socket.destroy())
  const up = await serve((_, response) => {
    response.setHeader('content-type', 'application/json')
    response.end(JSON.stringify({ node: 'c1-n2', chain: { stands: { why: WHY } } }))
  })
  const real = new BatonClient({ urls: [down, up] })
  onTestFinished(() => real.close())
  const error = await withChain(new BatonError('UNREACHABLE', 'no answer'), real, 'go on')
  expect(error).toMatchObject({ message: expect.stringContaining(WHY) })
})
