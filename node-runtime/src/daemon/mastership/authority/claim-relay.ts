/** RG12: sends a signed claim or reshape through linked nodes, when this node does not reach the authority. `carrier.ts` is the other side. */

import { randomInt } from 'node:crypto'
import { isErrorCode } from '@baton/shared/base/errors'
import type { ClusterId, Jws, NodeId } from '@baton/shared/base/ids'
import { CARRIES_SINCE, type PeerMessage, type RelayReply } from '@baton/shared/formats/peer-messages'
import { STATEMENT_TYPES } from '@baton/shared/formats/statements/types'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { typeOf, verifyStatement } from '@baton/shared/trust/statements'
import type { ControlReply, SignedKind } from '@baton/shared/wire/control-link'
import { parseFromAuthority } from '@baton/shared/wire/control-schemas'
import type { LinkedPeer } from '@baton/shared/wire/peer-links'

type Peer = Pick<LinkedPeer, 'node' | 'cluster' | 'protocol'>

export interface ClaimRelayPorts {
  readonly trust: Pick<Trust, 'authorityKeys'>
  readonly cluster: ClusterId
  /** The certificate of this node. The authority checks it with the statement. */
  readonly certificate: () => Jws
  readonly linked: () => readonly Peer[]
  readonly send: (to: NodeId, message: PeerMessage) => boolean
}

interface Question {
  readonly statement: Jws
  /** The nodes that were asked and have not answered, and whether each is believed without the authority's signature. */
  readonly unanswered: Map<NodeId, boolean>
  /** Called once for each node that was asked. Null: its answer does not count. */
  readonly take: (reply: ControlReply | null) => void
}

/** The carrier itself waits up to 2 s for the authority. */
const ANSWER_MS = 3_000
/** Nodes of other clusters that get one attempt. Each may cost the authority a request. */
const FOREIGN_CARRIERS_MAX = 8
/** The largest range of `randomInt`. */
const NONCES = 2 ** 48 - 1

export class ClaimRelay {
  readonly #ports: ClaimRelayPorts
  readonly #questions = new Map<number, Question>()
  /** The node that brought the last signed answer. */
  #carrier: NodeId | null = null

  constructor(ports: ClaimRelayPorts) {
    this.#ports = ports
  }

  /** The first answer of the authority that counts; null when none came in time. */
  ask(kind: SignedKind, statement: Jws): Promise<ControlReply | null> {
    const { cluster, send, certificate } = this.#ports
    // A repeated statement has the same bytes. A carrier that could guess the number would keep a refusal ready for it.
    const request = randomInt(NONCES)
    const message = { t: 'relayClaim', request, claim: statement, certificate: certificate() } as const
    const asked = this.#carriers(kind).filter(({ node }) => send(node, message))
    if (asked.length === 0) return Promise.resolve(null)
    return new Promise((resolve) => {
      const timer = setTimeout(() => finish(null), ANSWER_MS).unref()
      const finish = (reply: ControlReply | null): void => {
        clearTimeout(timer)
        this.#questions.delete(request)
        resolve(reply)
      }
      let left = asked.length
      this.#questions.set(request, {
        statement,
        unanswered: new Map(asked.map((peer) => [peer.node, kind === 'claim' && peer.cluster === cluster])),
        take(reply) {
          left -= 1
          if (reply !== null || left === 0) finish(reply)
        },
      })
    })
  }

  async onReply(from: NodeId, { request, reply }: RelayReply): Promise<void> {
    const question = this.#questions.get(request)
    const isBelieved = question?.unanswered.get(from)
    if (question === undefined || isBelieved === undefined) return
    question.unanswered.delete(from)
    if (typeOf(reply) !== STATEMENT_TYPES.answer) return question.take(isBelieved ? replyIn(reply) : null)
    const answer = await verifyStatement('answer', reply, this.#ports.trust.authorityKeys)
    if (!answer.ok || answer.payload.nonce !== request || answer.payload.statement !== question.statement) {
      return question.take(null)
    }
    this.#carrier = from
    question.take(replyIn(answer.payload.reply))
  }

  /** All nodes of this cluster. Of the others, the last carrier and a new random choice, so that repeats find one that reaches the authority. */
  #carriers(kind: SignedKind): readonly Peer[] {
    const { cluster, linked } = this.#ports
    const able = linked().filter(
      (peer) => peer.protocol >= CARRIES_SINCE || (kind === 'claim' && peer.cluster === cluster),
    )
    const foreign = able
      .filter((peer) => peer.cluster !== cluster)
      .map((peer) => ({ peer, place: peer.node === this.#carrier ? -1 : Math.random() }))
      .sort((a, b) => a.place - b.place)
      .slice(0, FOREIGN_CARRIERS_MAX)
    return [...able.filter((peer) => peer.cluster === cluster), ...foreign.map(({ peer }) => peer)]
  }
}

/** Null if the text is no `reply` frame, or says that the authority was not reached. */
function replyIn(text: string): ControlReply | null {
  const frame = parseFromAuthority(text)
  if (!frame.ok || frame.value.t !== 'reply') return null
  if (frame.value.ok) return { ok: true, state: frame.value.state }
  const { code, why, retryAfterMs, state } = frame.value
  return code === 'UNREACHABLE'
    ? null
    : { ok: false, code: isErrorCode(code) ? code : 'INTERNAL', why, retryAfterMs, state }
}
