import type { NodeSend } from '@baton/shared/core/node/io'
import type { NodeState } from '@baton/shared/core/node/state'
import type { MemberList } from '@baton/shared/formats/members/member-list'
import { expect, onTestFinished, test, vi } from 'vitest'
import { askForVote } from '../../../node-runtime/src/daemon/chain/transactions/activation.ts'
import type { Submissions } from '../../../node-runtime/src/daemon/chain/transactions/submissions.ts'
import { NODE } from '../../support/samples/fixed-network.ts'
import { startJobs, testNode } from '../../support/test-node.ts'
import { ADMIT, after, NEWCOMER, PROMOTE } from '../members/lists.ts'

test('[MB5] a node looks at its activation only while its cluster is promoted and has no vote', () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const { cluster } = NEWCOMER
  let members: MemberList
  const state = () =>
    ({
      chain: { members },
      config: { election: { cluster } },
      guard: { role: { kind: 'following' } },
    }) as unknown as NodeState
  const node = testNode({ state, identity: { keys: NODE } })
  askForVote(node, {} as Submissions)
  startJobs(node)
  const lists = [after(ADMIT), after(ADMIT, PROMOTE), after(ADMIT, PROMOTE, { kind: 'activate', cluster })]
  const timers = lists.map((list) => {
    members = list
    node.emit('output', { kind: 'executed' } as NodeSend)
    vi.advanceTimersToNextTimer()
    return vi.getTimerCount()
  })
  expect(timers).toEqual([0, 1, 0])
})
