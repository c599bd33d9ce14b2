import type { NodeState } from '@baton/shared/core/node/state'
import type { MemberList } from '@baton/shared/formats/members/member-list'
import { expect, onTestFinished, test, vi } from 'vitest'
import { Activation, type ActivationPorts } from '../../../node-runtime/src/daemon/chain/transactions/activation.ts'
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
  const activation = new Activation({ state, note: () => {} } as unknown as ActivationPorts)
  const lists = [after(ADMIT), after(ADMIT, PROMOTE), after(ADMIT, PROMOTE, { kind: 'activate', cluster })]
  const timers = lists.map((list) => {
    members = list
    activation.wake()
    vi.advanceTimersToNextTimer()
    return vi.getTimerCount()
  })
  expect(timers).toEqual([0, 1, 0])
})
