import type { ClusterId, Height, Instant, NodeId, Token } from '@baton/shared/base/ids'
import { hearCut, NEW_WITNESS } from '@baton/shared/core/mastership/placement/witness'
import { expect, test } from 'vitest'
import { founders } from '../../support/samples/member-lists.ts'

const TOKEN = { generation: 0, epoch: 1 } as Token
const [C1, C2] = ['c1', 'c2'] as ClusterId[] as [ClusterId, ClusterId]
const MASTERS = [C1, C2].map((cluster) => ({ cluster, node: `${cluster}-n1` as NodeId, ...TOKEN, recovering: false }))

/**
 * The time of the first move of c1, whose master never reaches c2.
 * @param reachedAt the nodes of c2 with which the standby reports a link; null: it reports none as missing
 */
function movedAt(reachedAt: (now: number) => readonly string[] | null): number | null {
  let witness = NEW_WITNESS
  for (let now = 0; now < 20_000; now += 100) {
    const reached = reachedAt(now)
    const voters = [['c1-n2'], reached && ['c1-n1', ...reached]].map((links, at) => ({
      cluster: C1,
      node: `c1-n${at + 1}` as NodeId,
      site: null,
      isMaster: at === 0,
      links: links as NodeId[] | null,
    }))
    const context = { members: founders(2), decided: 9 as Height, masters: MASTERS, preferredSite: null }
    const heard = hearCut(witness, C1, { token: TOKEN, voters }, { ...context, now: now as Instant })
    if (heard.move !== null) return now
    witness = heard.witness
  }
  return null
}

test.each([
  ['names the lost links at once', 0],
  ['names them after the master', 100],
])('[SP2] when the master of another cluster returns, the wait begins again, with a standby that %s', (_, namedAt) => {
  const reachedAt = (now: number) => {
    if (now < namedAt) return null
    return [...(now >= 1_000 ? ['c2-n2'] : []), ...(now >= 4_000 ? ['c2-n1'] : [])]
  }
  expect(movedAt(reachedAt)).toBe(6_000)
})

test('[SP2] a link with that master that keeps breaking does not prevent the move', () => {
  expect(movedAt((now) => (now % 500 === 0 ? [] : ['c2-n1']))).toBe(2_100)
})
