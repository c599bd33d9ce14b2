/**
 * An arbiter node: one of the nodes that together keep the registry of their cluster (MJ1). A pure machine that agrees with the others on each
 * change. `core/mastership/registry` decides what the change is. SPEC.md describes the machine.
 */

import { assert } from '../../../base/assert.ts'
import type { Instant, NodeId } from '../../../base/ids.ts'
import { reject, setState, stepOf } from '../../../base/step.ts'
import { onAccept, onPrepare } from './acceptor.ts'
import type { CurrentStep } from './current-step.ts'
import { brokenInStep } from './invariants.ts'
import { onDecided } from './learner.ts'
import { onMemory, onRecall, onRecallTimer } from './memory.ts'
import type { ArbiterContext, ArbiterInput, ArbiterMessage, ArbiterStep } from './messages.ts'
import { objectionTo } from './objection.ts'
import { higherGrant } from './overtaken.ts'
import { next, onAccepted, onAsk, onPromise, onProposalTimer, onRefused } from './proposer.ts'
import { attend, considerSession, onHeard, onLink, onOwnReport, onReport } from './session.ts'
import type { ArbiterConfig, ArbiterState, Seat, VotingStatus } from './types.ts'

export const NO_SEAT: Seat = { promised: null, accepted: null }

/** The state of a process that starts at `startedAt` with the stored `seat`. `life` identifies the process. */
export function startArbiter(config: ArbiterConfig, seat: Seat, life: string, startedAt: Instant): ArbiterState {
  assert(config.nodes.includes(config.self.node), `MJ1: ${config.self.node} is not an arbiter node`)
  assert(config.nodes.length >= 3, `MJ1: ${config.nodes.length} arbiter nodes cannot lose one, at least 3 are needed`)
  return {
    config,
    life,
    remembered: false,
    seat,
    votingStatus: { kind: 'asking', told: new Map() },
    toldBy: new Set(),
    decided: null,
    hasRead: false,
    proven: null,
    hearing: { since: startedAt, reports: new Map(), links: new Map(), grantedAt: null, foreignSilence: null },
    askedAt: null,
    proposal: null,
    untold: [],
    asks: [],
    up: false,
    unheard: [],
    counter: seat.promised?.counter ?? 0,
  }
}

type MessageName = ArbiterMessage['m']
type Cell<Name extends MessageName> = (
  step: CurrentStep,
  from: NodeId,
  message: Extract<ArbiterMessage, { readonly m: Name }>,
) => void
type Row = { readonly [Name in MessageName]: Cell<Name> }

const HEARD_BY_ALL = {
  promise: onPromise,
  accepted: onAccepted,
  refused: onRefused,
  decided: (step, _from, message) => onDecided(step, message),
  report: onReport,
  heard: onHeard,
  wantReport: (step) => void step.send.push({ kind: 'wantReport' }),
  recall: onRecall,
  memory: onMemory,
} satisfies Partial<Row>

/** The function that handles each message in each voting status. The compiler reports a missing one. */
export const TRANSITIONS: { readonly [S in VotingStatus['kind']]: Row } = {
  asking: { ...HEARD_BY_ALL, prepare: unanswered, accept: unanswered },
  fresh: { ...HEARD_BY_ALL, prepare: onPrepare, accept: onAccept },
  seated: { ...HEARD_BY_ALL, prepare: onPrepare, accept: onAccept },
}

/** Ignores a message without rejecting it. The sender continues with the other nodes, or asks again. */
function unanswered(): void {}

/** Processes one input. Invalid messages of peers are rejected; only programming errors throw. */
export function arbiterStep(state: ArbiterState, input: ArbiterInput, context: ArbiterContext): ArbiterStep {
  const step: CurrentStep = { ...stepOf(state), context }
  handle(step, input)
  considerSession(step)
  next(step)
  const taken = stepOf(step.state, step)
  const broken = brokenInStep(state, taken)
  assert(broken.length === 0, broken.join('; '))
  return taken
}

function handle(step: CurrentStep, input: ArbiterInput): void {
  switch (input.kind) {
    case 'message': {
      const { from, message } = input
      if (!step.state.config.nodes.includes(from)) {
        reject(step, { code: 'UNKNOWN_NODE', why: `${from} is not an arbiter node` })
        return
      }
      const objection = objectionTo(step.state, message)
      if (objection !== null) {
        reject(step, { code: objection.code, why: objection.why })
        return
      }
      const cell = TRANSITIONS[step.state.votingStatus.kind][message.m] as Cell<MessageName>
      cell(step, from, message)
      return
    }
    case 'link':
      onLink(step, input)
      return
    case 'ask':
      onAsk(step, input.ask)
      return
    case 'report':
      onOwnReport(step, input.report)
      return
    case 'granted': {
      const { grant, credential } = input
      setState(step, { proven: higherGrant(step.state.proven, { grant, credential }) })
      return
    }
    case 'foreignSilence': {
      const { reporters, clusters, silentForMs } = input
      const foreignSilence = { at: step.context.now, reporters, clusters, silentForMs }
      setState(step, { hearing: { ...step.state.hearing, foreignSilence } })
      return
    }
    case 'remembered':
      setState(step, { remembered: true })
      attend(step)
      return
    case 'self': {
      const { config } = step.state
      assert(input.self.node === config.self.node, 'MJ1: the identity of this node must not change')
      setState(step, { config: { ...config, self: input.self } })
      return
    }
    case 'policy':
      setState(step, { config: { ...step.state.config, policy: input.policy } })
      return
    case 'timer':
      if (input.name === 'recall') onRecallTimer(step)
      else onProposalTimer(step)
      return
  }
}
