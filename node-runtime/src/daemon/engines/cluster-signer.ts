/**
 * SG3: answers the engine's sign requests. Runs the core's `SignGate`, and does its IO: the operator's files, reads of
 * the engine's chain, and inputs to the node's state machine.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Instant } from '@baton/shared/base/ids'
import type { Log } from '@baton/shared/base/log'
import { stateInChain } from '@baton/shared/core/mastership/signer/sign-chains'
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
import { deleteFork, readFork } from './cometbft/fork-file.ts'
import { chainInFile, homeAt, signedInFile } from './cometbft/home.ts'
import { deleteOrder, readOrder } from './cometbft/order-file.ts'
import type { SignRequests } from './sign-requests.ts'

export interface ClusterSignerPorts {
  readonly state: () => NodeState
  readonly requests: Pick<SignRequests, 'sign' | 'signedBefore' | 'fork' | 'refuseAll'>
  /** Resolves when the node's current write to disk has been committed. */
  readonly committed: () => Promise<void>
  /** The home folder of the CometBFT node. */
  readonly home: string
  readonly dataFolder: string
  /** Why the engine is not caught up with its chain; null when it is. */
  readonly behind: () => string | null
  readonly isStalled: () => boolean
  readonly chain: () => Promise<SignedChain>
  readonly now: () => Instant
  readonly log: Pick<Log, 'warn'>
}

export class ClusterSigner {
  readonly #ports: ClusterSignerPorts
  readonly #gate: SignGate
  /**
   * The date of the operator's order on this host, and the log's last signature when this node first saw that order.
   */
  #orderSeen: { readonly at: number; readonly last: SignPlace | null } | null = null

  constructor(ports: ClusterSignerPorts) {
    const { state, home, dataFolder, behind, isStalled, now } = ports
    this.#ports = ports
    this.#gate = new SignGate({
      signState: () => signStateOf(state()),
      isTakingOver: () => isTakingOver(state(), now()),
      hasFenced: () => (neverSignsAlone(state()) ? hasFenced(state()) : null),
      behind,
      isStalled,
      order: () => readOrder(dataFolder),
      fork: () => readFork(dataFolder),
      signedInFile: (chain) =>
        chain === undefined || chainInFile(homeAt(home)) === chain ? signedInFile(homeAt(home)) : null,
      wallClock: () => Date.now(),
    })
  }

  /** Why the gate refuses to sign, as of its last check; null if it does not refuse. */
  get objection(): string | null {
    const { objection } = this.#gate
    return objection && describeObjection(objection)
  }

  /** Whether the gate will go on refusing until an operator gives an order, and no such order is on this host yet. */
  needsOperator(): boolean {
    const { objection, needsOperator } = this.#gate
    if (objection?.kind === 'other-chain') return this.#orderedFork()?.to !== objection.fork.to
    return needsOperator && this.#order() === null && this.#orderedFork() === null
  }

  /** Whether the log records the last possible round of this height, so that nothing more can be signed at it. */
  isHeightClosed(height: number): boolean {
    const { last } = signStateOf(this.#ports.state())
    return last?.height === height && last.round === LAST_ROUND
  }

  /**
   * SG11: why this node could not take over while its engine runs the chain `to`; null if it could. Always null on the
   * master, which reports a wrong chain when it refuses a request.
   */
  objectionToChain(to: string): string | null {
    const state = this.#ports.state()
    const { chain: from = to } = signStateOf(state)
    if (from === to || state.election.own?.node === state.config.election.node) return null
    const orderedFork = this.#orderedFork()
    if (orderedFork?.from === from && orderedFork.to === to) return null
    const hasLeft = stateInChain(signStateOf(state), to) !== null
    return hasLeft
      ? `it runs the chain ${to}, which the cluster has left for ${from}. Give it the new genesis and data`
      : describeObjection({ kind: 'other-chain', fork: { from, to } })
  }

  /** SG9: whether an operator has recently confirmed on this host that no other signer runs. */
  isConfirmed(): boolean {
    const order = this.#order()
    return order !== null && isFresh(order, Date.now())
  }

  /**
   * Deletes the operator's fork file once the log shows the fork, and the order file once the cluster has signed past
   * the order. The master that did so may be another node, so call this often on every node.
   */
  deleteFinishedOrders(): void {
    const { state, dataFolder } = this.#ports
    const signState = signStateOf(state())
    const orderedFork = this.#orderedFork()
    if (orderedFork !== null && orderedFork.to === signState.chain) deleteFork(dataFolder)
    const order = this.#order()
    if (order === null) return
    if (this.#orderSeen?.at !== order.at) this.#orderSeen = { at: order.at, last: signState.last }
    if (isSuperseded(order, this.#orderSeen.last, signState)) deleteOrder(dataFolder)
  }

  mastershipBegan(): void {
    this.#gate.mastershipBegan()
  }

  mastershipEnded(): void {
    this.#gate.mastershipEnded()
    this.#ports.requests.refuseAll()
  }

  /**
   * Decides a sign request. The answer allows a signature only when its log entry is held (on the disks of the required
   * set).
   * @param beforeLogWrite called when the gate and the sign rules allow the request, just before it goes to the log, with
   * the timestamp that will be signed
   */
  async ask(request: SignRequest, beforeLogWrite?: (date: Uint8Array) => void): Promise<SignAnswer> {
    const work = this.#gate.answer(request)
    let next = work.next()
    while (next.done !== true) {
      const date = next.value.kind === 'sign' && beforeLogWrite !== undefined ? this.#allowedDate(request) : null
      if (date !== null) beforeLogWrite!(date)
      next = await this.#perform(next.value).then(
        (result) => work.next(result),
        (error: unknown) => work.throw(error),
      )
    }
    return next.value
  }

  /** The timestamp with which the sign rules allow the request; null if they refuse it. */
  #allowedDate(request: SignRequest): Uint8Array | null {
    const state = this.#ports.state()
    const decision = signRules(signStateOf(state), request, state.guard.token)
    return decision.kind === 'repeat' ? decision.date : decision.kind === 'sign' ? request.date : null
  }

  #orderedFork(): Fork | null {
    return ifReadable(() => readFork(this.#ports.dataFolder))
  }

  #order(): SignedUpTo | null {
    const order = ifReadable(() => readOrder(this.#ports.dataFolder))
    return order !== null && isForChain(order, this.#orderedFork()?.to ?? signStateOf(this.#ports.state()).chain)
      ? order
      : null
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

/** Treats an unreadable file as missing. The gate reads the same files, and reports the error. */
function ifReadable<T>(read: () => T | null): T | null {
  try {
    return read()
  } catch {
    return null
  }
}
