import { describe, expect, test } from 'vitest'
import type { Fault, SwitchFigures } from '../../../node-runtime/src/trial/demo/figures.ts'
import {
  plannedFigures,
  plannedProblems,
  requestsDuring,
} from '../../../node-runtime/src/trial/demo/planned-figures.ts'
import type { LoggedVote } from '../../../node-runtime/src/trial/local-network/checker/evidence.ts'

const PLANNED: Fault = {
  case: 'planned',
  atMs: 100,
  healedAtMs: 200,
  lostMasters: [{ cluster: 'c2', epoch: 4 }],
  planned: true,
}
const ENDING = PLANNED.lostMasters[0]!

function vote(height: number, epoch: number, changes: Partial<LoggedVote> = {}): LoggedVote {
  return {
    cluster: 'c2',
    generation: 0,
    epoch,
    height,
    round: 0,
    type: 'precommit',
    block: 'b',
    signature: 's',
    ...changes,
  }
}

const missed = (...votes: LoggedVote[]) => plannedFigures(PLANNED, ENDING, [], votes).missedBlocks

describe('missed blocks', () => {
  test('are the heights between the last vote of the old master and the first of the new one', () => {
    expect(missed(vote(7, 4), vote(8, 4), vote(9, 5), vote(10, 5))).toBe(0)
    expect(missed(vote(8, 4), vote(10, 5))).toBe(1)
    expect(missed(vote(12, 5), vote(8, 4), vote(3, 4))).toBe(3)
  })

  test('are none when both have voted at the same height', () => {
    expect(missed(vote(8, 4), vote(8, 5))).toBe(0)
  })

  test('are unknown while a vote of either master was not seen; other clusters, epochs and prevotes do not count', () => {
    expect(missed(vote(8, 4))).toBeNull()
    expect(missed(vote(9, 5))).toBeNull()
    const others = [vote(9, 5, { cluster: 'c1' }), vote(9, 6), vote(9, 5, { type: 'prevote' })]
    expect(missed(vote(8, 4), ...others)).toBeNull()
  })
})

test('requests count when they ended between the order and the end of the case', () => {
  const requests = [
    { atMs: 99, failure: 'before' },
    { atMs: 100, failure: null },
    { atMs: 150, failure: 'HTTP 503' },
    { atMs: 200, failure: null },
    { atMs: 201, failure: 'after' },
  ]
  expect(requestsDuring(PLANNED, requests)).toEqual({ ended: 3, failed: 1 })
  expect(plannedFigures(PLANNED, ENDING, requests, []).failedRequests).toBe(1)
})

describe('findings about a planned switch', () => {
  const figures: SwitchFigures = {
    case: 'planned',
    cluster: 'c2',
    fromEpoch: 4,
    toEpoch: 5,
    detectMs: 1,
    grantMs: 2,
    outageMs: 3,
    failedRequests: 0,
    missedBlocks: 5,
  }
  const answered = [{ atMs: 150, failure: null }]

  test('none, when no request failed and few blocks were missed', () => {
    expect(plannedProblems(PLANNED, figures, answered)).toEqual({ wrong: [], unknown: [] })
  })

  test('one failed request', () => {
    const requests = [...answered, { atMs: 160, failure: 'HTTP 503 from http://127.0.0.1:1' }]
    const { wrong } = plannedProblems(PLANNED, { ...figures, failedRequests: 1 }, requests)
    expect(wrong).toEqual(['planned: 1 client request(s) failed, the first with HTTP 503 from http://127.0.0.1:1'])
  })

  test('more missed blocks than a busy machine explains', () => {
    const { wrong } = plannedProblems(PLANNED, { ...figures, missedBlocks: 6 }, answered)
    expect(wrong).toEqual(['planned: c2 did not vote for 6 blocks; the limit is 5'])
  })

  test('unknown, when no client sent requests or no votes were seen', () => {
    const { wrong, unknown } = plannedProblems(PLANNED, { ...figures, missedBlocks: null }, [])
    expect(wrong).toEqual([])
    expect(unknown).toEqual([
      expect.stringContaining('clients sent no requests'),
      expect.stringContaining('votes of c2 before and after the switch were not seen'),
    ])
  })

  test('a killed master may cost requests and votes', () => {
    const { planned: _, ...killed } = PLANNED
    const costly = { ...figures, failedRequests: 9, missedBlocks: 9 }
    expect(plannedProblems(killed, costly, [{ atMs: 150, failure: 'HTTP 503' }])).toEqual({ wrong: [], unknown: [] })
  })
})
