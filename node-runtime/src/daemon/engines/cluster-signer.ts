/** Answers the engine's requests to sign: runs the `SignGate` of the core, with the files, the chain and the machine of this node (SG3). */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Instant } from '@baton/shared/base/ids'
import type { Log } from '@baton/shared/base/log'
import {
  describeObjection,
  type SignAnswer,
  type SignedChain,
  SignGate,
  type SignTask,
} from '@baton/shared/core/mastership/signer/sign-gate'
import { signRules } from '@baton/shared/core/mastership/signer/sign-rules'
import { signStateOf } from '@baton/shared/core/node/log/signatures'
import { isTakingOver } from '@baton/shared/core/node/mastership/takeover'
import { hasFenced, neverSignsAlone } from '@baton/shared/core/node/recovery/fence'
import type { NodeState } from '@baton/shared/core/node/state'
import type { SignRequest } from '@baton/shared/formats/log/sign-state'
import { homeAt, signedInFile } from './cometbft/home.ts'
import { deleteOrder, hasOrder, readOrder } from './cometbft/order-file.ts'
import type { SignRequests } from './sign-requests.ts'

export interface ClusterSignerPorts {
  readonly state: () => NodeState
  readonly requests: Pick<SignRequests, 'sign' | 'signedBefore' | 'refuseAll'>
  /** Resolves when the running commit of the machine has ended. */
  readonly committed: () => Promise<void>
  /** Of the CometBFT node. */
  readonly home: string
  readonly dataFolder: string
  /** Why the engine is not in step with its chain; null when it is. */
  readonly behind: () => string | null
  readonly chain: () => Promise<SignedChain>
  readonly now: () => Instant
  readonly log: Pick<Log, 'warn'>
}

export class ClusterSigner {
  readonly #ports: ClusterSignerPorts
  readonly #gate: SignGate

  constructor(ports: ClusterSignerPorts) {
    const { state, home, dataFolder, behind, now } = ports
    this.#ports = ports
    this.#gate = new SignGate({
      signState: () => signStateOf(state()),
      isTakingOver: () => isTakingOver(state(), now()),
      hasFenced: () => (neverSignsAlone(state()) ? hasFenced(state()) : null),
      behind,
      order: () => readOrder(dataFolder),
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
    return this.#gate.needsOperator && !hasOrder(this.#ports.dataFolder)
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
        return requests.signedBefore(task.place, null)
      case 'sign':
        return requests.sign(task.request)
    }
  }
}
