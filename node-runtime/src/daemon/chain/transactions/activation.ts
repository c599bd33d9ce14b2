/**
 * MB5: the master of a promoted observer asks for its cluster's vote. It names the last height that its required set has on disk, and the ledger
 * refuses a height that is too old. So the master need not know how far the others are.
 */

import type { Signer } from '@baton/shared/base/crypto/signing'
import { messageOf } from '@baton/shared/base/errors'
import type { Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { encodeTransaction, joinSignature } from '@baton/shared/core/chain/codec/transaction'
import { isLeading, type NodeState } from '@baton/shared/core/node/state'
import { type Member, memberIn, newestSet } from '@baton/shared/formats/members/member-list'
import type { NoteObstacle } from '../../status/background-work.ts'
import type { Submissions } from './submissions.ts'

export interface ActivationPorts {
  readonly state: () => NodeState
  readonly signer: Signer
  readonly submissions: Pick<Submissions, 'submit' | 'heldHeight'>
  readonly note: NoteObstacle
}

const LOOK_MS = 500

export class Activation {
  readonly #ports: ActivationPorts
  /** Runs only while this cluster is promoted, and has no vote yet. */
  #timer: NodeJS.Timeout | null = null
  #isStopped = false
  /** The height in the request that has no answer yet. */
  #asked: Height | null = null

  constructor(ports: ActivationPorts) {
    this.#ports = ports
  }

  /** Call it when a block was executed, and when this node has become master. */
  wake(): void {
    if (this.#timer !== null || this.#isStopped || promotionOf(this.#ports.state()) === null) return
    this.#timer = setInterval(() => void this.#look(), LOOK_MS).unref()
  }

  stop(): void {
    this.#isStopped = true
    this.#rest()
  }

  #rest(): void {
    if (this.#timer !== null) clearInterval(this.#timer)
    this.#timer = null
  }

  async #look(): Promise<void> {
    const { signer, submissions, note } = this.#ports
    const state = this.#ports.state()
    const promotion = promotionOf(state)
    if (promotion === null) this.#rest()
    if (promotion === null || !isLeading(state)) return note(null)
    if (!promotion.nodeKeys.includes(signer.publicKey)) {
      return note('the promotion does not name the key of this master: switch to a node that it names')
    }
    if (state.recovery !== null) return note('this master has not ended its recovery')
    const height = submissions.heldHeight
    if (height + LIMITS.caughtUpHeights <= state.chain.tip.height) {
      return note(`the sync set has the blocks only up to height ${height}`)
    }
    if (height === this.#asked) return
    this.#asked = height
    note(await this.#ask(state, height))
    if (this.#asked === height) this.#asked = null
  }

  /** Resolves with why the cluster has no vote yet, or null. */
  async #ask({ chain, config }: NodeState, height: Height): Promise<string | null> {
    const { signer, submissions } = this.#ports
    const signed = encodeTransaction({
      network: chain.network,
      genesis: chain.genesis,
      sender: signer.publicKey,
      // The same bytes would get their first receipt again.
      nonce: String(chain.tip.height),
      until: (height + LIMITS.caughtUpHeights) as Height,
      actions: [{ kind: 'activate', cluster: config.election.cluster, height }],
    })
    try {
      const { receipt } = await submissions.submit(joinSignature(signed, signer.sign(signed)))
      return receipt.ok ? null : receipt.why
    } catch (error) {
      return messageOf(error)
    }
  }
}

function promotionOf({ chain, config }: NodeState): Member['promotion'] {
  return memberIn(newestSet(chain.members), config.election.cluster)?.promotion ?? null
}
