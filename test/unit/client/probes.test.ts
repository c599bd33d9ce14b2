/** The probes of several nodes on the web, with their watches and a simulated clock. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { Places } from '../../../node-runtime/src/client/places.ts'
import { SilenceWatch } from '../../../node-runtime/src/client/silence-watch.ts'
import { unlessAborted } from '../../../node-runtime/src/client/waiting.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

const ANSWER_MS = 20

/** A call waits at each node from the same moment, and all four places are taken. */
function watched(...areWell: boolean[]) {
  const places = new Places(4, true)
  const sent = { probes: 0 }
  const nodes = areWell.map((isWell) => {
    const answer = () => new Promise<'well'>((resolve) => isWell && setTimeout(resolve, ANSWER_MS, 'well'))
    const node = new SilenceWatch(() => {
      sent.probes += 1
      return places.probing((signal) => unlessAborted(answer(), signal))
    })
    node.answered(ANSWER_MS, true)
    node.watch(() => {})
    return node
  })
  while (places.take({ node: nodes.at(-1)! }));
  return { nodes, sent }
}

test('[API37] the probes of two frozen nodes do not make a healthy one silent', async () => {
  const { nodes } = watched(true, false, false)
  await vi.advanceTimersByTimeAsync(10_000)
  expect(nodes.map(({ isLost }) => isLost)).toEqual([false, true, true])
})

test('[API37] three frozen nodes get fewer than three probes a second', async () => {
  const { sent } = watched(false, false, false)
  await vi.advanceTimersByTimeAsync(10_000)
  expect(sent.probes).toBeLessThan(30)
})
