/** Runs the inbox of the core for each process, and answers its checks with the keys of the world. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ErrorCode } from '@baton/shared/base/errors'
import type { NodeId, UnixMs } from '@baton/shared/base/ids'
import { failure, success } from '@baton/shared/base/result'
import { verifyProposedBlock } from '@baton/shared/core/node/inbox/blocks'
import type { Answer, Check, MessageContext, NetworkKeys, Verification } from '@baton/shared/core/node/inbox/checks'
import { Inbox } from '@baton/shared/core/node/inbox/inbox'
import { judgeBlocks } from '@baton/shared/core/node/inbox/verdicts'
import type { CertifiedBlock } from '@baton/shared/core/node/io'
import type { Blocks, Members, ProposalMessage } from '@baton/shared/formats/peer-messages'
import { BUDGET_MIB, limitsOf } from '../../../node-runtime/src/platform/memory-budget.ts'
import type { Host } from './host.ts'
import type { Signer } from './signatures.ts'
import { openCredential, openStatement, openSyncSet } from './statements.ts'

export interface InboxesPorts {
  readonly genesis: NetworkKeys
  readonly signer: Signer
  /** How long the next check takes. */
  readonly checkMs: () => number
  readonly onMembers: (host: Host, from: NodeId, message: Members) => void
  readonly proposed: (host: Host, from: NodeId, message: ProposalMessage) => void
  readonly refused: (host: Host, code: ErrorCode, why: string) => void
  readonly endLink: (host: Host, peer: NodeId) => void
}

export class Inboxes {
  readonly #ports: InboxesPorts
  readonly #inboxes = new Map<Host, Inbox>()

  constructor(ports: InboxesPorts) {
    this.#ports = ports
  }

  /** The inbox of the running process. */
  of(host: Host): Inbox {
    return this.#inboxes.get(host)!
  }

  /** A process starts. */
  open(host: Host): void {
    const { onMembers, proposed, refused, endLink } = this.#ports
    const inbox = new Inbox({
      sharedBytes: limitsOf(BUDGET_MIB.least).linkBytes,
      context: this.context(host),
      verify: (work, done) => this.verify(host, work, done),
      // Of the features of the daemon, a world has only the exchange of proofs.
      deliver: (from, message, done) => {
        if (message.t === 'members') onMembers(host, from, message)
        done()
      },
      feed: (input, taken) => host.feed(input, taken),
      pause: (resume) => host.after(0, resume),
      heard: () => {},
      proposed: (from, message) => proposed(host, from, message),
      shareUsed: () => {},
      refused: (from, code, why) => refused(host, code, `a message of ${from}: ${why}`),
      endLink: (peer) => endLink(host, peer),
    })
    this.#inboxes.set(host, inbox)
  }

  context(host: Host): MessageContext {
    const { genesis, signer } = this.#ports
    return {
      genesis,
      hash: sha256,
      state: () => host.state,
      isVoteSigned: (vote, key) => signer.isVote(key, vote),
      isProposalSigned: (proposal, key) => signer.isProposal(key, proposal),
      verifiedTransaction: (id) => host.mempool.get(id),
      peekSyncSet: (statement) => openSyncSet(statement)?.recorded ?? null,
      wallNow: () => host.clock.wall() as UnixMs,
    }
  }

  /** The node takes steps while a check takes time. */
  verify<Outcome>(host: Host, work: Verification<Outcome>, done: (outcome: Outcome) => void, answer?: Answer): void {
    const next = work.next(answer as Answer)
    if (next.done) {
      done(next.value)
      return
    }
    const answered = this.#answer(host, next.value)
    const resume = () => this.verify(host, work, done, answered)
    const ms = this.#ports.checkMs()
    if (ms === 0) resume()
    else host.after(ms, resume)
  }

  verifyAtOnce<Outcome>(host: Host, work: Verification<Outcome>): Outcome {
    let next = work.next()
    while (!next.done) next = work.next(this.#answer(host, next.value))
    return next.value
  }

  /** For tests that feed a host by hand: the blocks of the message that continue its chain. */
  certifiedBlocks(host: Host, message: Blocks): readonly CertifiedBlock[] {
    const { inputs } = this.verifyAtOnce(host, judgeBlocks(this.context(host), host.node, message))
    return inputs.flatMap((input) => (input.kind === 'blocks' ? input.blocks : []))
  }

  #answer(host: Host, check: Check): Answer {
    switch (check.kind) {
      case 'credential': {
        const grant = openCredential(check.credential)
        return grant === null ? failure('STATEMENT_INVALID', 'the world has not made this credential') : success(grant)
      }
      case 'statement':
        return openStatement(check)
      case 'transactions':
        // The clients of a world do not sign.
        return check.transactions.map(() => true)
      case 'proposedBlock':
        return this.verifyAtOnce(host, verifyProposedBlock(this.context(host), check.block, check.chain))
    }
  }
}
