import { expect, test } from 'vitest'
import { ReadyConnections } from '../../../node-runtime/src/client/ready-connections.ts'

function standby() {
  const node = { probes: 0, answer: () => Promise.resolve() }
  const ready = new ReadyConnections(() => {
    node.probes += 1
    return node.answer()
  })
  /** How many connections are used at once at each of these times. */
  async function probesAt(openCalls: number, ...times: number[]): Promise<number[]> {
    const counts = []
    for (const now of times) {
      node.probes = 0
      ready.keep(openCalls, now)
      await new Promise(setImmediate)
      counts.push(node.probes)
    }
    return counts
  }
  return { node, ready, probesAt }
}

test('an idle client keeps one connection, and uses it before the pool would close it', async () => {
  expect(await standby().probesAt(0, 0, 100, 19_999, 20_000)).toEqual([1, 0, 0, 1])
})

test('connections are added one at a time, up to four for each open call, and to 16 at most', async () => {
  expect(await standby().probesAt(1, 0, 99, 100, 200, 300, 400, 500, 20_400)).toEqual([1, 0, 2, 3, 4, 5, 0, 5])
  const often = Array.from({ length: 20 }, (_, at) => at * 100)
  expect((await standby().probesAt(1_000, ...often)).slice(14)).toEqual([15, 16, 0, 0, 0, 0])
})

test('a node that gets calls, hangs or has failed is left alone, and after a failure the count begins again', async () => {
  const [used, hanging, failing] = [standby(), standby(), standby()]
  used.ready.used(0)
  expect(await used.probesAt(1, 100, 20_000)).toEqual([0, 1])
  hanging.node.answer = () => new Promise(() => {})
  expect(await hanging.probesAt(1, 0, 100, 19_999)).toEqual([1, 0, 0])
  await failing.probesAt(1, 0)
  failing.node.answer = () => Promise.reject(new Error('refused'))
  expect(await failing.probesAt(1, 100, 200, 20_100)).toEqual([2, 0, 1])
})
