import type { ClusterId, Height, Instant, NodeId, SiteId, Token } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { type Cut, hearCut, NEW_WITNESS, type SplitHearing } from '@baton/shared/core/mastership/placement/witness'
import type { MemberList } from '@baton/shared/formats/members/member-list'
import { expect, test } from 'vitest'
import { founders, withObserver, without, withVoter } from '../../support/samples/member-lists.ts'

const TOKEN = { generation: 0, epoch: 1 } as Token
const OBSERVED = withObserver(founders(4), 5, 10)
const JOINED = withVoter(OBSERVED, 'c5', 20)

/** @param sites of the master and the standby of c1, c2 and so on. The sites do not reach each other, and x is preferred */
function split(members: MemberList, decided: number, sites: readonly string[], stranded = sites.map((_, at) => at)) {
  const nodes = sites.flatMap((own, at) =>
    [...own].map((site, n) => ({
      cluster: `c${at + 1}` as ClusterId,
      node: `c${at + 1}${site}` as NodeId,
      site: site as SiteId,
      isMaster: n === 0,
    })),
  )
  const masters = nodes.filter(({ isMaster }) => isMaster).map((one) => ({ ...one, ...TOKEN, recovering: false }))
  const linksAt = (site: SiteId) => nodes.filter((one) => one.site === site).map(({ node }) => node)
  let witness: SplitHearing = NEW_WITNESS
  const moves = new Set<string>()
  for (let now = 0; now <= LIMITS.splitWaitMs; now += LIMITS.splitWaitMs / 4) {
    for (const { cluster } of stranded.map((at) => masters[at]!)) {
      const voters = nodes.filter((one) => one.cluster === cluster).map((one) => ({ ...one, links: linksAt(one.site) }))
      const cut: Cut = { token: TOKEN, voters }
      const context = {
        now: now as Instant,
        members,
        decided: decided as Height,
        masters,
        preferredSite: 'x' as SiteId,
      }
      const heard = hearCut(witness, cluster, cut, context)
      witness = heard.witness
      if (heard.move !== null) moves.add(heard.move.to)
    }
  }
  return { moves: [...moves], witness }
}

test('[MB26] an observer does not complete a side, and follows the side of the voters', () => {
  expect(split(OBSERVED, 15, ['xy', 'xy', 'y', 'y', 'xy']).moves).toEqual(['c1y', 'c2y', 'c5y'])
  expect(split(OBSERVED, 15, ['x', 'x', 'y', 'y', 'xy']).moves).toEqual([])
})

test('[MB26] an observer that is cut off alone moves, and leaves no choice for which voters would wait', () => {
  const { moves, witness } = split(OBSERVED, 15, ['y', 'y', 'y', 'y', 'xy'], [4])
  expect(moves).toEqual(['c5y'])
  expect(witness.choice).toBeNull()
})

test('[MB26] once a newcomer votes, three of the five are no side', () => {
  expect(split(JOINED, 19, ['xy', 'xy', 'yx', 'y', 'y']).moves).toEqual(['c1y', 'c2y'])
  expect(split(JOINED, 19, ['x', 'x', 'yx', 'y', 'y']).moves).toEqual([])
})

test('[MB26] around a change, a side of both sets comes before the preferred site, and a side of either set before none', () => {
  const left = without(JOINED, 'c5', 30)
  const sites = ['xy', 'xy', 'yx', 'y', 'y']
  expect(split(left, 28, sites).moves).toEqual(['c1y', 'c2y'])
  expect(split(left, 29, sites, [0, 1, 2, 3]).moves).toEqual(['c3x'])
  expect(split(JOINED, 18, ['x', 'x', 'yx', 'y', 'y']).moves).toEqual(['c3x'])
})
