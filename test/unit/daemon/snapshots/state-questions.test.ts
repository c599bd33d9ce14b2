import type { Height, NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { StateQuestions } from '../../../../node-runtime/src/daemon/chain/snapshots/state-questions.ts'
import { testNode } from '../../../support/test-node.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

const [ASKED, OTHER] = ['c1-a', 'c1-b'] as [NodeId, NodeId]

test.each([
  ['while its answer keeps arriving, up to a bound', ASKED, LIMITS.fetchMs + LIMITS.stateAnswerMs - 1_000],
  ['no longer for what another peer sends', OTHER, LIMITS.stateAnswerMs],
])('[FL3] a node waits for a page %s', async (_, sender, expectedMs) => {
  const node = testNode({ send: () => true })
  const questions = new StateQuestions(node)
  const since = performance.now()
  const waited = questions.ask(ASKED, 'head', 0 as Height).catch(() => performance.now() - since)
  for (let ms = 0; ms < 2 * LIMITS.fetchMs; ms += 1_000) {
    await vi.advanceTimersByTimeAsync(1_000)
    node.emit('arriving', sender, 'background')
  }
  expect(await waited).toBe(expectedMs)
})
