/** Invariants of every arbiter step. Checked in production and in unit, property and simulation tests. */
import { compareBallots, majorityOf } from './ballot.ts'
import type { ArbiterStep } from './messages.ts'
import { contradiction } from './objection.ts'
import type { ArbiterState } from './types.ts'

/** The broken invariants of one step, as `RULE: what is wrong`. */
export function brokenInStep(before: ArbiterState, step: ArbiterStep): readonly string[] {
  const broken: string[] = []
  const must = (holds: boolean, sentence: string) => {
    if (!holds) broken.push(`MJ1: ${sentence}`)
  }
  const after = step.state
  const [was, is] = [before.seat, after.seat]
  if (was.promised !== null) {
    must(is.promised !== null && compareBallots(is.promised, was.promised) >= 0, 'a promise was taken back')
  }
  if (was.accepted !== null) {
    must(is.accepted !== null && compareBallots(is.accepted.ballot, was.accepted.ballot) >= 0, 'a vote was taken back')
  }
  if (is.accepted !== null) {
    must(
      is.promised !== null && compareBallots(is.promised, is.accepted.ballot) >= 0,
      'a vote is above the promised ballot',
    )
  }
  must(is === was || step.write.some(({ seat }) => seat === is), 'a changed promise or vote was not written')
  if (after.votingStatus.kind !== 'asking') {
    must(
      (after.votingStatus.kind === 'seated') === (is.accepted !== null),
      'the node is seated without a value, or has a value and is not seated',
    )
  }
  brokenDecision(before, after, must)
  for (const send of step.send) {
    if (send.kind === 'accepted') {
      const { accepted } = is
      must(
        accepted !== null && compareBallots(accepted.ballot, send.ballot) === 0,
        'a vote was sent for a value that is not accepted',
      )
    }
  }
  const { proposal } = after
  if (proposal?.kind === 'accepting') {
    must(proposal.needed >= majorityOf(after.config.nodes), 'a minority could decide')
  }
  return broken
}

function brokenDecision(
  { decided: was }: ArbiterState,
  { decided: is }: ArbiterState,
  must: (holds: boolean, sentence: string) => void,
): void {
  // A decision can become null again when it turns out not to have been one (`memory.ts`).
  if (was === null || is === null || was === is) return
  must(compareBallots(is.ballot, was.ballot) > 0, 'an older decision replaced a newer one')
  const contradicts = contradiction(was.value, is.value)
  must(contradicts === null, contradicts?.why ?? '')
}
