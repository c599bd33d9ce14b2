/**
 * Handles what arrives on peer links: decodes it, verifies it, and passes it to the node in the order of each link. A verification may take several
 * iterations of the event loop. Later messages on that link wait for it, except heartbeats and pre-votes.
 */

import { Crowd } from '@baton/shared/base/crowd'
import type { ErrorCode } from '@baton/shared/base/errors'
import { compareTokens, type Jws, type NodeId, type UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { HashFunction } from '@baton/shared/base/step'
import { tokensBefore } from '@baton/shared/core/chain/blocks/tokens'
import { decodeBlock } from '@baton/shared/core/chain/codec/block'
import { decodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import type { CertifiedBlock, NodeInput } from '@baton/shared/core/node/io'
import { mastershipOfVote } from '@baton/shared/core/node/peers/screen'
import { signerOf } from '@baton/shared/core/node/peers/seen-acts'
import type { NodeState } from '@baton/shared/core/node/state'
import type { Blocks, Handover, PeerMessage, ProposalMessage } from '@baton/shared/formats/peer-messages'
import type { Proposal, Vote } from '@baton/shared/formats/votes/messages'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { peekStatement, verifyStatement } from '@baton/shared/trust/statements'
import { decodePeer } from '@baton/shared/wire/peer-codec'
import type { BlockVerifier } from '../chain/verification/block-verifier.ts'
import type { Credentials } from '../chain/verification/credentials.ts'
import { verifySyncSet } from '../chain/verification/verify-recorded.ts'
import { isFeatureMessage } from '../hooks.ts'
import type { Node } from '../node.ts'

export interface PeerInboxPorts {
  readonly state: () => NodeState
  readonly enqueue: (input: NodeInput) => void
  /** `enqueue` that resolves when `state` shows the effect. */
  readonly take?: (input: NodeInput) => Promise<void>
  readonly hash: HashFunction
  readonly verifier: BlockVerifier
  readonly credentials: Credentials
  readonly genesis: Trust
  readonly deliver: Node['deliver']
  readonly emit: Node['emit']
  readonly wallNow: () => UnixMs
  readonly refused: (from: NodeId, code: ErrorCode, why: string) => void
  readonly endLink?: (from: NodeId) => void
}

/** Proposals of the next height that wait until the block before is executed. */
const WAITING_PROPOSALS = 16
/** Counted for each frame that waits, beside its bytes. */
const FRAME_BYTES = 512

interface WaitingProposal {
  readonly from: NodeId
  readonly message: ProposalMessage
}

export class PeerInbox {
  readonly #ports: PeerInboxPorts
  /** The last verification that is running on each link; later messages wait for it. */
  readonly #tails = new Map<NodeId, Promise<void>>()
  /** Of the frames that wait on each link. */
  readonly #queuedBytes = new Map<NodeId, number>()
  #waiting = new Crowd<WaitingProposal>()

  constructor(ports: PeerInboxPorts) {
    this.#ports = ports
  }

  /** @param protocol version of the link that the frame came on */
  receive(from: NodeId, frame: Uint8Array, protocol: number): void {
    const decoded = decodePeer(frame, protocol)
    if (!decoded.ok) {
      this.#ports.refused(from, decoded.code, decoded.why)
      return
    }
    const { message } = decoded
    if (message.t === 'heartbeat') this.#ports.emit('heard', from, message)
    if (message.t === 'heartbeat' || message.t === 'preVote' || message.t === 'preVoteAnswer') {
      this.#ports.enqueue({ kind: 'peer', from, message })
      return
    }
    const bytes = frame.length + FRAME_BYTES
    if (this.#queue(from, bytes) > LIMITS.peerQueueBytes) {
      this.#queue(from, -bytes)
      this.#ports.refused(from, 'BUSY', 'it sends more than this node can verify: the link is closed')
      this.#ports.endLink?.(from)
      return
    }
    this.#inOrder(from, () => {
      this.#queue(from, -bytes)
      return this.#handle(from, message)
    })
  }

  /** Returns what waits now. */
  #queue(from: NodeId, bytes: number): number {
    const queued = (this.#queuedBytes.get(from) ?? 0) + bytes
    if (queued === 0) this.#queuedBytes.delete(from)
    else this.#queuedBytes.set(from, queued)
    return queued
  }

  /** A block was executed: proposals that waited for it can be handled. */
  heightExecuted(): void {
    const waiting = this.#waiting.all()
    this.#waiting = new Crowd()
    for (const { from, message } of waiting) this.#inOrder(from, () => this.#proposal(from, message))
  }

  /** Runs `work` when everything before it on this link is done; at once when nothing is running. */
  #inOrder(from: NodeId, work: () => Promise<void> | undefined): void {
    const before = this.#tails.get(from)
    const under = before === undefined ? work() : before.then(work)
    if (under === undefined) return
    const tail: Promise<void> = under
      .catch((error: unknown) => this.#ports.refused(from, 'INTERNAL', String(error)))
      .then(() => {
        if (this.#tails.get(from) === tail) this.#tails.delete(from)
      })
    this.#tails.set(from, tail)
  }

  #handle(from: NodeId, message: PeerMessage): Promise<void> | undefined {
    const { enqueue, deliver, emit } = this.#ports
    if (isFeatureMessage(message)) return deliver(from, message)
    switch (message.t) {
      case 'vote':
        this.#vote(from, message.vote)
        return undefined
      case 'proposal':
        return this.#proposal(from, message)
      case 'hello':
        emit('heard', from, message)
        return this.#inform(from, message.credentials)
      case 'inform':
        return this.#inform(from, message.credentials)
      case 'blocks':
        return this.#blocks(from, message)
      case 'handover':
        return this.#handover(from, message)
      case 'syncSet':
        return this.#syncSet(from, message.statement)
      case 'acts':
        return this.#acts(from, message)
      default:
        if (message.t === 'wantHeight') emit('heard', from, message)
        enqueue({ kind: 'peer', from, message })
        return undefined
    }
  }

  /**
   * A vote whose token does not count is passed on as unverified, because it still gets an answer. It may count by the time it is processed, if the
   * grant with its token is before it in the queue. But nothing has checked its signature then.
   */
  #vote(from: NodeId, vote: Extract<PeerMessage, { t: 'vote' }>['vote']): void {
    const { state, enqueue, verifier, refused, emit } = this.#ports
    const signer = mastershipOfVote(state(), vote)
    if (signer === null) {
      enqueue({ kind: 'vote', from, vote, verified: false })
      return
    }
    if (!verifier.vote(vote, signer.key)) {
      refused(from, 'PEER_SIGNATURE', `a vote of ${vote.cluster} at height ${vote.height} has a wrong signature`)
      return
    }
    emit('heard', from, { t: 'vote', vote })
    enqueue({ kind: 'vote', from, vote })
  }

  async #proposal(from: NodeId, message: ProposalMessage): Promise<void> {
    const { state, enqueue, refused, verifier, hash, wallNow } = this.#ports
    const { proposal, body } = message
    const { chain, peers } = state()
    const known = peers.masterships.get(proposal.cluster)
    if (proposal.height <= chain.tip.height || known === undefined || compareTokens(known, proposal) !== 0) return
    if (proposal.height > chain.tip.height + 1) {
      // LM3: they are not verified yet, so they count for the cluster that has sent them.
      const sender = peers.links.get(from) ?? from
      this.#waiting.add({ from, message }, sender)
      if (this.#waiting.size > WAITING_PROPOSALS) this.#waiting.delete(this.#waiting.givesWay(sender)!)
      return
    }
    if (!verifier.proposal(proposal, known.key)) {
      refused(
        from,
        'PEER_SIGNATURE',
        `a proposal of ${proposal.cluster} at height ${proposal.height} has a wrong signature`,
      )
      return
    }
    const block = decodeBlock(hash, body)
    if (!block.ok) {
      refused(from, block.code, block.why)
      return
    }
    if (block.value.hash !== proposal.block) {
      refused(from, 'PEER_MALFORMED', 'the body is not the block that the proposal names')
      return
    }
    const facts = await verifier.proposed(block.value, chain)
    if (!facts.ok) {
      refused(from, facts.code, facts.why)
      return
    }
    enqueue({ kind: 'proposal', from, proposal, block: block.value, facts: facts.value, clock: wallNow() })
  }

  /** Votes and proposals behind a grant are checked against `state`, so they wait until the machine has the grant. */
  async #inform(from: NodeId, credentials: readonly Parameters<Credentials['verify']>[0][]): Promise<void> {
    const { enqueue, take = enqueue } = this.#ports
    const verified = await this.#ports.credentials.verifyAll(credentials)
    if (!verified.ok) this.#ports.refused(from, verified.code, verified.why)
    else if (verified.value.length > 0) await take({ kind: 'granted', from, grants: verified.value })
  }

  /** RG2: one wrong signature, and the whole message is rejected. */
  async #acts(from: NodeId, message: Extract<PeerMessage, { t: 'acts' }>): Promise<void> {
    const { height, credentials, votes, proposals } = message
    const { state, enqueue, refused, verifier } = this.#ports
    const verified = await this.#ports.credentials.verifyAll(credentials)
    if (!verified.ok) {
      refused(from, verified.code, verified.why)
      return
    }
    const shown = verified.value.map(({ mastership }) => mastership)
    // Without its grant, it is unknown who signed an act, so that act is left out.
    const signer = (act: Vote | Proposal) => signerOf(state(), shown, act)
    const known = { votes: votes.filter((vote) => signer(vote)), proposals: proposals.filter((one) => signer(one)) }
    const isSigned =
      known.votes.every((vote) => verifier.vote(vote, signer(vote)!.key)) &&
      known.proposals.every((proposal) => verifier.proposal(proposal, signer(proposal)!.key))
    if (!isSigned) {
      refused(from, 'PEER_SIGNATURE', 'a vote or proposal in the name of this cluster has a wrong signature')
      return
    }
    if (verified.value.length > 0) enqueue({ kind: 'granted', from, grants: verified.value })
    enqueue({ kind: 'acts', from, height, acts: [...known.votes, ...known.proposals] })
  }

  async #handover(from: NodeId, message: Handover): Promise<void> {
    const { state, enqueue, refused } = this.#ports
    const { election } = state().config
    const master = state().peers.masterships.get(election.cluster)
    if (master === undefined || master.node !== from) {
      refused(from, 'PEER_UNEXPECTED', 'a resignation by a node that is not the master')
      return
    }
    const resignation = await verifyStatement('resignation', message.resignation, [master.key])
    if (!resignation.ok || resignation.payload.cluster !== election.cluster || resignation.payload.node !== from) {
      refused(from, 'PEER_SIGNATURE', 'the resignation does not verify')
      return
    }
    const { generation, epoch, to } = resignation.payload
    enqueue({ kind: 'handover', from, token: { generation, epoch }, to, resignation: message.resignation })
  }

  /** RG4: the authority's statement about the sync set, passed on by a node of this cluster. A known statement is not checked again. */
  async #syncSet(from: NodeId, statement: Jws): Promise<void> {
    const { state, enqueue, refused, genesis } = this.#ports
    const { config, peers, log } = state()
    const { cluster } = config.election
    const master = peers.masterships.get(cluster)
    if (master === undefined || statement === log.syncSetWord?.statement) return
    // Undefined: the machine learns of the link in its next iteration, before any message from it.
    const comesFrom = peers.links.get(from)
    if (comesFrom !== undefined && comesFrom !== cluster) {
      refused(from, 'PEER_UNEXPECTED', 'a sync set of this cluster, from a node of another cluster')
      return
    }
    // After a switch, a peer may have the new grant a moment before this node. That is no error, and the registry shows the sync set too.
    const read = peekStatement('syncSet', statement)
    if (read.ok && compareTokens(read.payload, master) > 0) return
    const verified = await verifySyncSet(genesis, master, statement)
    if (verified.ok) enqueue({ kind: 'syncSet', from, syncSet: verified.value })
    else refused(from, 'PEER_SIGNATURE', `a sync set that the control plane has not recorded: ${verified.why}`)
  }

  /** GU5: the certificate of each block is checked with the token table that results from the blocks before it. */
  async #blocks(from: NodeId, message: Blocks): Promise<void> {
    const { state, enqueue, refused, hash, verifier } = this.#ports
    const certified: CertifiedBlock[] = []
    const { tip, nextTokens, members } = state().chain
    let table = nextTokens
    let height: number = tip.height
    for (const stored of message.blocks) {
      const block = decodeBlock(hash, stored.block)
      const certificate = decodeCertificate(stored.certificate)
      if (!block.ok || !certificate.ok) {
        refused(from, 'PEER_MALFORMED', 'a block or certificate that cannot be read')
        break
      }
      if (block.value.header.height <= tip.height) continue
      if (block.value.header.height !== height + 1) break
      const facts = await verifier.decided(block.value, certificate.value, table)
      if (!facts.ok) {
        // MB4: an earlier block of this range may change the members. This node asks again when it has executed that block.
        const isEarly = facts.code === 'PEER_UNEXPECTED' && certified.length > 0
        if (!isEarly) refused(from, facts.code, `block ${height + 1}: ${facts.why}`)
        break
      }
      height += 1
      table = tokensBefore(hash, facts.value.after, members, height + 1)
      certified.push({ block: block.value, certificate: certificate.value, facts: facts.value })
    }
    enqueue({ kind: 'blocks', from, request: message.request, height: message.height as never, blocks: certified })
  }
}
