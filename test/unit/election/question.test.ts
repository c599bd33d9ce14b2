/** The standby's side of the early question (RG3). */
import { expect, test } from 'vitest'
import { A, C, HEARTBEAT, LoneNode, SUSPECT_AFTER } from './lone-node.ts'

const ROUND_TRIP_MS = 100

const questions = (node: LoneNode) => node.of('report').filter(({ message }) => message.suspects === true)

function answerReport(node: LoneNode, report: number, claimAfterMs: number): void {
  node.feed({ kind: 'heardByAuthority', report, version: node.state.view!.version, claimAfterMs })
}

/** It knows its round trip, and has just heard its master. */
function standby(): LoneNode {
  const node = new LoneNode().following()
  node.feed({ kind: 'timer', name: 'report' })
  node.pass(ROUND_TRIP_MS, () => node.hear(A, { role: 'master' }))
  answerReport(node, node.state.counters.report - 1, 0)
  return node.clear()
}

function passSilence(node: LoneNode, ms: number): void {
  node.pass(ms, () => node.hear(C, { heardMasterMs: SUSPECT_AFTER }))
}

test('[RG3] a master that is often late causes one question a second before a suspicion', () => {
  const node = standby()
  const asked = [1, 2, 3, 4].map(() => {
    // EL10: each silence makes the node wait longer.
    passSilence(node.clear(), node.state.config.suspectAfterMs - HEARTBEAT)
    node.hear(A, { role: 'master' })
    return node.state.question!.sentAt
  })
  const moments = [...new Set(asked)]
  expect(moments.length).toBeGreaterThan(1)
  for (let at = 1; at < moments.length; at++) expect(moments[at]! - moments[at - 1]!).toBeGreaterThanOrEqual(1_000)
})

test.each([
  ['not repeated if the arbiter has answered', true, 1],
  ['repeated just before the claim if the arbiter has not answered', false, 2],
])('[RG3] the question is %s', (_, isAnswered, count) => {
  const node = standby()
  passSilence(node, SUSPECT_AFTER)
  if (isAnswered) answerReport(node, questions(node)[0]!.message.report, SUSPECT_AFTER / 2)
  while (node.claims().length === 0 && node.now < 12_000) {
    if (node.role() === 'preVoting') node.feed({ kind: 'preVoteAnswer', from: C, message: node.answer(true) })
    else passSilence(node, HEARTBEAT)
  }
  expect([questions(node).length, node.claims().length]).toEqual([count, 1])
  expect(node.sent.indexOf(questions(node).at(-1)!)).toBeLessThan(node.sent.indexOf(node.claims()[0]!))
})
