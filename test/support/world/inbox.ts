/** Verifies what arrives on peer links and passes it to the node. */

import { compareTokens, type Height, type NodeId, type PublicKey, sameToken } from '@baton/shared/base/ids'
import { mastershipOfVote } from '@baton/shared/core/node/peers/screen'
import { signerOf } from '@baton/shared/core/node/peers/seen-acts'
import type { PeerMessage, ProposalMessage } from '@baton/shared/formats/peer-messages'
import type { Proposal, Vote } from '@baton/shared/formats/votes/messages'
import { readBlock } from './decoded.ts'
import type { Host } from './host.ts'
import type { Signer } from './signatures.ts'
import { openCredential, openResignation, openSyncSet } from './statements.ts'
import { certifiedBlocks, factsOfProposed } from './verification.ts'

const NOBODY = 'nobody' as PublicKey

/** Proposals for the next height wait until the previous block is executed. */
export class Inbox {
  readonly #waiting = new Map<Host, { readonly from: NodeId; readonly message: ProposalMessage }[]>()

  readonly #signer: Signer

  constructor(signer: Signer) {
    this.#signer = signer
  }

  receive(host: Host, from: NodeId, message: PeerMessage): void {
    switch (message.t) {
      case 'vote':
        this.#vote(host, from, message.vote)
        return
      case 'proposal':
        this.#proposal(host, from, message)
        return
      case 'hello':
      case 'inform': {
        const grants = message.credentials.map(openCredential).filter((grant) => grant !== null)
        if (grants.length > 0) host.feed({ kind: 'granted', from, grants })
        return
      }
      case 'handover': {
        const resignation = openResignation(message.resignation)
        if (resignation === null || resignation.node !== from) return
        const { to } = resignation
        host.feed({ kind: 'handover', from, token: resignation, to, resignation: message.resignation })
        return
      }
      case 'syncSet': {
        const syncSet = openSyncSet(message.statement)
        const master = host.state.peers.masterships.get(host.cluster)
        const known = master !== undefined && syncSet !== undefined && sameToken(syncSet.recorded, master)
        if (known && syncSet.recorded.cluster === host.cluster) host.feed({ kind: 'syncSet', from, syncSet })
        return
      }
      case 'blocks': {
        const blocks = certifiedBlocks(message, host.state, this.#signer)
        host.feed({ kind: 'blocks', from, request: message.request, height: message.height as Height, blocks })
        return
      }
      case 'acts':
        this.#acts(host, from, message)
        return
      case 'transactions':
      case 'submit':
      case 'submitResult':
      case 'relayClaim':
      case 'relayReply':
      case 'roster':
      case 'wantState':
      case 'statePage':
      case 'wantEngineKey':
      case 'engineKey':
      case 'members':
      case 'addresses':
      case 'engineReport':
      case 'attendance':
      case 'arbiter':
        return
      default:
        host.feed({ kind: 'peer', from, message })
    }
  }

  heightExecuted(host: Host): void {
    const waiting = this.#waiting.get(host)
    this.#waiting.delete(host)
    for (const { from, message } of waiting ?? []) this.#proposal(host, from, message)
  }

  /** A vote whose token is not valid here is passed on as unverified. The core rejects it, even if the token has become valid by then. */
  #vote(host: Host, from: NodeId, vote: Vote): void {
    const signer = mastershipOfVote(host.state, vote)
    if (signer === null) host.feed({ kind: 'vote', from, vote, verified: false })
    else if (this.#signer.isVote(signer.key, vote)) host.feed({ kind: 'vote', from, vote })
  }

  #acts(
    host: Host,
    from: NodeId,
    { height, credentials, votes, proposals }: Extract<PeerMessage, { t: 'acts' }>,
  ): void {
    const grants = credentials.map(openCredential).filter((grant) => grant !== null)
    const shown = grants.map(({ mastership }) => mastership)
    const keyOf = (act: Vote | Proposal) => signerOf(host.state, shown, act)?.key
    const signed = [
      ...votes.filter((vote) => this.#signer.isVote(keyOf(vote) ?? NOBODY, vote)),
      ...proposals.filter((proposal) => this.#signer.isProposal(keyOf(proposal) ?? NOBODY, proposal)),
    ]
    if (grants.length > 0) host.feed({ kind: 'granted', from, grants })
    host.feed({ kind: 'acts', from, height, acts: signed })
  }

  #proposal(host: Host, from: NodeId, message: ProposalMessage): void {
    const { proposal, body } = message
    const { chain, peers } = host.state
    const known = peers.masterships.get(proposal.cluster)
    if (proposal.height <= chain.tip.height || known === undefined || compareTokens(known, proposal) !== 0) return
    if (proposal.height > chain.tip.height + 1) {
      const waiting = this.#waiting.get(host) ?? []
      if (waiting.length < 16) this.#waiting.set(host, [...waiting, { from, message }])
      return
    }
    if (!this.#signer.isProposal(known.key, proposal)) return
    const decoded = readBlock(body)
    if (!decoded.ok) return
    const block = decoded.value
    if (block.hash !== proposal.block) return
    const facts = factsOfProposed(block, host.state, this.#signer)
    host.feed({ kind: 'proposal', from, proposal, block, facts, clock: host.clock.wall() })
  }
}
