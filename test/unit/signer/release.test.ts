/** SG13: after which signature the key may leave a cluster. The model and the simulator try the orders of stops. */
import type { NodeId, Token } from '@baton/shared/base/ids'
import {
  decideRelease,
  type ReleaseFacts,
  type StoredSignState,
  stopsLast,
} from '@baton/shared/core/mastership/signer/release'
import { expect, test } from 'vitest'

const at = (height: number) => ({ height, round: 0, step: 'precommit' }) as const
const state = (height: number, lost = false) => ({ last: at(height), lost })
const after = (height: number) => ({ kind: 'continue-after', place: at(height) })

function decide(others: readonly (StoredSignState | null)[], more: Partial<ReleaseFacts> = {}) {
  const named = new Map(others.map((one, index) => [`n${index + 2}` as NodeId, one]))
  return decideRelease({ own: state(15), hasStoppedLast: false, others: named, declared: null, ...more })
}

test('[SG13] a node that has not stopped last needs the state of every other node, and takes the highest', () => {
  expect(decide([state(19), null])).toEqual({ kind: 'unknown-states', nodes: ['n3'] })
  expect([decide([state(19), state(18)]), decide([null, null], { hasStoppedLast: true })]).toEqual([
    after(19),
    after(15),
  ])
})

test('[SG13] an operator can raise the height, and never lower it', () => {
  expect([17, 25].map((height) => decide([state(19), null], { declared: at(height) }))).toEqual([after(19), after(25)])
})

test('[SG13] a loss of the log counts until a later signature shows that it has ended', () => {
  expect([decide([state(19, true), state(19)]), decide([state(12, true), state(19)])]).toEqual([
    { kind: 'log-lost' },
    after(19),
  ])
})

test('[SG13] a master whose chain shows a vote that its log lacks does not stop last', () => {
  const token = { generation: 0, epoch: 1 } as Token
  const master = { token, standbys: [], othersCanRecover: true, stopped: new Map([['n2' as NodeId, token]]) }
  expect([false, true].map((seesLaterVote) => stopsLast({ ...master, seesLaterVote }))).toEqual([true, false])
})

test('[SG13] a master does not stop last before its standby, which may sign alone', () => {
  const token = { generation: 0, epoch: 1 } as Token
  const master = { token, standbys: ['n2' as NodeId], othersCanRecover: false, seesLaterVote: false }
  expect(['n3', 'n2'].map((node) => stopsLast({ ...master, stopped: new Map([[node as NodeId, token]]) }))).toEqual([
    false,
    true,
  ])
})
