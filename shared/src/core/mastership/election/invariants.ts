/** Invariants of every state and every step. They are asserted in production and in tests. */
import { compareTokens, sameToken } from '../../../base/ids.ts'
import { hasWholeLog } from './candidates.ts'
import type { ElectionInput } from './inputs.ts'
import { isAsked, nextToken, registry } from './known.ts'
import type { ElectionStep } from './outputs.ts'
import { TRANSITIONS } from './transitions.ts'
import type { ElectionState } from './types.ts'

/** Broken invariants of a state, as sentences; empty when all hold. */
export function brokenInState(state: ElectionState): string[] {
  const broken: string[] = []
  const must = (holds: boolean, sentence: string) => {
    if (!holds) broken.push(sentence)
  }
  const { role, own, config, grant, asked } = state
  if (role.kind === 'master' || role.kind === 'resigning') {
    must(own !== null && sameToken(own.token, role.token), 'EL5: a master acts under the highest token it knows')
    must(own?.node === config.node, 'EL5: a master is the node its token names')
  }
  if (grant !== null) {
    must(
      own !== null && compareTokens(grant.mastership, own.token) === 0,
      'EL5: the stored grant is that of the highest token',
    )
    must(own?.node === grant.mastership.node, 'RG8: one token names one node')
  }
  if (asked !== null && own !== null) {
    must(compareTokens(asked.token, own.token) > 0, 'EL5: a claim asks for a token above the highest known')
  }
  if (role.kind === 'claiming') must(asked !== null, 'EL5: the nonce of a pending claim is known')
  return broken
}

/** Broken invariants of one step from `before` on `input`. */
export function brokenInStep(before: ElectionState, input: ElectionInput, step: ElectionStep): string[] {
  const broken = brokenInState(step.state)
  const must = (holds: boolean, sentence: string) => {
    if (!holds) broken.push(sentence)
  }
  const after = step.state
  const { role, own } = after
  const from = before.role.kind

  must(
    role.kind === from || TRANSITIONS[from][input.kind].includes(role.kind),
    `no transition from ${from} to ${role.kind} on ${input.kind}`,
  )
  if (before.own !== null && from !== 'starting') {
    must(own !== null && compareTokens(own.token, before.own.token) >= 0, 'EL5: tokens never fall')
    if (own !== null && sameToken(own.token, before.own.token)) {
      must(own.node === before.own.node, 'RG8: a token never changes its node')
    }
  }
  const raised = input.kind !== 'started' && own !== null && (before.own === null || own !== before.own)
  must(
    !raised || step.write.some((write) => write.kind === 'ownToken' && write.own === own),
    'EL5: a new token is written in the step that takes it',
  )

  must(
    before.challenges.length >= after.challenges.length || step.write.some(({ kind }) => kind === 'challenges'),
    'EL5: a challenge is written in the step that keeps it',
  )

  const mastered = step.send.find((send) => send.kind === 'becomeMaster')
  if (mastered !== undefined) {
    must(
      input.kind === 'grantSeen' && (isAsked(before, input.nonce) || before.challenges.includes(input.nonce)),
      'EL5: only the grant of our claim makes a master',
    )
    must(after.asked === null && after.challenges.length === 0, 'EL5: a claim is granted once')
  }
  const resumed = step.send.some((send) => send.kind === 'resumeMaster')
  must(
    !resumed || (input.kind === 'started' && input.resume),
    'RG2: a node resumes as master only if it starts with its required set on disk',
  )
  if (role.kind === 'master' && !(before.role.kind === 'master' && sameToken(before.role.token, role.token))) {
    must(
      mastered !== undefined || resumed,
      'EL5: a node becomes master only by a grant, or by resuming after a restart',
    )
  }
  if (before.role.kind === 'master' && role.kind !== 'master' && role.kind !== 'resigning') {
    must(
      step.send.some((send) => send.kind === 'stepDown'),
      'EL5: a node that is no longer master steps down',
    )
  }
  for (const send of step.send) {
    if (send.kind === 'claim') {
      must(
        before.own === null || compareTokens(send.claim, before.own.token) > 0,
        'EL5: a claim asks for a higher token',
      )
      must(
        own === null || compareTokens(send.claim, nextToken(registry(after)?.token ?? own.token)) === 0,
        'RG2: a claim asks for the next epoch',
      )
      const lost = send.claim.evidence.kind === 'lost'
      const hasEntries = hasWholeLog(after) && registry(after)?.syncSet.includes(after.config.node) === true
      must(
        lost !== hasEntries,
        'RG6: a claim has the evidence `lost` exactly if its node lacks the log entries of the sync set',
      )
      must(!after.revoked.has(after.config.node), 'ID8: nothing is claimed under a revoked key')
      const ownMastership = registry(after)?.master === after.config.node
      must(
        lost || ownMastership || after.log.restarted === undefined || send.claim.recover === true,
        'RG2: a process that is not current replaces a master only by a recovery',
      )
      must(
        !after.config.noFailover || ownMastership,
        'EL4: a node with noFailover never claims the mastership of another',
      )
    }
    if (send.kind === 'answerChallenge') {
      must(own !== null || after.challenges.includes(send.challenge), 'EL5: a challenge is kept before it is answered')
    }
    if (send.kind === 'signResignation') {
      must(input.kind === 'sealed', 'RG3: a resignation is signed after the guard has stopped')
    }
  }
  return broken
}
