/**
 * Carries out the requests of this node (MJ1). Asks a majority for promises, takes their newest accepted value, lets the registry machine decide the
 * request, and has a majority accept the result. There is one proposal at a time, and a request is answered only when its result is decided.
 */

import { type Instant, type Ms, type NodeId, sameToken } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { reject, setState, setTimer, unchanged } from '../../../base/step.ts'
import { registryStep } from '../registry/machine.ts'
import type { Refusal, RegistryInput, RegistryStep } from '../registry/messages.ts'
import { type Created, startAuthority } from '../registry/types.ts'
import { accept, promise, whatToSign } from './acceptor.ts'
import { compareBallots, majorityOf } from './ballot.ts'
import type { CurrentStep } from './current-step.ts'
import { passOn, tell, tellOthers } from './current-step.ts'
import { hearTogether, isFrozen } from './hearing.ts'
import { isContradicted, learnFromMajority } from './learner.ts'
import type { ArbiterMessage } from './messages.ts'
import { beginAnew, goOnFrom, isBehind } from './overtaken.ts'
import { askMs, roundMs } from './pace.ts'
import { type Basis, basisOf } from './quorum.ts'
import type { Accepted, Ask, Proposal, ProvenGrant, RegisterValue } from './types.ts'
import { forgetUntold, keepUntold, untoldOf } from './untold.ts'

type Message<Name extends ArbiterMessage['m']> = Extract<ArbiterMessage, { readonly m: Name }>
type In<Phase extends Proposal['kind']> = Extract<Proposal, { readonly kind: Phase }>

/** Queues a request, or refuses it when the queue is full. */
export function onAsk(step: CurrentStep, ask: Ask): void {
  const { asks } = step.state
  if (asks.length >= LIMITS.arbiterAsks) {
    refuseAsk(step, ask, 'too many requests are waiting')
    return
  }
  setState(step, { asks: [...asks, ask] })
}

/** Starts the next request, unless a proposal is in progress. Runs at the end of every step. */
export function next(step: CurrentStep): void {
  const { proposal, asks, votingStatus } = step.state
  const [ask, ...rest] = asks
  if (proposal !== null || ask === undefined) return
  setState(step, { asks: rest })
  if (votingStatus.kind === 'asking') {
    refuseAsk(step, ask, 'this node has just started, and waits for the other arbiter nodes before it votes')
    next(step)
    return
  }
  prepare(step, { ask, attempt: 1, until: (step.context.now + askMs(step.state.config.policy)) as Instant })
}

function prepare(
  step: CurrentStep,
  about: { readonly ask: Ask; readonly attempt: number; readonly until: Instant },
): void {
  const me = step.state.config.self.node
  if (step.state.counter >= LIMITS.raisedNumber) {
    refuseAsk(step, about.ask, 'no higher ballot is possible: a faulty arbiter node has used up the numbers')
    done(step)
    return
  }
  const ballot = { counter: step.state.counter + 1, node: me }
  const own = promise(step, ballot)
  setState(step, { proposal: { ...about, kind: 'preparing', ballot, promises: new Map([[me, own]]) } })
  tellOthers(step, { m: 'prepare', ballot })
  setTimer(step, 'proposal', roundMs(step.state.config.policy))
}

export function onPromise(step: CurrentStep, from: NodeId, message: Message<'promise'>): void {
  const { proposal, config } = step.state
  if (proposal?.kind !== 'preparing' || compareBallots(proposal.ballot, message.ballot) !== 0) return
  const { accepted, hearing } = message
  const promises = new Map(proposal.promises).set(from, { accepted, hearing })
  const preparing = { ...proposal, promises }
  setState(step, { proposal: preparing })
  const basis = basisOf(config.nodes, promises)
  if (basis !== null) decide(step, preparing, basis)
}

/** Lets the registry machine decide the request. A result that changes nothing needs no vote, if the value it is based on is decided. */
function decide(step: CurrentStep, proposal: In<'preparing'>, basis: Basis): void {
  const { base } = basis
  if (base !== null && isContradicted(step, base)) {
    startAgain(step)
    return
  }
  if (base !== null && isBehind(base.value.registry, step.state.proven)) {
    if (goOnAbove(step, proposal, basis, base.value.registry, step.state.proven)) return
  }
  const taken = base === null ? foundingStep(step, proposal.ask) : runRegistry(step, proposal, base)
  if (taken === null || isFrozen(taken.state)) {
    const why =
      taken === null ? 'the cluster is not founded' : 'the request conflicts with the registry of the majority'
    refuseAsk(step, proposal.ask, why)
    done(step)
    return
  }
  const { send, events } = taken
  const registry = taken.state.registry as Created
  const changed = base === null || base.value.registry.version !== registry.version
  const known = base === null ? null : { ...base, value: withKnownProof(step, base.value) }
  const writes = taken.write.some(({ kind }) => kind !== 'acknowledged')
  if (!writes && !changed && known !== null && basis.decided && isProven(known.value)) {
    passOn(step, send, events)
    learnFromMajority(step, known)
    done(step)
    return
  }
  const proof = known === null || !sameGrant(known.value.registry, registry) ? null : known.value.proof
  propose(step, proposal, basis, { registry, proof }, taken)
}

/**
 * Takes over a lost grant before anything else, and refuses the current request, which was made without knowledge of that grant. Returns false when
 * the request must come first, because it registers the master of the lost grant.
 */
function goOnAbove(
  step: CurrentStep,
  proposal: In<'preparing'>,
  basis: Basis,
  held: Created,
  proven: ProvenGrant,
): boolean {
  const { ask } = proposal
  const { epoch, node } = proven.grant
  const taken = goOnFrom(held, proven, step.context.now)
  if (taken === null && (ask === null || ask.kind === 'memberSeen')) return false
  refuseAsk(step, ask, `the arbiter nodes had lost epoch ${epoch} of ${node}, and continue from it now`)
  if (taken === null) done(step)
  else {
    const value = { registry: taken.state.registry as Created, proof: proven.credential.grant }
    propose(step, { ...proposal, ask: null }, basis, value, taken)
  }
  return true
}

/** Asks the others to accept `value`. A majority must accept it, or all when the cluster is being founded. */
function propose(
  step: CurrentStep,
  proposal: In<'preparing'>,
  basis: Basis,
  value: RegisterValue,
  taken: Pick<RegistryStep, 'send' | 'events'>,
): void {
  const founding = basis.needed > majorityOf(step.state.config.nodes)
  const { ask, attempt, until, ballot } = proposal
  const { base, needed } = basis
  const isChange = value.registry.version !== base?.value.registry.version
  // A change decides its base too, which this node may then never see as a value of its own.
  const events = [...(base !== null && isChange ? untoldOf(step, base.value) : []), ...taken.events]
  const isOfAnyNode = ask !== null && !isRequest(ask) && events.length === taken.events.length
  const before = isOfAnyNode && base !== null ? base.value.registry : null
  const accepting = { ask, attempt, until, ballot, value, needed, send: taken.send, events, isChange, before }
  setState(step, { proposal: { ...accepting, kind: 'accepting', signatures: new Map() } })
  tellOthers(step, { m: 'accept', ballot, value, founding })
  setTimer(step, 'proposal', roundMs(step.state.config.policy))
  // This node may have promised a higher ballot to another one meanwhile.
  const { promised } = step.state.seat
  if (promised !== null && compareBallots(ballot, promised) < 0) return
  accept(step, { ballot, value })
  step.send.push({ kind: 'accepted', to: step.state.config.self.node, ballot, sign: whatToSign({ ballot, value }) })
}

/** Runs the registry machine on the majority's value and on what the majority has heard. */
function runRegistry(step: CurrentStep, { ask, promises }: In<'preparing'>, { value }: Accepted): RegistryStep {
  const { context } = step
  const told = new Map([...promises].map(([node, { hearing }]) => [node, hearing]))
  const heard = hearTogether(value.registry, told, step.state.config.nodes, context)
  const state = { ...heard.state, hearing: { ...heard.state.hearing, askedAt: step.state.askedAt } }
  const taken: RegistryStep = ask === null ? unchanged(state) : registryStep(state, ask, context)
  askForReports(step, taken)
  return { ...taken, events: [...heard.events, ...taken.events] }
}

/** RG3: the registry's questions decide nothing, so they leave at once. The answers come back with the promises for the next claim. */
function askForReports(step: CurrentStep, { state, send }: RegistryStep): void {
  setState(step, { askedAt: state.hearing.askedAt })
  for (const each of send) {
    if (each.kind !== 'wantReport') continue
    if (each.node === step.state.config.self.node) step.send.push({ kind: 'wantReport' })
    else tell(step, each.node, { m: 'wantReport' })
  }
}

/** Creates the cluster when the founder registers, and grants it epoch 1 (RG2). Null for all other nodes and requests. */
function foundingStep(step: CurrentStep, ask: Ask): RegistryStep | null {
  const { context } = step
  const { network, cluster, founder, policy } = step.state.config
  if (step.state.config.self.node !== founder || ask?.kind !== 'memberSeen' || ask.member.node !== founder) return null
  const absent = startAuthority({ status: 'absent' }, context.now)
  const { proven } = step.state
  const first = registryStep(absent, { kind: 'create', network, cluster, founder, policy }, context)
  const created = proven === null ? first : beginAnew(first, proven)
  const founded = registryStep(created.state, ask, context)
  return { ...founded, events: [...created.events, ...founded.events] }
}

/** Adds the proof of the grant if this node already knows it, so that signatures need not be collected again. */
function withKnownProof(step: CurrentStep, value: RegisterValue): RegisterValue {
  const known = step.state.decided?.value
  if (value.proof !== null || known === undefined || !sameGrant(known.registry, value.registry)) return value
  return { ...value, proof: known.proof }
}

/** A token has one decided grant, but a round that was overtaken may build on another. */
function sameGrant(a: Created, b: Created): boolean {
  if (a.status !== 'founded' || b.status !== 'founded') return false
  const [one, other] = [a.lastGrant, b.lastGrant]
  return sameToken(one, other) && one.node === other.node && one.nonce === other.nonce
}

function isProven({ registry, proof }: RegisterValue): boolean {
  return registry.status !== 'founded' || proof !== null
}

/** Counts a vote for the current proposal. Only votes under its own ballot count, because another ballot is for another value. */
export function onAccepted(step: CurrentStep, from: NodeId, { ballot, signature }: Message<'accepted'>): void {
  const { proposal } = step.state
  if (proposal?.kind !== 'accepting' || compareBallots(proposal.ballot, ballot) !== 0) return
  const { value, needed, send, events } = proposal
  if (isContradicted(step, { ballot, value })) {
    startAgain(step)
    return
  }
  const sign = whatToSign({ ballot, value })
  if (sign !== null && signature === null) {
    reject(step, { code: 'PEER_SIGNATURE', why: `${from} has not signed the grant` })
    return
  }
  const signatures = new Map(proposal.signatures).set(from, signature)
  setState(step, { proposal: { ...proposal, signatures } })
  if (signatures.size < needed) return
  const signed = new Map([...signatures].flatMap(([node, text]) => (text === null ? [] : [[node, text] as const])))
  const proof = sign === null ? value.proof : step.context.prove(sign, signed)
  const decided: Accepted = { ballot, value: { ...value, proof } }
  forgetUntold(step, events)
  learnFromMajority(step, decided)
  passOn(step, send, events)
  tellOthers(step, { m: 'decided', decided })
  done(step)
}

/** Waits when another node has a higher ballot. The waiting time depends on the node's position in the list, so that nodes do not collide again. */
export function onRefused(step: CurrentStep, from: NodeId, { ballot, promised }: Message<'refused'>): void {
  const { proposal, config, counter } = step.state
  setState(step, { counter: Math.max(counter, promised.counter) })
  if (proposal === null || proposal.kind === 'waiting' || compareBallots(proposal.ballot, ballot) !== 0) return
  // The node has promised this ballot before, and received the question twice.
  const answered = proposal.kind === 'accepting' || proposal.promises.has(from)
  if (answered && compareBallots(promised, ballot) <= 0) return
  keepUntold(step)
  const { ask, attempt, until } = proposal
  setState(step, { proposal: { kind: 'waiting', ask, attempt, until } })
  const rank = config.nodes.indexOf(config.self.node) + 1
  setTimer(step, 'proposal', (LIMITS.arbiterBackOffMs * rank * attempt) as Ms)
}

/** Tries again under a higher ballot, until the time for the request is over. */
export function onProposalTimer(step: CurrentStep): void {
  const { proposal } = step.state
  if (proposal === null) return
  keepUntold(step)
  const { ask, attempt, until } = proposal
  if (step.context.now >= until) {
    refuseAsk(step, ask, 'no majority of the arbiter nodes has answered in time')
    done(step)
    return
  }
  prepare(step, { ask, attempt: attempt + 1, until })
}

/** Restarts the current proposal. Promises and votes for it so far do not count any more. */
export function startAgain(step: CurrentStep): void {
  const { proposal } = step.state
  if (proposal === null || proposal.kind === 'waiting') return
  keepUntold(step)
  const { ask, attempt, until } = proposal
  setState(step, { proposal: { kind: 'waiting', ask, attempt, until } })
  setTimer(step, 'proposal', LIMITS.arbiterBackOffMs)
}

function done(step: CurrentStep): void {
  setState(step, { proposal: null })
  setTimer(step, 'proposal', null)
}

/** Answers that the outcome is unknown: a value that a minority has accepted may still be decided by another node's proposal. */
function refuseAsk(step: CurrentStep, ask: Ask, why: string): void {
  if (ask === null || !isRequest(ask)) return
  const refusal: Refusal = { code: 'UNREACHABLE', why, retryAfterMs: null }
  passOn(step, [{ kind: 'reply', to: ask.from, outcome: { ok: false, ...refusal } }], [])
}

function isRequest(input: RegistryInput): input is Extract<RegistryInput, { readonly from: unknown }> {
  return 'from' in input
}
