/**
 * An arbiter node: one of the nodes that together keep the registry of their cluster (MJ1). A pure machine that agrees with the others on each
 * change. `core/registry` decides what the change is. SPEC.md describes the machine.
 */
import { assert } from '../../assert.ts'
import type { Instant, NodeId } from '../../ids.ts'
import { onAccept, onPrepare } from './acceptor.ts'
import { brokenInStep } from './invariants.ts'
import { onDecided } from './learner.ts'
import { onMemory, onRecall, onRecallTimer } from './memory.ts'
import type { ArbiterContext, ArbiterInput, ArbiterMessage, ArbiterStep } from './messages.ts'
import { objectionTo } from './objection.ts'
import { higherGrant } from './overtaken.ts'
import { next, onAccepted, onAsk, onPromise, onProposalTimer, onRefused } from './proposer.ts'
import { attend, considerSession, onHeard, onLink, onOwnReport, onReport } from './session.ts'
import { Turn } from './turn.ts'
import type { ArbiterConfig, ArbiterState, Seat, Standing } from './types.ts'

export const NO_SEAT: Seat = { promised: null, accepted: null }

/** The state of a process that starts at `startedAt` with the stored `seat`. `life` identifies the process. */
export function startArbiter(config: ArbiterConfig, seat: Seat, life: string, startedAt: Instant): ArbiterState {
  assert(config.members.includes(config.member.node), `MJ1: ${config.member.node} is not an arbiter node`)
  assert(
    config.members.length >= 3,
    `MJ1: ${config.members.length} arbiter nodes cannot lose one, at least 3 are needed`,
  )
  return {
    config,
    life,
    remembered: false,
    seat,
    standing: { kind: 'asking', told: new Map() },
    toldBy: new Set(),
    decided: null,
    proven: null,
    hearing: { since: startedAt, reports: new Map(), links: new Map(), grantedAt: null, foreignSilence: null },
    proposal: null,
    asks: [],
    up: false,
    unheard: [],
    counter: seat.promised?.counter ?? 0,
  }
}

type MessageName = ArbiterMessage['m']
type Cell<Name extends MessageName> = (
  turn: Turn,
  from: NodeId,
  message: Extract<ArbiterMessage, { readonly m: Name }>,
) => void
type Row = { readonly [Name in MessageName]: Cell<Name> }

const HEARD_BY_ALL = {
  promise: onPromise,
  accepted: onAccepted,
  refused: onRefused,
  decided: (turn, _from, message) => onDecided(turn, message),
  report: onReport,
  heard: onHeard,
  recall: onRecall,
  memory: onMemory,
} satisfies Partial<Row>

/** The function that handles each message in each standing. The compiler reports a missing one. */
export const TRANSITIONS: { readonly [S in Standing['kind']]: Row } = {
  asking: { ...HEARD_BY_ALL, prepare: unanswered, accept: unanswered },
  fresh: { ...HEARD_BY_ALL, prepare: onPrepare, accept: onAccept },
  seated: { ...HEARD_BY_ALL, prepare: onPrepare, accept: onAccept },
}

/** Ignores a message without rejecting it. The sender continues with the other nodes, or asks again. */
function unanswered(): void {}

/** Processes one input. Invalid messages of peers are rejected; only programming errors throw. */
export function arbiterStep(state: ArbiterState, input: ArbiterInput, context: ArbiterContext): ArbiterStep {
  const turn = new Turn(state, context)
  handle(turn, input)
  considerSession(turn)
  next(turn)
  const taken = turn.finish()
  const broken = brokenInStep(state, taken)
  assert(broken.length === 0, broken.join('; '))
  return taken
}

function handle(turn: Turn, input: ArbiterInput): void {
  switch (input.kind) {
    case 'message': {
      const { from, message } = input
      if (!turn.state.config.members.includes(from)) {
        turn.reject('UNKNOWN_NODE', `${from} is not an arbiter node`)
        return
      }
      const objection = objectionTo(turn.state, message)
      if (objection !== null) {
        turn.reject(objection.code, objection.why)
        return
      }
      const cell = TRANSITIONS[turn.state.standing.kind][message.m] as Cell<MessageName>
      cell(turn, from, message)
      return
    }
    case 'link':
      onLink(turn, input)
      return
    case 'ask':
      onAsk(turn, input.ask)
      return
    case 'report':
      onOwnReport(turn, input.report)
      return
    case 'granted': {
      const { grant, credential } = input
      turn.set({ proven: higherGrant(turn.state.proven, { grant, credential }) })
      return
    }
    case 'foreignSilence': {
      const { reporters, clusters, silentForMs } = input
      const foreignSilence = { at: turn.context.now, reporters, clusters, silentForMs }
      turn.set({ hearing: { ...turn.state.hearing, foreignSilence } })
      return
    }
    case 'remembered':
      turn.set({ remembered: true })
      attend(turn)
      return
    case 'member': {
      const { config } = turn.state
      assert(input.member.node === config.member.node, 'MJ1: the identity of this node must not change')
      turn.set({ config: { ...config, member: input.member } })
      return
    }
    case 'timer':
      if (input.name === 'recall') onRecallTimer(turn)
      else onProposalTimer(turn)
      return
  }
}
