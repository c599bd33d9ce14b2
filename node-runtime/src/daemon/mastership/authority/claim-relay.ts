/** RG12: sends a signed claim or reshape through linked nodes, when this node does not reach the authority. `carrier.ts` is the other side. */

import { randomInt } from 'node:crypto'
import { isErrorCode } from '@baton/shared/base/errors'
import type { ClusterId, Jws, NodeId } from '@baton/shared/base/ids'
import type { PeerMessage, RelayReply } from '@baton/shared/formats/peer-messages'
import { STATEMENT_TYPES } from '@baton/shared/formats/statements/types'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { typeOf, verifyStatement } from '@baton/shared/trust/statements'
import type { ControlReply, SignedKind } from '@baton/shared/wire/control-link'
import { parseFromAuthority } from '@baton/shared/wire/control-schemas'
import type { LinkedPeer } from '@baton/shared/wire/peer-links'
import { Pending } from '../../../platform/pending.ts'

type Peer = Pick<LinkedPeer, 'node' | 'cluster'>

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
  /** How many answers are missing, or still being verified. */
  left: number
}

/** The carrier itself waits up to 2 s for the authority. */
const ANSWER_MS = 3_000
/** Nodes of other clusters that get one attempt. Each may cost the authority a request. */
const FOREIGN_CARRIERS_MAX = 8
/** The largest range of `randomInt`. */
const NONCES = 2 ** 48 - 1

export class ClaimRelay {
  readonly #ports: ClaimRelayPorts
  readonly #pending = new Pending<ControlReply | null, Question>()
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
    const asked = this.#carriers().filter(({ node }) => send(node, message))
    if (asked.length === 0) return Promise.resolve(null)
    const unanswered = new Map(asked.map((peer) => [peer.node, kind === 'claim' && peer.cluster === cluster]))
    return this.#pending.wait(
      request,
      { statement, unanswered, left: asked.length },
      { ms: ANSWER_MS, late: () => null },
    )
  }

  async onReply(from: NodeId, message: RelayReply): Promise<void> {
    const question = this.#pending.question(message.request)
    const isBelieved = question?.unanswered.get(from)
    if (question === undefined || isBelieved === undefined) return
    question.unanswered.delete(from)
    const isSigned = typeOf(message.reply) === STATEMENT_TYPES.answer
    const unsigned = () => (isBelieved ? replyIn(message.reply) : null)
    const reply = isSigned ? await this.#verify(from, message, question) : unsigned()
    question.left -= 1
    if (reply !== null || question.left === 0) this.#pending.settle(message.request, reply)
  }

  /** Null unless the authority has signed it as its answer to this very question. */
  async #verify(from: NodeId, { request, reply }: RelayReply, { statement }: Question): Promise<ControlReply | null> {
    const answer = await verifyStatement('answer', reply, this.#ports.trust.authorityKeys)
    if (!answer.ok || answer.payload.nonce !== request || answer.payload.statement !== statement) return null
    this.#carrier = from
    return replyIn(answer.payload.reply)
  }

  /** All nodes of this cluster. Of the others, the last carrier and a new random choice, so that repeats find one that reaches the authority. */
  #carriers(): readonly Peer[] {
    const { cluster, linked } = this.#ports
    const able = linked()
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
