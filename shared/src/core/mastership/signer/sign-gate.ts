/**
 * SG3: decides whether a sign request of the engine may go on to the cluster's log. Before the cluster signs, it must
 * know everything that its validator has signed. Another signer may have used the same key: CometBFT's own signer
 * before the move to Baton, or a cluster whose disks are lost. The gate searches the engine's chain for such
 * signatures.
 */

import type { Fork, SignPlace, SignRequest, SignState } from '../../../formats/log/sign-state.ts'
import { afterFork } from './sign-chains.ts'
import { isForChain, isFresh, type SignedUpTo } from './sign-orders.ts'
import { comparePlaces, isOnlyNamed } from './sign-rules.ts'

/** The highest round that CometBFT can have. Recording it as signed closes the whole height. */
export const LAST_ROUND = 2 ** 31 - 1
/**
 * How far a height may lie above the chain. A validator signs at most one height ahead, so a height beyond this margin
 * is a mistake, or belongs to another chain.
 */
export const HEIGHTS_AHEAD = 10

/** The cluster's answer to a sign request: the timestamp to sign with, or the reason for a refusal. */
export type SignAnswer =
  | { readonly signs: true; readonly date: Uint8Array }
  | { readonly signs: false; readonly why: string; readonly last: SignPlace | null }

/** The engine's last block, and the validator's last vote that the chain has recorded. */
export interface SignedChain {
  readonly height: number
  /** The timestamp of the block at `height` or of an earlier block, in Unix ms. */
  readonly date: number
  /** The highest recent height whose commit has a vote of the validator; 0 if there is none. */
  readonly signed: number
}

/** A reason why the gate refuses every request for now. `describeObjection` has the text for operators. */
export type SignObjection =
  | { readonly kind: 'engine-behind'; readonly why: string }
  | { readonly kind: 'unreadable'; readonly why: string }
  /**
   * The log did not accept a fork, or the last signature that an operator's order or the earlier signer's file names.
   */
  | { readonly kind: 'not-recorded'; readonly why: string }
  | { readonly kind: 'log-lost' }
  | { readonly kind: 'not-adopted' }
  /**
   * SG9: the log is lost. The cluster waits for the block `until`, or, if that is null, for its nodes to fence the old
   * master.
   */
  | { readonly kind: 'abstains'; readonly until: number | null }
  /** SG11: the engine runs another chain than the one that the cluster signs for. */
  | { readonly kind: 'other-chain'; readonly fork: Fork }
  /**
   * An operator's order or the earlier signer's file names a height far above the request. The gate does not record
   * that height.
   */
  | { readonly kind: 'named-ahead'; readonly height: number; readonly request: SignRequest }
  | { readonly kind: 'log-ahead'; readonly state: SignState; readonly request: SignRequest }
  /** The chain has a vote of the validator that the log lacks. `isFirst`: the cluster knows of no signature at all. */
  | { readonly kind: 'signed-elsewhere'; readonly height: number; readonly isFirst: boolean }
  /** SG12: the previous signer has voted at `height`, which is too recent to show that it has stopped. */
  | { readonly kind: 'may-still-run'; readonly height: number }

/**
 * What the gate reads from its node. The gate reads again after each task, because any value may have changed
 * meanwhile.
 */
export interface SignerView {
  readonly signState: () => SignState
  /** Whether this node is a standby whose master has just died, so that it may be master in a moment. */
  readonly isTakingOver: () => boolean
  /**
   * SG9: whether all earlier masters are fenced, so that none can release another signature. Null if the cluster's
   * policy lets a master sign alone: such a master cannot be fenced.
   */
  readonly hasFenced: () => boolean | null
  /** Why the engine is not caught up with its chain; null when it is. */
  readonly behind: () => string | null
  /** Whether the engine has been without a new block for longer than the chain's timeouts explain. */
  readonly isStalled: () => boolean
  /**
   * The operator's order on this host, which says up to where the validator has signed; null if there is none. May
   * throw.
   */
  readonly order: () => SignedUpTo | null
  /** SG11: the fork that an operator has ordered on this host; null if there is none. May throw. */
  readonly fork: () => Fork | null
  /**
   * The last signature in CometBFT's own `priv_validator_state.json`; null if there is none. May throw.
   * @param chain if given, the file counts only if its signed bytes name this chain
   */
  readonly signedInFile: (chain?: string) => SignPlace | null
  readonly wallClock: () => number
}

/**
 * IO that the gate yields to its caller. The caller resumes the generator with `next(result)`, or with `throw(error)`.
 */
export type SignTask =
  | { readonly kind: 'pause'; readonly ms: number }
  /** Wait until the node's current write to disk has been committed. */
  | { readonly kind: 'awaitCommit' }
  /** Read the engine's chain. The result is a `SignedChain`. */
  | { readonly kind: 'readChain' }
  | { readonly kind: 'deleteOrder' }
  /** Log a warning, because the cluster has just begun to refuse requests. */
  | { readonly kind: 'warn'; readonly why: string }
  /**
   * `signedBefore`, `fork` and `sign` go to the node's state machine, which writes a log entry. The result is a
   * `SignAnswer`.
   */
  | { readonly kind: 'signedBefore'; readonly place: SignPlace; readonly corrects: boolean }
  | { readonly kind: 'fork'; readonly fork: Fork }
  | { readonly kind: 'sign'; readonly request: SignRequest }

export type SignWork<Result> = Generator<SignTask, Result, unknown>

/** What one mastership knows about the signers before it. */
interface Fence {
  /** SG9: when this master first saw all earlier masters fenced, and its engine's last height just after that. */
  seen: { readonly at: number; readonly height: number } | null
  /** SG12: whether the last place that this master has recorded came from a command that stopped the previous signer. */
  hasStoppedSigner?: boolean
  /** Set when a new mastership begins. That mastership must not rely on this fence. */
  isOver?: true
}

/**
 * How many blocks a master waits after it has fenced the earlier masters. An earlier master may already have signed the
 * first block. The second shows that the engine is not merely catching up.
 */
const BLOCKS_AFTER_FENCE = 2
/**
 * SG12: how many blocks in a row must lack the validator's vote to show that a signer has stopped. One is not enough,
 * because the last block's commit may still get more votes.
 */
export const BLOCKS_WITHOUT_VOTE = 2
/** The objections that can end without an operator. */
const TRANSIENT: readonly SignObjection['kind'][] = ['engine-behind', 'unreadable', 'not-recorded', 'may-still-run']
const TAKEOVER_POLL_MS = 10
/** Only a cluster that has never signed gives this advice. Nodes report an objection as text, so status recognizes such a cluster by it. */
const ADOPT = 'run baton cometbft adopt, or'
const REMEDY = 'stop every other signer of this validator, then run baton cometbft confirm-fenced'

export class SignGate {
  readonly #view: SignerView
  /**
   * Counts how often this process has become master, to detect that the mastership changed while a task was running.
   */
  #masterships = 0
  #isMaster = false
  /** Whether this master's last search for signatures that its log lacks has found no objection. */
  #isHistoryChecked = false
  #objection: SignObjection | null = null
  #fence: Fence = { seen: null }

  constructor(view: SignerView) {
    this.#view = view
  }

  /** Why the gate refuses to sign, as of its last check; null if it does not refuse. */
  get objection(): SignObjection | null {
    return this.#objection
  }

  /** Whether the current objection needs an operator's order to end, at least while the chain is stalled. */
  get needsOperator(): boolean {
    return this.#objection !== null && !TRANSIENT.includes(this.#objection.kind)
  }

  /**
   * Makes the new master search the chain again, because its log may come from a disk that was restored from a
   * snapshot.
   */
  mastershipBegan(): void {
    this.#masterships += 1
    this.#isMaster = true
    this.#isHistoryChecked = false
    this.#objection = null
    this.#fence.isOver = true
    this.#fence = { seen: null }
  }

  mastershipEnded(): void {
    this.#isMaster = false
  }

  /**
   * Answers one sign request. If this node began a new epoch meanwhile (RG2, RG8) and the request was refused, it is
   * decided again in the new epoch, because CometBFT asks for each vote only once.
   */
  *answer(request: SignRequest): SignWork<SignAnswer> {
    const before = this.#isMaster ? this.#masterships : null
    const answer = yield* this.#decide(request)
    const wasInterrupted = !answer.signs && before !== null && this.#isMaster && this.#masterships !== before
    return wasInterrupted ? yield* this.#decide(request) : answer
  }

  *#decide(request: SignRequest): SignWork<SignAnswer> {
    while (this.#view.isTakingOver()) yield { kind: 'pause', ms: TAKEOVER_POLL_MS }
    // The node's state shows a new mastership before it is on disk, and `mastershipBegan` follows only after that
    // commit.
    if (!this.#isMaster) yield { kind: 'awaitCommit' }
    // Refuse here. The state machine could be master by its next step, and would then sign before the gate has checked
    // the chain.
    if (!this.#isMaster) return { signs: false, why: 'this node is not master', last: this.#view.signState().last }
    const hadObjection = this.#objection !== null
    const why = yield* this.#checkHistory(request)
    if (why === null) return (yield { kind: 'sign', request }) as SignAnswer
    if (!hadObjection) yield { kind: 'warn', why }
    return { signs: false, why, last: null }
  }

  /**
   * Checks that the log has all earlier signatures of the validator. The check is repeated after every height without a
   * signature, because another signer may have taken over.
   * @returns why the request must be refused, or null
   */
  *#checkHistory(request: SignRequest): SignWork<string | null> {
    const isNext = request.height <= lastHeight(this.#view) + 1
    if (this.#isHistoryChecked && isNext && fitsState(this.#view, request)) return null
    const mastership = this.#masterships
    let objection: SignObjection | null
    try {
      objection = yield* findObjection(this.#view, this.#fence, request)
    } catch (error) {
      objection = { kind: 'unreadable', why: (error as Error).message }
    }
    if (mastership !== this.#masterships) return 'another mastership has begun'
    this.#objection = objection
    this.#isHistoryChecked = objection === null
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
      return `the cluster has not taken over from the old signer: ${ADOPT} ${REMEDY}`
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
    case 'may-still-run':
      return `block ${objection.height} has a vote of the previous signer, so the cluster waits for ${BLOCKS_WITHOUT_VOTE} blocks without one`
    case 'signed-elsewhere': {
      const remedy = objection.isFirst ? `${ADOPT} ${REMEDY}` : REMEDY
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
  const unapplied = (yield* applyFork(view, fence, request)) ?? (yield* applyOrder(view, fence, request))
  if (unapplied !== null) return unapplied
  const state = view.signState()
  const { last, lost, former } = state
  if (isFarAbove(last, request)) return { kind: 'log-ahead', state, request }
  if (lost) return yield* waitOutLoss(view, fence)
  const isFirst = hasNeverSigned(state)
  const read = yield* readChain()
  if (read.signed > lastHeight(view)) return { kind: 'signed-elsewhere', height: read.signed, isFirst }
  // SG3: a chain without recent votes of the validator proves nothing, because its old signer may only be slow. So the first signature needs an order.
  if (isFirst) return { kind: 'not-adopted' }
  // After a fork, CometBFT's own state file may belong to an earlier chain.
  const inFile = view.signedInFile(former && state.chain)
  // The file is ahead of the log if CometBFT has signed by itself after a release.
  const isFileAhead =
    inFile !== null && !isFarAbove(inFile, request) && (last === null || comparePlaces(inFile, last) > 0)
  const unrecorded = isFileAhead ? yield* recordPlace(inFile) : null
  if (unrecorded !== null) return unrecorded
  if (isFileAhead) fence.hasStoppedSigner = false
  // SG12: whoever has declared the last signature may be wrong that its signer has stopped, so the chain must show it.
  const isDeclared = isOnlyNamed(view.signState()) && fence.hasStoppedSigner !== true
  if (isDeclared && hasRecentVote(read) && !view.isStalled()) return { kind: 'may-still-run', height: read.signed }
  const chain = chainIdToAdd(view, request)
  return chain === null ? null : yield* writeToLog({ kind: 'fork', fork: { from: chain, to: chain } })
}

/** SG12: whether the validator's last vote in the chain is too recent to show that its signer has stopped. */
export function hasRecentVote({ height, signed }: SignedChain): boolean {
  return signed > 0 && height < signed + BLOCKS_WITHOUT_VOTE
}

/**
 * Whether the gate may skip its full check: the last signature is the cluster's own, belongs to the request's chain and
 * is not far above the request, and no chain id is due to be added to the sign state.
 */
function fitsState(view: SignerView, request: SignRequest): boolean {
  const state = view.signState()
  const { last, chain = request.chain } = state
  if (isOnlyNamed(state)) return false
  return chain === request.chain && !isFarAbove(last, request) && chainIdToAdd(view, request) === null
}

/**
 * Whether the last height in the state may be an operator's typing error. Only versions without chain ids recorded such
 * a height unchecked. In a state with a chain id, the height was near the chain and may cover real signatures.
 */
function mayBeMistyped(state: SignState): boolean {
  return isOnlyNamed(state) && state.chain === undefined
}

function hasNeverSigned({ last, former = [] }: SignState): boolean {
  return last === null && former.every((one) => one.last === null)
}

function isFarAbove(place: SignPlace | null, request: SignPlace): boolean {
  return place !== null && place.height > request.height + HEIGHTS_AHEAD
}

/**
 * SG11: the chain id to add to a sign state that has none; null if nothing is to be added now. The id comes from the
 * first request above the last signature.
 */
function chainIdToAdd(view: SignerView, request: SignRequest): string | null {
  const { last, chain } = view.signState()
  if (chain !== undefined || request.chain === undefined) return null
  return last === null || comparePlaces(request, last) > 0 ? request.chain : null
}

/**
 * SG11: applies the fork that an operator has ordered, when the master's engine first asks for a signature in the new
 * chain.
 */
function* applyFork(view: SignerView, fence: Fence, request: SignRequest): SignWork<SignObjection | null> {
  const { chain: to } = request
  const { chain: from, last } = view.signState()
  if (to === undefined || to === from) return null
  const fork = view.fork()
  if (fork?.to !== to || afterFork(view.signState(), fork) === null) {
    return from === undefined ? null : { kind: 'other-chain', fork: { from, to } }
  }
  // Forget the fence, because its height belongs to the old chain.
  fence.seen = null
  // If the state has no chain id, a master without the fork order may already have signed in the new chain.
  const bindsBoth = from === undefined && !isFarAbove(last, request)
  return yield* writeToLog({ kind: 'fork', fork: { ...fork, bindsBoth } })
}

/**
 * SG9: after a loss of the log, abstains until the chain has passed every height that an earlier master can have signed before it was
 * fenced. Then records the chain's height as signed, which ends the loss.
 *
 * The lost log cannot say what was signed, but the chain bounds it. An earlier master signs only with a second disk, and finds none once
 * the fence stands. Until then, its engine could ask only for the height after a decided block. This node's engine may lag, so the height
 * that it had at the fence is no bound by itself. A block that is dated after the fence is one, because it was not decided before, unless
 * this host's clock is behind the chain's. So nothing was signed above the recorded height. If the chain has a later vote of the validator
 * all the same, another signer runs, and this one stays silent.
 */
function* waitOutLoss(view: SignerView, fence: Fence): SignWork<SignObjection | null> {
  const hasFenced = view.hasFenced()
  // A cluster that has never signed needs an operator: the validator's original signer may still be running.
  if (hasFenced === null || hasNeverSigned(view.signState())) return { kind: 'log-lost' }
  if (fence.seen === null && !hasFenced) return { kind: 'abstains', until: null }
  const at = view.wallClock()
  const { height, date, signed } = yield* readChain()
  fence.seen ??= { at, height }
  const until = Math.max(fence.seen.height + BLOCKS_AFTER_FENCE, lastHeight(view) + 1)
  if (fence.isOver || height < until || !(date > fence.seen.at))
    return { kind: 'abstains', until: Math.max(until, height + 1) }
  if (signed >= until) return { kind: 'signed-elsewhere', height: signed, isFirst: false }
  return yield* recordPlace({ height, round: LAST_ROUND, step: 'precommit' })
}

/** Records in the log what an operator's order declares as signed, and then deletes the order. */
function* applyOrder(view: SignerView, fence: Fence, request: SignRequest): SignWork<SignObjection | null> {
  const order = view.order()
  if (order === null || !isForChain(order, request.chain)) return null
  const isRecent = isFresh(order, view.wallClock())
  const state = view.signState()
  const { last, lost } = state
  // An expired order does not cover what the cluster has signed since, so it must not end a later loss of the log.
  if (isRecent || (order.place !== null && !(lost && last !== null))) {
    if (isFarAbove(order.place, request)) return { kind: 'named-ahead', height: order.place!.height, request }
    const place = order.place ?? (yield* endOfCurrentHeight(request))
    const corrects = isRecent && mayBeMistyped(state) && isFarAbove(last, request)
    // The log may cover the order already: a node that is killed before it deletes the order finds it again later.
    const isCovered = !lost && !corrects && last !== null && comparePlaces(place, last) <= 0
    const unrecorded = isCovered ? null : yield* recordPlace(place, corrects)
    if (unrecorded !== null) return unrecorded
    fence.hasStoppedSigner = isRecent && order.hasStoppedSigner === true
  }
  yield { kind: 'deleteOrder' }
  return null
}

/**
 * The last round and step of the height that the chain is deciding. A chain without blocks need not begin at height 1,
 * so its height is taken from the request.
 */
function* endOfCurrentHeight(request: SignRequest): SignWork<SignPlace> {
  const next = (yield* readChain()).height + 1
  return { height: next === 1 ? request.height : next, round: LAST_ROUND, step: 'precommit' }
}

function recordPlace(place: SignPlace, corrects = false): SignWork<SignObjection | null> {
  return writeToLog({ kind: 'signedBefore', place, corrects })
}

function* writeToLog(task: Extract<SignTask, { kind: 'signedBefore' | 'fork' }>): SignWork<SignObjection | null> {
  const answer = (yield task) as SignAnswer
  return answer.signs ? null : { kind: 'not-recorded', why: answer.why }
}

function* readChain(): SignWork<SignedChain> {
  return (yield { kind: 'readChain' }) as SignedChain
}

function lastHeight(view: SignerView): number {
  return view.signState().last?.height ?? 0
}
