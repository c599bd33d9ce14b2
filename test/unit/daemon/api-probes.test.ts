import { once } from 'node:events'
import { createServer as httpServer } from 'node:http'
import { type AddressInfo, createServer, type Server } from 'node:net'
import { expect, onTestFinished, test, vi } from 'vitest'
import { answersAt, probeApis } from '../../../node-runtime/src/daemon/mastership/api-probes.ts'
import { nameLookups } from '../../../node-runtime/src/platform/program/name-lookups.ts'
import { testNode } from '../../support/test-node.ts'

async function addressOf(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

test('[PL1] an HTTP server answers a probe, and sees no request', async () => {
  const requests: unknown[] = []
  const server = httpServer((request) => requests.push(request))
  expect([await answersAt(await addressOf(server), 30_000), requests]).toEqual([true, []])
})

test('[PL1] a port that accepts connections and reads nothing does not answer, nor does a closed one', async () => {
  const server = createServer({ pauseOnConnect: true, allowHalfOpen: true }, (socket) => socket.unref())
  const address = await addressOf(server)
  expect(await answersAt(address, 100)).toBe(false)
  server.close()
  expect(await answersAt(address, 30_000)).toBe(false)
})

test('[PL1, LM1] a probe finds a name as the links do', async () => {
  const address = await addressOf(httpServer())
  const found = vi.spyOn(nameLookups, 'addresses').mockResolvedValue([{ address: '127.0.0.1', family: 4 }])
  onTestFinished(() => found.mockRestore())
  expect(await answersAt(address.replace('127.0.0.1', 'master.invalid'), 30_000)).toBe(true)
})

/** A node that has reached the API of `other`, until a cut drops the packets. */
async function cutOff(role: 'leading' | 'following', relay?: string) {
  const way = { now: 0, isCut: false, hangs: false, relay: undefined as string | undefined }
  const members = ['own', 'other'].map((node) => ({ node, apiAddress: `${node}:1`, peerAddress: `${node}:2` }))
  const election = { view: { members, syncSet: ['own', 'other'] }, peers: new Map([['other', { linkUp: true }]]) }
  const job = vi.fn()
  const node = testNode({
    config: { node: 'own' },
    clock: { now: () => way.now },
    state: () => ({ election, guard: { role: { kind: role } } }),
    links: () => ({ open: () => [{ node: 'other', relay: way.relay }] }),
    job,
  })
  const unserved = probeApis(node, async (address) => (address === 'own:1' ? !way.hangs : !way.isCut))
  async function after(seconds: number) {
    for (const end = way.now + 1_000 * seconds; way.now < end;) {
      way.now += way.isCut ? 4_000 : 2_000
      await job.mock.calls[0]![1]()
    }
    return unserved()
  }
  await after(2)
  Object.assign(way, { isCut: true, relay })
  return { way, after }
}

test('[PL1] an API counts as silent from the second probe on, and for ten minutes', async () => {
  const { after } = await cutOff('following')
  expect([await after(4), await after(4), await after(588), await after(4)]).toEqual([[], ['other'], ['other'], []])
})

test('[PL1, RL5] over a relay, no node blames the other, and a master still finds that its own API hangs', async () => {
  const [standby, master] = [await cutOff('following', 'relay:1'), await cutOff('leading', 'relay:1')]
  expect([await standby.after(60), await master.after(60)]).toEqual([[], []])
  master.way.hangs = true
  expect(await master.after(12)).toEqual(['own'])
})

test('[PL1, PL3] after a cut, a master holds its standby back for longer than that one blames it', async () => {
  const [standby, master] = [await cutOff('following'), await cutOff('leading')]
  for (const { way, after } of [standby, master]) {
    await after(30)
    way.isCut = false
  }
  expect([await standby.after(2), await master.after(10), await master.after(2)]).toEqual([[], ['other'], []])
})
