/**
 * MB5: the master of a promoted observer asks for its cluster's vote. It names the last height that its required set has on disk, and the ledger
 * refuses a height that is too old. So the master need not know how far the others are.
 */

import { messageOf } from '@baton/shared/base/errors'
import type { Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { encodeTransaction, joinSignature } from '@baton/shared/core/chain/codec/transaction'
import { isLeading, type NodeState } from '@baton/shared/core/node/state'
import { type Member, memberIn, newestSet } from '@baton/shared/formats/members/member-list'
import type { Node } from '../../node.ts'
import type { NoteObstacle } from '../../status/background-work.ts'
import { nodeSigner } from '../verifier/signer.ts'
import type { Submissions } from './submissions.ts'

const LOOK_MS = 500

export function askForVote(node: Node, submissions: Pick<Submissions, 'submit' | 'heldHeight'>): void {
  const signer = nodeSigner(node.identity.keys)
  const note: NoteObstacle = (why) => node.work.note('activation', why)
  /** The height in the request that has no answer yet. */
  let asked: Height | null = null

  // The job runs only while this cluster is promoted, and has no vote yet.
  const job = node.job({ everyMs: LOOK_MS, firstMs: 'rest' }, () => {
    void look(node.state())
    return promotionOf(node.state()) === null ? 'rest' : LOOK_MS
  })
  node.on('output', ({ kind }) => {
    if ((kind === 'executed' || kind === 'mastership') && promotionOf(node.state()) !== null) job.wake()
  })

  async function look(state: NodeState): Promise<void> {
    const promotion = promotionOf(state)
    if (promotion === null || !isLeading(state)) return note(null)
    if (!promotion.nodeKeys.includes(signer.publicKey)) {
      return note('the promotion does not name the key of this master: switch to a node that it names')
    }
    if (state.recovery !== null) return note('this master has not ended its recovery')
    const height = submissions.heldHeight
    if (height + LIMITS.caughtUpHeights <= state.chain.tip.height) {
      return note(`the sync set has the blocks only up to height ${height}`)
    }
    if (height === asked) return
    asked = height
    note(await ask(state, height))
    if (asked === height) asked = null
  }

  /** Resolves with why the cluster has no vote yet, or null. */
  async function ask({ chain, config }: NodeState, height: Height): Promise<string | null> {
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
