import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { LIMITS } from '@baton/shared/base/limits'
import { expect, onTestFinished, test } from 'vitest'
import { OpenRequests } from '../../../node-runtime/src/api/open-requests.ts'
import { limitPipelining } from '../../../node-runtime/src/api/pipelining.ts'
import { DEFAULT_LIMITS } from '../../../node-runtime/src/platform/memory-budget.ts'

const from = (remoteAddress: string) => ({ socket: { remoteAddress }, headers: {}, method: 'POST' }) as IncomingMessage

test('[API10] request bodies use limited memory, and release it once', () => {
  const open = new OpenRequests()
  const [first, second] = [open.body(from('a')), open.body(from('a'))]
  expect(first.take(DEFAULT_LIMITS.bodyBytes - 1)).toBe(true)
  expect([second.take(2), second.take(1)]).toEqual([false, true])
  first.release()
  first.release()
  expect(open.bodyBytes).toBe(1)
  expect(second.take(DEFAULT_LIMITS.bodyBytes - 1)).toBe(true)
  second.release()
  expect(open.bodyBytes).toBe(0)
})

test('[LM3] unfinished bodies that fill the memory leave room for another address, and give way to a smaller body of their own', () => {
  const reached: string[] = []
  const open = new OpenRequests((limit) => reached.push(limit))
  let isCut = false
  const slow = Object.assign(from('a'), { complete: false, destroy: () => (isCut = true) })
  expect(open.body(slow).take(DEFAULT_LIMITS.bodyBytes)).toBe(true)
  expect([open.body(from('a')).take(1), open.body(from('b')).take(LIMITS.transactionBytes), isCut]).toEqual([
    false,
    true,
    false,
  ])
  const small = Object.assign(from('a'), { headers: { 'content-length': '200' } })
  expect([open.body(small).take(200), isCut]).toEqual([true, true])
  expect([open.bodyBytes, reached]).toEqual([LIMITS.transactionBytes + 200, ['api-bodies', 'api-bodies']])
})

test('[LM3, LM6] unfinished bodies of one address give way to the largest batch of another, and finished ones do not', () => {
  const open = new OpenRequests()
  const large = () => open.body(Object.assign(from('b'), { headers: { 'content-length': `${LIMITS.batchBytes}` } }))
  const held = Array.from({ length: 100 }, () => Object.assign(from('a'), { complete: true, destroy() {} }))
  for (const request of held) expect(open.body(request).take(Math.floor(DEFAULT_LIMITS.bodyBytes / 100))).toBe(true)
  expect(large().fits(LIMITS.batchBytes)).toBe(false)
  for (const request of held) request.complete = false
  expect(large().fits(LIMITS.batchBytes)).toBe(true)
  expect(open.bodyBytes).toBeGreaterThan(DEFAULT_LIMITS.bodyBytes / 2)
})

test('[API10] no long answer is created while clients have not read earlier ones; unread answers are discarded with their connection', async () => {
  const open = new OpenRequests()
  const server = createServer().listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1')
  client.write('GET / HTTP/1.1\r\nhost: x\r\n\r\n')
  const [request, response] = (await once(server, 'request')) as [IncomingMessage, ServerResponse]
  open.add(request, response)
  // No client reads this answer, so what does not fit into the socket buffers stays in memory.
  response.end(Buffer.alloc(DEFAULT_LIMITS.answerBytes + 24 * 1024 * 1024))
  expect(() => open.checkRoom('127.0.0.1')).toThrow('no memory left')
  // LM3: another address is still answered.
  expect(open.checkRoom('127.0.0.2')).toBeUndefined()
  client.destroy()
  await once(response, 'close')
  expect(open.size).toBe(0)
  await expect.poll(() => open.checkRoom('127.0.0.1')).toBeUndefined()
})

test('[API10] one packet cannot start more requests than a connection may have', async () => {
  let requests = 0
  const server = createServer(() => requests++).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  server.on('connection', (socket) => limitPipelining(socket, () => requests === 5))
  await once(server, 'listening')
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1')
  client.on('error', () => {})
  client.resume()
  client.write('GET / HTTP/1.1\r\nhost: x\r\n\r\n'.repeat(100))
  await once(client, 'close')
  expect(requests).toBe(5)
})
