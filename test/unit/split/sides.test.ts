import type { ClusterId, NodeId, SiteId } from '@baton/shared/base/ids'
import { bestSide, type Voter, votingTogether } from '@baton/shared/core/mastership/placement/sides'
import { expect, test } from 'vitest'

/** Each text is a cluster: the site of its master, then those of its standbys. A node is named by cluster and site, such as `2y`. */
function votersOf(clusters: readonly string[], cut: readonly string[] = ['xy']): Voter[] {
  const nodes = clusters.flatMap((sites, at) =>
    [...sites].map((site, place) => ({
      cluster: `c${at + 1}` as ClusterId,
      node: `${at + 1}${site}` as NodeId,
      site: site as SiteId,
      isMaster: place === 0,
    })),
  )
  const reach = (a: string, b: string) => !cut.includes(a + b) && !cut.includes(b + a)
  return nodes.map((one) => ({
    ...one,
    links: nodes.filter((other) => reach(one.site, other.site)).map(({ node }) => node),
  }))
}

const names = (side: readonly Voter[] | null) =>
  side
    ?.map(({ node }) => node)
    .sort()
    .join(' ') ?? null

test.each([
  ['the first cluster breaks a tie', ['yx', 'xy', 'xy', 'yx'], null, '1y 2y 3y 4y'],
  ['the preferred site comes before the first cluster', ['yx', 'xy', 'xy', 'yx'], 'x', '1x 2x 3x 4x'],
  ['the preferred site comes before size', ['xy', 'xy', 'yx', 'y'], 'x', '1x 2x 3x'],
  ['the larger side wins', ['xy', 'xy', 'yx', 'y'], null, '1y 2y 3y 4y'],
  ['fewer moves win', ['xy', 'yx', 'yx', 'yx'], null, '1y 2y 3y 4y'],
  ['a site that reaches both belongs to the chosen side', ['xy', 'xy', 'z', 'yx'], 'y', '1y 2y 3z 4y'],
  ['without a quorum there is no side', ['x', 'x', 'y', 'y'], 'x', null],
])('[SP2] %s', (_what, clusters, preferred, side) => {
  expect(names(bestSide(votersOf(clusters), 3, preferred as SiteId | null))).toBe(side)
})

test('[SP2] masters that a single one links do not vote together', () => {
  expect(votingTogether(votersOf(['x', 'x', 'x', 'z', 'y', 'y', 'y']), 5)).toEqual([])
})

test('[SP3] a link that only one end reports does not count, so a liar cannot make up a side', () => {
  const voters = votersOf(['x', 'x', 'y', 'y'])
  const all = voters.map(({ node }) => node)
  expect(
    bestSide(
      voters.map((one) => (one.node === '3y' ? { ...one, links: all } : one)),
      3,
      null,
    ),
  ).toBe(null)
})

test('[SP3] a liar that denies some of its links takes no other cluster off the side', () => {
  const voters = votersOf(['xy', 'xy', 'yx', 'yx'])
  const lying = voters.map((one) => (one.cluster === 'c1' ? { ...one, links: ['2x', '2y'] as NodeId[] } : one))
  expect(names(bestSide(lying, 3, 'x' as SiteId))).toBe('2x 3x 4x')
})
