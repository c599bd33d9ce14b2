/**
 * SG3: decides whether a request of the engine reaches the log. The cluster must know what its validator has signed before it signs more. Another
 * signer may have used the key: CometBFT's own before Baton, or a cluster whose disks are lost. The signatures of that signer are in the chain.
 */

import type { Fork, SignPlace, SignRequest, SignState } from '../../../formats/log/sign-state.ts'
import { afterFork } from './sign-chains.ts'
import { isForChain, isFresh, type SignedUpTo } from './sign-orders.ts'
import { comparePlaces, isOnlyNamed } from './sign-rules.ts'

/** No round is higher. */
export const LAST_ROUND = 2 ** 31 - 1
/** A validator signs at most one height above its chain. A place further above the engine's request is a mistake, or of another chain. */
export const HEIGHTS_AHEAD = 10

/** What the cluster says to a request: the date under which to sign, or why not. */
export type SignAnswer =
  | { readonly signs: true; readonly date: Uint8Array }
  | { readonly signs: false; readonly why: string; readonly last: SignPlace | null }

/** What the engine's chain shows of a validator. */
export interface SignedChain {
  readonly height: number
  /** Of that block or an earlier one, in Unix ms. */
  readonly date: number
  /** The highest of the last heights whose commit has its vote; 0 for none. */
  readonly signed: number
}

export type SignObjection =
  | { readonly kind: 'engine-behind'; readonly why: string }
  | { readonly kind: 'unreadable'; readonly why: string }
  /** The log has not recorded the place from an operator's order, or from the earlier signer's file. */
  | { readonly kind: 'not-recorded'; readonly why: string }
  | { readonly kind: 'log-lost' }
  | { readonly kind: 'not-adopted' }
  /** SG9: the log is lost, and the cluster waits for its nodes, or for this block of the chain. */
  | { readonly kind: 'abstains'; readonly until: number | null }
  /** SG11: the engine runs another chain than the one that the cluster signs for. */
  | { readonly kind: 'other-chain'; readonly fork: Fork }
  /** An order, or the earlier signer's file, names this height. It is far above the request, and is not recorded. */
  | { readonly kind: 'named-ahead'; readonly height: number; readonly request: SignRequest }
  | { readonly kind: 'log-ahead'; readonly state: SignState; readonly request: SignRequest }
  /** `isFirst`: the cluster knows of no signature at all. */
  | { readonly kind: 'signed-elsewhere'; readonly height: number; readonly isFirst: boolean }

/** What the gate reads of its node. Each may have changed after a task. */
export interface SignerView {
  /** The validator has another signer until an order says otherwise, even if the chain shows no vote of it. */
  readonly awaitsAdoption?: boolean
  readonly signState: () => SignState
  /** This node is the standby of a dead master. */
  readonly isTakingOver: () => boolean
  /** SG9: whether no earlier master can get a further signature; null if the cluster may sign alone, so that no node can know. */
  readonly hasFenced: () => boolean | null
  /** Why the engine is not in step with its chain; null when it is. */
  readonly behind: () => string | null
  /** May throw. */
  readonly order: () => SignedUpTo | null
  /** SG11: the fork that an operator has ordered. May throw. */
  readonly fork: () => Fork | null
  /** SG11: the other nodes of the cluster whose programs cannot read a chain id, and those that are away and so do not tell. */
  readonly unreadBy: () => { readonly older: readonly string[]; readonly away: readonly string[] }
  /** The last signature in the file of the engine's own signer. May throw. */
  readonly signedInFile: () => SignPlace | null
  readonly wallClock: () => number
}

/** What the caller does for the gate. It passes the result to `next`, or a failure to `throw`. */
export type SignTask =
  | { readonly kind: 'pause'; readonly ms: number }
  /** Ends with the running commit of the machine. */
  | { readonly kind: 'awaitCommit' }
  /** Result: `SignedChain`. */
  | { readonly kind: 'readChain' }
  | { readonly kind: 'deleteOrder' }
  /** The cluster begins to refuse. */
  | { readonly kind: 'warn'; readonly why: string }
  /** These are inputs of the machine. Result: `SignAnswer`. */
  | { readonly kind: 'signedBefore'; readonly place: SignPlace; readonly corrects: boolean }
  | { readonly kind: 'fork'; readonly fork: Fork }
  | { readonly kind: 'sign'; readonly request: SignRequest }

export type SignWork<Result> = Generator<SignTask, Result, unknown>

/** SG9: when a master has first found its predecessors fenced, and the last block that its engine had afterwards. */
interface Fence {
  seen: { readonly at: number; readonly height: number } | null
  /** Another mastership has begun, and needs a fence of its own. */
  isOver?: true
}

/** The block after the last one may be signed already. One more shows that the engine is not just catching up. */
const BLOCKS_AFTER_FENCE = 2
const PASSING: readonly SignObjection['kind'][] = ['engine-behind', 'unreadable', 'not-recorded']
const TAKEOVER_LOOK_MS = 10
const REMEDY = 'stop every other signer of this validator, then run baton cometbft confirm-fenced'

export class SignGate {
  readonly #view: SignerView
  /** Counts the masterships of this process, because one may end during a task. */
  #masterships = 0
  #isMaster = false
  #isPastKnown = false
  #objection: SignObjection | null = null
  #fence: Fence = { seen: null }

  constructor(view: SignerView) {
    this.#view = view
  }

  /** Why nothing is signed, as last found. */
  get objection(): SignObjection | null {
    return this.#objection
  }

  /** While the chain stands, only an order of an operator ends the objection. */
  get needsOperator(): boolean {
    return this.#objection !== null && !PASSING.includes(this.#objection.kind)
  }

  /** A new master looks into the chain again: its log may be from an old disk. */
  mastershipBegan(): void {
    this.#masterships += 1
    this.#isMaster = true
    this.#isPastKnown = false
    this.#objection = null
    this.#fence.isOver = true
    this.#fence = { seen: null }
  }

  mastershipEnded(): void {
    this.#isMaster = false
  }

  /** CometBFT asks for each vote once. So a request that this master's own new epoch has cut off (RG2, RG8) is judged again, under that epoch. */
  *answer(request: SignRequest): SignWork<SignAnswer> {
    const before = this.#isMaster ? this.#masterships : null
    const answer = yield* this.#judge(request)
    const isCutOff = !answer.signs && before !== null && this.#isMaster && this.#masterships !== before
    return isCutOff ? yield* this.#judge(request) : answer
  }

  *#judge(request: SignRequest): SignWork<SignAnswer> {
    while (this.#view.isTakingOver()) yield { kind: 'pause', ms: TAKEOVER_LOOK_MS }
    // The state shows a mastership before its commit has ended.
    if (!this.#isMaster) yield { kind: 'awaitCommit' }
    // Not left to the machine, which may be master by its next step, before the chain was checked.
    if (!this.#isMaster) return { signs: false, why: 'this node is not master', last: this.#view.signState().last }
    const hadObjection = this.#objection !== null
    const why = yield* this.#checkPast(request)
    if (why === null) return (yield { kind: 'sign', request }) as SignAnswer
    if (!hadObjection) yield { kind: 'warn', why }
    return { signs: false, why, last: null }
  }

  /** Returns why there must be no signature, or null. After a height without a signature, another signer may have taken over. */
  *#checkPast(request: SignRequest): SignWork<string | null> {
    const isNext = request.height <= lastHeight(this.#view) + 1
    if (this.#isPastKnown && isNext && fitsState(this.#view, request)) return null
    const mastership = this.#masterships
    let objection: SignObjection | null
    try {
      objection = yield* findObjection(this.#view, this.#fence, request)
    } catch (error) {
      objection = { kind: 'unreadable', why: (error as Error).message }
    }
    if (mastership !== this.#masterships) return 'another mastership has begun'
    this.#objection = objection
    this.#isPastKnown = objection === null
    return objection && describeObjection(objection)
  }
}

export function describeObjection(objection: SignObjection): string {
  switch (objection.kind) {
    case 'engine-behind':
      return `the engine is not in step with its chain: ${objection.why}`
    case 'unreadable':
      return `the chain cannot be read: ${objection.why}`
    case 'not-recorded':
      return objection.why
    case 'log-lost':
      return `the cluster has lost the log of what it signed: ${REMEDY}`
    case 'not-adopted':
      return `the cluster has not taken over from the old signer: run baton cometbft adopt, or ${REMEDY}`
    case 'abstains': {
      const end = objection.until === null ? 'all nodes but one follow this master' : `block ${objection.until}`
      return `a lost master may have signed more than the log has, so the cluster abstains until ${end}. If the chain has stalled: ${REMEDY} --signed-up-to HEIGHT/ROUND`
    }
    case 'other-chain':
      return `the engine runs the chain ${objection.fork.to}, and the cluster signs for ${objection.fork.from}. If that is a fork, run ${forkCommand(objection.fork)}`
    case 'named-ahead':
      return `an order or a sign state names height ${objection.height} as signed, and the chain is only at ${objection.request.height}. If that is a mistake, ${REMEDY}`
    case 'log-ahead': {
      const { state, request } = objection
      const fork = `If the chain has begun anew under another id, run ${forkCommand({ from: 'OLD-ID', to: request.chain ?? 'NEW-ID' })}`
      const remedies = [
        `the sign state is at height ${state.last?.height}, and the chain is only at ${request.height}`,
        state.chain === undefined ? fork : 'A chain that begins anew needs another id',
        ...(mayBeMistyped(state) ? [`If that height was mistyped, ${REMEDY}`] : []),
      ]
      return remedies.join('. ')
    }
    case 'signed-elsewhere': {
      const remedy = objection.isFirst ? `run baton cometbft adopt, or ${REMEDY}` : REMEDY
      return `the validator has signed height ${objection.height} without this cluster: ${remedy}`
    }
  }
}

function forkCommand({ from, to }: Fork): string {
  return `baton cometbft fork --from ${from} --to ${to}`
}

function* findObjection(view: SignerView, fence: Fence, request: SignRequest): SignWork<SignObjection | null> {
  const behind = view.behind()
  if (behind !== null) return { kind: 'engine-behind', why: behind }
  const unapplied = (yield* applyFork(view, fence, request)) ?? (yield* applyOrder(view, request))
  if (unapplied !== null) return unapplied
  const state = view.signState()
  const { last, lost, former } = state
  if (isFarAbove(last, request)) return { kind: 'log-ahead', state, request }
  if (lost) return yield* outwait(view, fence)
  const isEmpty = hasNeverSigned(state)
  const isWaiting = isEmpty && view.awaitsAdoption === true
  // After a fork, the file can only be of an earlier chain: its folder has had no key since.
  const inFile = isEmpty && former === undefined && !isWaiting ? view.signedInFile() : null
  if (isFarAbove(inFile, request)) return { kind: 'named-ahead', height: inFile!.height, request }
  const unrecorded = inFile === null ? null : yield* record(inFile)
  if (unrecorded !== null) return unrecorded
  const { signed } = yield* readChain()
  if (signed > lastHeight(view))
    return { kind: 'signed-elsewhere', height: signed, isFirst: isEmpty && inFile === null }
  if (isWaiting) return { kind: 'not-adopted' }
  const chain = chainToName(view, request)
  return chain === null ? null : yield* recorded({ kind: 'fork', fork: { from: chain, to: chain } })
}

/** Whether the sign state is that of the request's chain, as far as that shows without reading the chain. */
function fitsState(view: SignerView, request: SignRequest): boolean {
  const { last, chain = request.chain } = view.signState()
  return chain === request.chain && !isFarAbove(last, request) && chainToName(view, request) === null
}

/** Only earlier versions have recorded a far height. With a chain id, a named height was near the chain, and stands for signatures. */
function mayBeMistyped(state: SignState): boolean {
  return isOnlyNamed(state) && state.chain === undefined
}

function hasNeverSigned({ last, former = [] }: SignState): boolean {
  return last === null && former.every((one) => one.last === null)
}

function isFarAbove(place: SignPlace | null, request: SignPlace): boolean {
  return place !== null && place.height > request.height + HEIGHTS_AHEAD
}

/** SG11: a state without a chain id gets that of the next request that it allows, once every node can read it. */
function chainToName(view: SignerView, request: SignRequest): string | null {
  const { last, chain } = view.signState()
  if (chain !== undefined || request.chain === undefined) return null
  const { older, away } = view.unreadBy()
  const isAllowed = last === null || comparePlaces(request, last) > 0
  return isAllowed && older.length + away.length === 0 ? request.chain : null
}

/** SG11: a fork takes effect when the engine of the master first asks in the new chain. */
function* applyFork(view: SignerView, fence: Fence, request: SignRequest): SignWork<SignObjection | null> {
  const { chain: to } = request
  const { chain: from, last } = view.signState()
  if (to === undefined || to === from) return null
  const fork = view.fork()
  if (fork?.to !== to || afterFork(view.signState(), fork) === null) {
    return from === undefined ? null : { kind: 'other-chain', fork: { from, to } }
  }
  const { older } = view.unreadBy()
  if (older.length > 0)
    return { kind: 'not-recorded', why: `a fork needs Baton 0.4.0 on every node: upgrade or stop ${older.join(', ')}` }
  // Its height is one of the old chain.
  fence.seen = null
  // Without a chain id, a master that had no order may have signed in the new chain already.
  const bindsBoth = from === undefined && !isFarAbove(last, request)
  return yield* recorded({ kind: 'fork', fork: { ...fork, bindsBoth } })
}

/** SG9: ends the loss when the chain has passed every height that can have been signed before the fence. */
function* outwait(view: SignerView, fence: Fence): SignWork<SignObjection | null> {
  const hasFenced = view.hasFenced()
  // A cluster that has never signed may stand beside a validator that it has not adopted.
  if (hasFenced === null || hasNeverSigned(view.signState())) return { kind: 'log-lost' }
  if (fence.seen === null && !hasFenced) return { kind: 'abstains', until: null }
  const at = view.wallClock()
  const { height, date, signed } = yield* readChain()
  fence.seen ??= { at, height }
  const until = Math.max(fence.seen.height + BLOCKS_AFTER_FENCE, lastHeight(view) + 1)
  if (fence.isOver || height < until || !(date > fence.seen.at))
    return { kind: 'abstains', until: Math.max(until, height + 1) }
  if (signed >= until) return { kind: 'signed-elsewhere', height: signed, isFirst: false }
  return yield* record({ height, round: LAST_ROUND, step: 'precommit' })
}

function* applyOrder(view: SignerView, request: SignRequest): SignWork<SignObjection | null> {
  const order = view.order()
  if (order === null || !isForChain(order, request.chain)) return null
  const isNew = isFresh(order, view.wallClock())
  const state = view.signState()
  const { last, lost } = state
  // An old order says nothing of what the cluster has signed since, so it must not end a later loss of the log.
  if (isNew || (order.place !== null && !(lost && last !== null))) {
    if (isFarAbove(order.place, request)) return { kind: 'named-ahead', height: order.place!.height, request }
    const place = order.place ?? (yield* presentPlace(request))
    const corrects = isNew && mayBeMistyped(state) && isFarAbove(last, request)
    // A node that is killed before it deletes the order finds it again when the cluster has signed more.
    const isOld = !lost && !corrects && last !== null && comparePlaces(place, last) <= 0
    const unrecorded = isOld ? null : yield* record(place, corrects)
    if (unrecorded !== null) return unrecorded
  }
  yield { kind: 'deleteOrder' }
  return null
}

/** The end of the height that the chain works on. A chain without blocks need not begin at 1. */
function* presentPlace(request: SignRequest): SignWork<SignPlace> {
  const next = (yield* readChain()).height + 1
  return { height: next === 1 ? request.height : next, round: LAST_ROUND, step: 'precommit' }
}

function record(place: SignPlace, corrects = false): SignWork<SignObjection | null> {
  return recorded({ kind: 'signedBefore', place, corrects })
}

function* recorded(task: Extract<SignTask, { kind: 'signedBefore' | 'fork' }>): SignWork<SignObjection | null> {
  const answer = (yield task) as SignAnswer
  return answer.signs ? null : { kind: 'not-recorded', why: answer.why }
}

function* readChain(): SignWork<SignedChain> {
  return (yield { kind: 'readChain' }) as SignedChain
}

function lastHeight(view: SignerView): number {
  return view.signState().last?.height ?? 0
}
