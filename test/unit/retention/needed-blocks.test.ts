import type { ClusterId, Height, Instant, NodeId } from '@baton/shared/base/ids'
import { firstNeeded, KnownCopies } from '@baton/shared/core/chain/retention/needed-blocks'
import type { Keeping } from '@baton/shared/formats/peer-messages'
import { expect, test } from 'vitest'

const [REPORT_MS, REMEMBER_MS, HOUR_MS] = [5, 100, 1_000]
const PEER = 'c2-n1' as NodeId
const NEEDS = { flushed: 90, unarchived: 80, neededByPeers: 70, firstWithoutCopy: 60, isDiskShort: false }

const at = (ms: number) => ms as Instant
function keeping(height: number, lasts: boolean): Keeping {
  return { t: 'keeping', first: 1 as Height, height: height as Height, drops: !lasts, lasts, archived: null }
}
function knownCopies(needsCopy = true): KnownCopies {
  return new KnownCopies(
    { own: () => keeping(50, false), needsCopy, reportMs: REPORT_MS, rememberMs: REMEMBER_MS },
    at(0),
  )
}

test('[RT6] the copy of a peer counts for a bounded time after its link has closed, and then the alert begins', () => {
  const known = knownCopies()
  known.record(PEER, 'c2' as ClusterId, keeping(30, true))
  known.linkClosed(PEER, at(10))
  known.linkClosed(PEER, at(20))
  const after = (ms: number) => {
    known.forgetLostPeers(at(10 + ms))
    return [known.firstWithoutCopy(), known.checkLastCopy(at(10 + ms))]
  }
  expect(after(REMEMBER_MS)).toEqual([31, false])
  expect(after(REMEMBER_MS + 1)).toEqual([1, false])
  expect(after(REMEMBER_MS + REPORT_MS)).toEqual([1, true])
})

test('[RT6] the word of other members counts only as far as more than f voters give it', () => {
  const voters = ['c1', 'c2', 'c3', 'c4'] as ClusterId[]
  const terms = { own: () => keeping(50, false), needsCopy: true, reportMs: REPORT_MS, rememberMs: REMEMBER_MS }
  const known = new KnownCopies({ ...terms, members: () => ({ own: voters[0]!, voters }) }, at(0))
  const after = (node: string, height: number) => {
    known.record(node as NodeId, node.split('-')[0] as ClusterId, keeping(height, true))
    return [known.firstWithoutCopy(), known.checkLastCopy(at(REPORT_MS))]
  }
  for (const node of ['c2-n1', 'c2-n2', 'observer-n1']) expect(after(node, 1e9), node).toEqual([1, true])
  expect(after('c3-n1', 30)).toEqual([31, false])
  expect(after('c1-n2', 40)).toEqual([41, false])
})

test('[RT6] a node that may drop the last copy neither waits nor warns', () => {
  const known = knownCopies(false)
  expect([known.firstWithoutCopy(), known.checkLastCopy(at(HOUR_MS))]).toEqual([Number.POSITIVE_INFINITY, false])
})

test('[RT6, AR1, RT7] a short disk ends only the wait for a peer: the last copy stays, and what is not flushed or not archived', () => {
  expect(firstNeeded({ ...NEEDS, isDiskShort: true })).toBe(NEEDS.firstWithoutCopy)
  const copied = { ...NEEDS, firstWithoutCopy: Number.POSITIVE_INFINITY }
  expect(firstNeeded(copied)).toBe(NEEDS.neededByPeers)
  expect(firstNeeded({ ...copied, isDiskShort: true })).toBe(NEEDS.unarchived)
  expect(firstNeeded({ ...copied, isDiskShort: true, flushed: 75 })).toBe(75)
})
