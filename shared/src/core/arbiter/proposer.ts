/**
 * Carries out the requests of this node (MJ1). Asks a majority for promises, takes their newest accepted value, lets the registry machine decide the
 * request, and has a majority accept the result. There is one proposal at a time, and a request is answered only when its result is decided.
 */
import { type Instant, type Ms, type NodeId, sameToken } from '../../ids.ts'
import { LIMITS } from '../../limits.ts'
import { step } from '../registry/machine.ts'
import type { Refusal, RegistryInput, RegistryStep } from '../registry/messages.ts'
import { type Created, startAuthority } from '../registry/types.ts'
import { unchanged } from '../step.ts'
import { accept, promise, whatToSign } from './acceptor.ts'
import { compareBallots, majorityOf } from './ballot.ts'
import { hearTogether, standsStill } from './hearing.ts'
import { isContradicted, learn } from './learner.ts'
import type { ArbiterMessage } from './messages.ts'
import { beginAnew, goOnFrom, isBehind, type ProvenGrant } from './overtaken.ts'
import { askMs, roundMs } from './pace.ts'
import { type Basis, basisOf } from './quorum.ts'
import type { Turn } from './turn.ts'
import type { Accepted, Ask, Proposal, RegisterValue } from './types.ts'

type Message<Name extends ArbiterMessage['m']> = Extract<ArbiterMessage, { readonly m: Name }>
type In<Phase extends Proposal['kind']> = Extract<Proposal, { readonly kind: Phase }>

/** Queues a request, or refuses it when the queue is full. */
export function onAsk(turn: Turn, ask: Ask): void {
  const { asks } = turn.state
  if (asks.length >= LIMITS.arbiterAsks) {
    refuseAsk(turn, ask, 'too many requests are waiting')
    return
  }
  turn.set({ asks: [...asks, ask] })
}

/** Starts the next request, unless a proposal is in progress. Runs at the end of every step. */
export function next(turn: Turn): void {
  const { proposal, asks, standing } = turn.state
  const [ask, ...rest] = asks
  if (proposal !== null || ask === undefined) return
  turn.set({ asks: rest })
  if (standing.kind === 'asking') {
    refuseAsk(turn, ask, 'this node has just started, and waits for the other arbiter nodes before it votes')
    next(turn)
    return
  }
  prepare(turn, { ask, attempt: 1, until: (turn.context.now + askMs(turn.state.config.policy)) as Instant })
}

function prepare(turn: Turn, about: { readonly ask: Ask; readonly attempt: number; readonly until: Instant }): void {
  const me = turn.state.config.member.node
  if (turn.state.counter >= LIMITS.raisedNumber) {
    refuseAsk(turn, about.ask, 'no higher ballot is possible: a faulty arbiter node has used up the numbers')
    done(turn)
    return
  }
  const ballot = { counter: turn.state.counter + 1, node: me }
  const own = promise(turn, ballot)
  turn.set({ proposal: { ...about, kind: 'preparing', ballot, promises: new Map([[me, own]]) } })
  turn.tellOthers({ m: 'prepare', ballot })
  turn.timer('proposal', roundMs(turn.state.config.policy))
}

export function onPromise(turn: Turn, from: NodeId, message: Message<'promise'>): void {
  const { proposal, config } = turn.state
  if (proposal?.kind !== 'preparing' || compareBallots(proposal.ballot, message.ballot) !== 0) return
  const { accepted, hearing } = message
  const promises = new Map(proposal.promises).set(from, { accepted, hearing })
  const preparing = { ...proposal, promises }
  turn.set({ proposal: preparing })
  const basis = basisOf(config.members, promises)
  if (basis !== null) decide(turn, preparing, basis)
}

/** Lets the registry machine decide the request. A result that changes nothing needs no vote, if the value it is based on is decided. */
function decide(turn: Turn, proposal: In<'preparing'>, basis: Basis): void {
  const { base } = basis
  if (base !== null && isContradicted(turn, base)) {
    startAgain(turn)
    return
  }
  if (base !== null && isBehind(base.value.registry, turn.state.proven)) {
    if (goOnAbove(turn, proposal, basis, base.value.registry, turn.state.proven)) return
  }
  const taken = base === null ? foundingStep(turn, proposal.ask) : registryStep(turn, proposal, base)
  if (taken === null || standsStill(taken.state)) {
    const why =
      taken === null ? 'the cluster is not founded' : 'the request conflicts with the registry of the majority'
    refuseAsk(turn, proposal.ask, why)
    done(turn)
    return
  }
  const { send, events } = taken
  const registry = taken.state.registry as Created
  const changed = base === null || base.value.registry.version !== registry.version
  const known = base === null ? null : { ...base, value: withKnownProof(turn, base.value) }
  const writes = taken.write.some(({ kind }) => kind !== 'acknowledged')
  if (!writes && !changed && known !== null && basis.decided && isProven(known.value)) {
    turn.answer(send, events)
    learn(turn, known)
    done(turn)
    return
  }
  const proof = known === null || !sameGrant(known.value.registry, registry) ? null : known.value.proof
  propose(turn, proposal, basis, { registry, proof }, taken)
}

/**
 * Takes over a lost grant before anything else, and refuses the current request, which was made without knowledge of that grant. Returns false when
 * the request must come first, because it registers the master of the lost grant.
 */
function goOnAbove(turn: Turn, proposal: In<'preparing'>, basis: Basis, held: Created, proven: ProvenGrant): boolean {
  const { ask } = proposal
  const { epoch, node } = proven.grant
  const taken = goOnFrom(held, proven, turn.context.now)
  if (taken === null && (ask === null || ask.kind === 'memberSeen')) return false
  refuseAsk(turn, ask, `the arbiter nodes had lost epoch ${epoch} of ${node}, and continue from it now`)
  if (taken === null) done(turn)
  else {
    const value = { registry: taken.state.registry as Created, proof: proven.credential.grant }
    propose(turn, { ...proposal, ask: null }, basis, value, taken)
  }
  return true
}

/** Asks the others to accept `value`. A majority must accept it, or all when the cluster is being founded. */
function propose(
  turn: Turn,
  proposal: In<'preparing'>,
  basis: Basis,
  value: RegisterValue,
  { send, events }: Pick<RegistryStep, 'send' | 'events'>,
): void {
  const founding = basis.needed > majorityOf(turn.state.config.members)
  const { ask, attempt, until, ballot } = proposal
  const accepting = { ask, attempt, until, ballot, value, needed: basis.needed, send, events }
  turn.set({ proposal: { ...accepting, kind: 'accepting', signatures: new Map() } })
  turn.tellOthers({ m: 'accept', ballot, value, founding })
  turn.timer('proposal', roundMs(turn.state.config.policy))
  // This node may have promised a higher ballot to another one meanwhile.
  const { promised } = turn.state.seat
  if (promised !== null && compareBallots(ballot, promised) < 0) return
  accept(turn, { ballot, value })
  turn.send({ kind: 'accepted', to: turn.state.config.member.node, ballot, sign: whatToSign({ ballot, value }) })
}

/** Runs the registry machine on the majority's value and on what the majority has heard. */
function registryStep(turn: Turn, { ask, promises }: In<'preparing'>, { value }: Accepted): RegistryStep {
  const { context } = turn
  const told = new Map([...promises].map(([node, { hearing }]) => [node, hearing]))
  const heard = hearTogether(value.registry, told, turn.state.config.members, context)
  const taken: RegistryStep = ask === null ? unchanged(heard.state) : step(heard.state, ask, context)
  return { ...taken, events: [...heard.events, ...taken.events] }
}

/** Creates the cluster when the founder registers, and grants it epoch 1 (RG2). Null for all other nodes and requests. */
function foundingStep(turn: Turn, ask: Ask): RegistryStep | null {
  const { context } = turn
  const { network, cluster, founder, policy } = turn.state.config
  if (turn.state.config.member.node !== founder || ask?.kind !== 'memberSeen' || ask.member.node !== founder)
    return null
  const absent = startAuthority({ status: 'absent' }, context.now)
  const { proven } = turn.state
  const first = step(absent, { kind: 'create', network, cluster, founder, policy }, context)
  const created = proven === null ? first : beginAnew(first, proven, context)
  const founded = step(created.state, ask, context)
  return { ...founded, events: [...created.events, ...founded.events] }
}

/** Adds the proof of the grant if this node already knows it, so that signatures need not be collected again. A token has only one grant. */
function withKnownProof(turn: Turn, value: RegisterValue): RegisterValue {
  const known = turn.state.decided?.value
  if (value.proof !== null || known === undefined || !sameGrant(known.registry, value.registry)) return value
  return { ...value, proof: known.proof }
}

function sameGrant(a: Created, b: Created): boolean {
  return a.status === 'founded' && b.status === 'founded' && sameToken(a.lastGrant, b.lastGrant)
}

function isProven({ registry, proof }: RegisterValue): boolean {
  return registry.status !== 'founded' || proof !== null
}

/** Counts a vote for the current proposal. Only votes under its own ballot count, because another ballot is for another value. */
export function onAccepted(turn: Turn, from: NodeId, { ballot, signature }: Message<'accepted'>): void {
  const { proposal } = turn.state
  if (proposal?.kind !== 'accepting' || compareBallots(proposal.ballot, ballot) !== 0) return
  const { value, needed, send, events } = proposal
  if (isContradicted(turn, { ballot, value })) {
    startAgain(turn)
    return
  }
  const sign = whatToSign({ ballot, value })
  if (sign !== null && signature === null) {
    turn.reject('PEER_SIGNATURE', `${from} has not signed the grant`)
    return
  }
  const signatures = new Map(proposal.signatures).set(from, signature)
  turn.set({ proposal: { ...proposal, signatures } })
  if (signatures.size < needed) return
  const signed = new Map([...signatures].flatMap(([node, text]) => (text === null ? [] : [[node, text] as const])))
  const proof = sign === null ? value.proof : turn.context.prove(sign, signed)
  const decided: Accepted = { ballot, value: { ...value, proof } }
  learn(turn, decided)
  turn.answer(send, events)
  turn.tellOthers({ m: 'decided', decided })
  done(turn)
}

/** Waits when another node has a higher ballot. The waiting time depends on the node's position in the list, so that nodes do not collide again. */
export function onRefused(turn: Turn, from: NodeId, { ballot, promised }: Message<'refused'>): void {
  const { proposal, config, counter } = turn.state
  turn.set({ counter: Math.max(counter, promised.counter) })
  if (proposal === null || proposal.kind === 'waiting' || compareBallots(proposal.ballot, ballot) !== 0) return
  // The node has promised this ballot before, and received the question twice.
  const answered = proposal.kind === 'accepting' || proposal.promises.has(from)
  if (answered && compareBallots(promised, ballot) <= 0) return
  const { ask, attempt, until } = proposal
  turn.set({ proposal: { kind: 'waiting', ask, attempt, until } })
  const rank = config.members.indexOf(config.member.node) + 1
  turn.timer('proposal', (LIMITS.arbiterBackOffMs * rank * attempt) as Ms)
}

/** Tries again under a higher ballot, until the time for the request is over. */
export function onProposalTimer(turn: Turn): void {
  const { proposal } = turn.state
  if (proposal === null) return
  const { ask, attempt, until } = proposal
  if (turn.context.now >= until) {
    refuseAsk(turn, ask, 'no majority of the arbiter nodes has answered in time')
    done(turn)
    return
  }
  prepare(turn, { ask, attempt: attempt + 1, until })
}

/** Restarts the current proposal. Promises and votes for it so far do not count any more. */
export function startAgain(turn: Turn): void {
  const { proposal } = turn.state
  if (proposal === null || proposal.kind === 'waiting') return
  const { ask, attempt, until } = proposal
  turn.set({ proposal: { kind: 'waiting', ask, attempt, until } })
  turn.timer('proposal', LIMITS.arbiterBackOffMs)
}

function done(turn: Turn): void {
  turn.set({ proposal: null })
  turn.timer('proposal', null)
}

/** Answers that the outcome is unknown: a value that a minority has accepted may still be decided by another node's proposal. */
function refuseAsk(turn: Turn, ask: Ask, why: string): void {
  if (ask === null || !isRequest(ask)) return
  const refusal: Refusal = { code: 'UNREACHABLE', why, retryAfterMs: null }
  turn.answer([{ kind: 'reply', to: ask.from, outcome: { ok: false, ...refusal } }], [])
}

function isRequest(input: RegistryInput): input is Extract<RegistryInput, { readonly from: unknown }> {
  return 'from' in input
}
