/** Answers the engine's requests to sign: runs the `SignGate` of the core, with the files, the chain and the machine of this node (SG3). */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Instant, NodeId } from '@baton/shared/base/ids'
import type { Log } from '@baton/shared/base/log'
import { stateInChain } from '@baton/shared/core/mastership/signer/sign-chains'
import type { SignerView } from '@baton/shared/core/mastership/signer/sign-gate'
import {
  describeObjection,
  LAST_ROUND,
  type SignAnswer,
  type SignedChain,
  SignGate,
  type SignTask,
} from '@baton/shared/core/mastership/signer/sign-gate'
import { isForChain, isFresh, isSuperseded, type SignedUpTo } from '@baton/shared/core/mastership/signer/sign-orders'
import { signRules } from '@baton/shared/core/mastership/signer/sign-rules'
import { signStateOf } from '@baton/shared/core/node/log/signatures'
import { isTakingOver } from '@baton/shared/core/node/mastership/takeover'
import { hasFenced, neverSignsAlone } from '@baton/shared/core/node/recovery/fence'
import type { NodeState } from '@baton/shared/core/node/state'
import type { Fork, SignPlace, SignRequest } from '@baton/shared/formats/log/sign-state'
import { SIGN_CHAINS_SINCE } from '@baton/shared/formats/peer-messages'
import { deleteFork, readFork } from './cometbft/fork-file.ts'
import { homeAt, signedInFile } from './cometbft/home.ts'
import { deleteOrder, readOrder } from './cometbft/order-file.ts'
import type { SignRequests } from './sign-requests.ts'

export interface ClusterSignerPorts {
  readonly state: () => NodeState
  readonly requests: Pick<SignRequests, 'sign' | 'signedBefore' | 'fork' | 'refuseAll'>
  /** Resolves when the running commit of the machine has ended. */
  readonly committed: () => Promise<void>
  /** Of the CometBFT node. */
  readonly home: string
  readonly dataFolder: string
  readonly awaitsAdoption?: boolean
  /** Why the engine is not in step with its chain; null when it is. */
  readonly behind: () => string | null
  readonly chain: () => Promise<SignedChain>
  /** The version of the link with a node; null without a link. */
  readonly protocolOf: (node: NodeId) => number | null
  readonly now: () => Instant
  readonly log: Pick<Log, 'warn'>
}

export class ClusterSigner {
  readonly #ports: ClusterSignerPorts
  readonly #gate: SignGate
  /** The date of the order on this host, and the last signature in the log when the node found that order. */
  #found: { readonly at: number; readonly last: SignPlace | null } | null = null

  constructor(ports: ClusterSignerPorts) {
    const { state, home, dataFolder, behind, now, awaitsAdoption = false } = ports
    this.#ports = ports
    this.#gate = new SignGate({
      awaitsAdoption,
      signState: () => signStateOf(state()),
      isTakingOver: () => isTakingOver(state(), now()),
      hasFenced: () => (neverSignsAlone(state()) ? hasFenced(state()) : null),
      behind,
      order: () => readOrder(dataFolder),
      fork: () => readFork(dataFolder),
      chainIdBlockers: () => this.#chainIdBlockers(),
      signedInFile: () => signedInFile(homeAt(home)),
      wallClock: () => Date.now(),
    })
  }

  /** Why nothing is signed, as last found. */
  get objection(): string | null {
    const { objection } = this.#gate
    return objection && describeObjection(objection)
  }

  /** Nothing is signed before an operator has given an order. */
  needsOperator(): boolean {
    const { objection, needsOperator } = this.#gate
    if (objection?.kind === 'other-chain') return this.#ordered()?.to !== objection.fork.to
    return needsOperator && this.#order() === null && this.#ordered() === null
  }

  /** No request of this height can be signed any more. */
  hasClosed(height: number): boolean {
    const { last } = signStateOf(this.#ports.state())
    return last?.height === height && last.round === LAST_ROUND
  }

  /** SG11: why this node could not take over with an engine in this chain; null if it could. A master says it when it refuses. */
  objectionToChain(to: string): string | null {
    const state = this.#ports.state()
    const { chain: from = to } = signStateOf(state)
    if (from === to || state.election.own?.node === state.config.election.node) return null
    const ordered = this.#ordered()
    if (ordered?.from === from && ordered.to === to) return null
    const hasLeft = stateInChain(signStateOf(state), to) !== null
    return hasLeft
      ? `it runs the chain ${to}, which the cluster has left for ${from}. Give it the new genesis and data`
      : describeObjection({ kind: 'other-chain', fork: { from, to } })
  }

  /** SG9: an operator has just said on this host that no other signer runs. */
  isConfirmed(): boolean {
    const order = this.#order()
    return order !== null && isFresh(order, Date.now())
  }

  /** Call it often. Another node may have applied the fork as master. A master that signs has no use for the order, also if it is this node. */
  forgetDoneOrders(): void {
    const { state, dataFolder } = this.#ports
    const signState = signStateOf(state())
    const ordered = this.#ordered()
    if (ordered !== null && ordered.to === signState.chain) deleteFork(dataFolder)
    const order = this.#order()
    if (order === null) return
    if (this.#found?.at !== order.at) this.#found = { at: order.at, last: signState.last }
    if (isSuperseded(order, this.#found.last, signState)) deleteOrder(dataFolder)
  }

  mastershipBegan(): void {
    this.#gate.mastershipBegan()
  }

  mastershipEnded(): void {
    this.#gate.mastershipEnded()
    this.#ports.requests.refuseAll()
  }

  /** @param logging called when the request has passed the gate, and the log is about to take it */
  async ask(request: SignRequest, logging?: () => void): Promise<SignAnswer> {
    const work = this.#gate.answer(request)
    let next = work.next()
    while (next.done !== true) {
      if (next.value.kind === 'sign' && logging !== undefined && this.#logTakes(request)) logging()
      next = await this.#perform(next.value).then(
        (result) => work.next(result),
        (error: unknown) => work.throw(error),
      )
    }
    return next.value
  }

  #logTakes(request: SignRequest): boolean {
    const state = this.#ports.state()
    return !('why' in signRules(signStateOf(state), request, state.guard.token))
  }

  #ordered(): Fork | null {
    return ifReadable(() => readFork(this.#ports.dataFolder))
  }

  #order(): SignedUpTo | null {
    const order = ifReadable(() => readOrder(this.#ports.dataFolder))
    return order !== null && isForChain(order, this.#ordered()?.to ?? signStateOf(this.#ports.state()).chain)
      ? order
      : null
  }

  #chainIdBlockers(): ReturnType<SignerView['chainIdBlockers']> {
    const { protocolOf } = this.#ports
    const { restart, election, config } = this.#ports.state()
    const nodes = [...new Set([...restart.nodes, ...election.peers.keys()])].filter(
      (node) => node !== config.election.node && !election.revoked.has(node),
    )
    return {
      older: nodes.filter((node) => (protocolOf(node) ?? SIGN_CHAINS_SINCE) < SIGN_CHAINS_SINCE),
      away: nodes.filter((node) => protocolOf(node) === null),
    }
  }

  async #perform(task: SignTask): Promise<unknown> {
    const { requests, committed, chain, dataFolder, log } = this.#ports
    switch (task.kind) {
      case 'pause':
        return sleep(task.ms)
      case 'awaitCommit':
        return committed()
      case 'readChain':
        return chain()
      case 'deleteOrder':
        return deleteOrder(dataFolder)
      case 'warn':
        return log.warn({ event: 'signs-nothing', why: task.why }, `nothing is signed for the engine: ${task.why}`)
      case 'signedBefore':
        return requests.signedBefore(task.place, null, task.corrects)
      case 'fork':
        return requests.fork(task.fork)
      case 'sign':
        return requests.sign(task.request)
    }
  }
}

/** The gate tells of a file that cannot be read. */
function ifReadable<T>(read: () => T | null): T | null {
  try {
    return read()
  } catch {
    return null
  }
}
