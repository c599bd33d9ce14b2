import type { NodeId } from '@baton/shared/base/ids'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { Sources } from '../../../../node-runtime/src/daemon/chain/snapshots/sources.ts'
import { testNode } from '../../../support/test-node.ts'

const [NEAR, FAR] = ['near', 'far'] as [NodeId, NodeId]
function sourcesOf(...nodes: NodeId[]): Sources {
  const open = () => nodes.map((node) => ({ node, protocol: 7, certificate: { site: node } }))
  return new Sources(testNode({ config: { site: NEAR }, links: () => ({ open }) }), { firstMs: 1_000, mostMs: 4_000 })
}

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

test('[HI2] the pause of a peer doubles up to its limit, and begins anew when the peer has served', () => {
  const sources = sourcesOf(NEAR)
  const pauseAfterFailure = () => {
    sources.failed(NEAR, 'it does not answer')
    let ms = 0
    for (; sources.next() === undefined; ms += 500) vi.advanceTimersByTime(500)
    return ms
  }
  expect([1, 2, 3, 4].map(pauseAfterFailure)).toEqual([1_000, 2_000, 4_000, 4_000])
  sources.served(NEAR)
  expect(pauseAfterFailure()).toBe(1_000)
})

test('[HI2] a peer whose failures take longer than its pause keeps no other from its turn', () => {
  const sources = sourcesOf(FAR, NEAR)
  const asked = [1, 2, 3, 4].map(() => {
    const peer = sources.next()!
    sources.failed(peer, 'it does not answer')
    vi.advanceTimersByTime(5_000)
    return peer
  })
  expect(asked).toEqual([NEAR, FAR, NEAR, FAR])
  expect(sources.obstacle).toBe('near: it does not answer; far: it does not answer')
})
