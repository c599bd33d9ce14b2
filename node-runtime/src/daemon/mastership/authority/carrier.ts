/** RG12: takes the signed claim or reshape of a linked node to the authority of that node's cluster, and brings the answer back. */

import type { ErrorCode } from '@baton/shared/base/errors'
import type { ClusterId, Instant, NodeId } from '@baton/shared/base/ids'
import type { PeerMessage, RelayClaim } from '@baton/shared/formats/peer-messages'
import { type NodeCertificate, STATEMENT_TYPES } from '@baton/shared/formats/statements/types'
import { typeOf, verifyStatement } from '@baton/shared/trust/statements'
import type { CarriedReply, ControlLink } from '@baton/shared/wire/control-link'
import type { LinkedPeer } from '@baton/shared/wire/peer-links'

export interface CarrierPorts {
  readonly cluster: ClusterId
  readonly now: () => Instant
  readonly linked: () => readonly LinkedPeer[]
  readonly send: (to: NodeId, message: PeerMessage) => boolean
  readonly isRevoked: (certificate: NodeCertificate) => boolean
  readonly carry: ControlLink['carry']
}

/** Statements of one other cluster that are carried in a second. Counted by cluster, because its owner can admit any number of nodes. */
export const CARRIED_PER_SECOND = 10

export class Carrier {
  readonly #ports: CarrierPorts
  readonly #seconds = new Map<ClusterId, { readonly since: Instant; count: number }>()

  constructor(ports: CarrierPorts) {
    this.#ports = ports
  }

  async onRequest(from: NodeId, message: RelayClaim): Promise<void> {
    const { linked, send } = this.#ports
    const peer = linked().find(({ node }) => node === from)
    if (peer === undefined) return
    const { request } = message
    const { signed, ...reply } = await this.#carry(peer, message)
    send(from, { t: 'relayReply', request, reply: signed ?? JSON.stringify({ t: 'reply', request, ...reply }) })
  }

  async #carry(peer: LinkedPeer, { request, claim: statement, certificate }: RelayClaim): Promise<CarriedReply> {
    const { node, cluster } = peer
    if (cluster !== this.#ports.cluster && !this.#admits(cluster)) {
      return refused('TOO_MANY_ATTEMPTS', `${cluster} has sent more than ${CARRIED_PER_SECOND} statements in a second`)
    }
    if (this.#ports.isRevoked(peer.certificate)) return refused('CERTIFICATE_REVOKED', `the key of ${node} is revoked`)
    const kind = typeOf(statement) === STATEMENT_TYPES.reshape ? 'reshape' : 'claim'
    // Only its own statements: otherwise a node could send those of a revoked one.
    const verified = await verifyStatement(kind, statement, [peer.certificate.key])
    if (!verified.ok || verified.payload.node !== node || verified.payload.cluster !== cluster) {
      return refused('STATEMENT_INVALID', `not a ${kind} of ${node}`)
    }
    return this.#ports.carry(cluster, kind, { statement, certificate, nonce: request })
  }

  #admits(cluster: ClusterId): boolean {
    const now = this.#ports.now()
    const last = this.#seconds.get(cluster)
    const second = last !== undefined && now - last.since < 1_000 ? last : { since: now, count: 0 }
    this.#seconds.set(cluster, second)
    second.count += 1
    return second.count <= CARRIED_PER_SECOND
  }
}

function refused(code: ErrorCode, why: string): CarriedReply {
  return { ok: false, code, why, retryAfterMs: null, state: null }
}
