/** Checks the signatures that the verifications of the core ask for (`core/node/inbox`), and remembers the results that are needed again. */

import { toHex } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Verifier } from '@baton/shared/base/crypto/signing'
import type { PublicKey } from '@baton/shared/base/ids'
import type { Result } from '@baton/shared/base/result'
import type { ChainState } from '@baton/shared/core/chain/chain'
import type { Block } from '@baton/shared/core/chain/types'
import type { BlockFacts } from '@baton/shared/core/node/facts'
import { verifyProposedBlock } from '@baton/shared/core/node/inbox/blocks'
import type { Answer, Check, MessageContext, Verification } from '@baton/shared/core/node/inbox/checks'
import { proposalSignBytes, type SignedFor, voteSignBytes } from '@baton/shared/formats/votes/codec'
import type { Vote } from '@baton/shared/formats/votes/messages'
import { boundTo } from '@baton/shared/trust/binding'
import { peekStatement } from '@baton/shared/trust/statements'
import type { Credentials } from './credentials.ts'
import { checkStatement } from './statement-checks.ts'
import { verifyTransactions } from './transaction-signatures.ts'

/** Number of verified votes to remember: the same precommits come again in the certificate of the next block, and a new master gets each vote from all others. */
const REMEMBERED_VOTES = 4_096
/** Number of proposals to remember, verified or not yet: those of the current height and the next. */
const REMEMBERED_PROPOSALS = 8

export interface MessageVerifierPorts
  extends Pick<MessageContext, 'state' | 'genesis' | 'wallNow' | 'verifiedTransaction' | 'onProposed'> {
  readonly verifier: Verifier
  readonly credentials: Pick<Credentials, 'verify'>
}

export class MessageVerifier {
  readonly context: MessageContext
  readonly #ports: MessageVerifierPorts
  readonly #signedFor: SignedFor
  readonly #votes = new Set<string>()
  readonly #proposed = new Map<string, Promise<Result<BlockFacts>>>()

  constructor(ports: MessageVerifierPorts) {
    const { verifier, genesis } = ports
    this.#signedFor = { network: genesis.network, boundTo: boundTo(genesis) }
    this.#ports = ports
    this.context = {
      ...ports,
      hash: sha256,
      isVoteSigned: (vote, key) => this.#isVoteSigned(vote, key),
      isProposalSigned: (proposal, key) =>
        verifier.verify({
          key,
          message: proposalSignBytes(this.#signedFor, proposal),
          signature: proposal.signature,
        }),
      peekSyncSet(statement) {
        const read = peekStatement('syncSet', statement)
        return read.ok ? read.payload : null
      },
    }
  }

  async run<Outcome>(work: Verification<Outcome>): Promise<Outcome> {
    let next = work.next()
    while (!next.done) next = work.next(await this.#answer(next.value))
    return next.value
  }

  /** This node has signed the vote. It comes back in the certificate of the next block. */
  signed(vote: Vote, key: PublicKey): void {
    this.#remember(voteKey(key, vote))
  }

  #answer(check: Check): Promise<Answer> {
    const { credentials, verifier } = this.#ports
    switch (check.kind) {
      case 'credential':
        return credentials.verify(check.credential)
      case 'statement':
        return checkStatement(this.#ports.genesis, check)
      case 'transactions':
        return verifyTransactions(sha256, verifier, check.transactions, { isUrgent: true })
      case 'proposedBlock':
        return this.#verifyProposed(check.block, check.chain)
    }
  }

  #isVoteSigned(vote: Vote, key: PublicKey): boolean {
    const known = voteKey(key, vote)
    if (this.#votes.has(known)) return true
    const message = voteSignBytes(this.#signedFor, vote)
    if (!this.#ports.verifier.verify({ key, message, signature: vote.signature })) return false
    this.#remember(known)
    return true
  }

  /** A block is verified once, however many masters send it: a new master gets the proposals of the current height from all others. */
  #verifyProposed(block: Block, chain: ChainState): Promise<Result<BlockFacts>> {
    const key = `${block.hash} on ${chain.tip.hash}`
    const known = this.#proposed.get(key)
    if (known !== undefined) return known
    if (this.#proposed.size >= REMEMBERED_PROPOSALS) this.#proposed.delete(this.#proposed.keys().next().value!)
    const facts = this.run(verifyProposedBlock(this.context, block, chain))
    this.#proposed.set(key, facts)
    return facts
  }

  #remember(vote: string): void {
    if (this.#votes.size >= REMEMBERED_VOTES) this.#votes.clear()
    this.#votes.add(vote)
  }
}

function voteKey(key: PublicKey, vote: Vote): string {
  const { cluster, generation, epoch, height, round, type, block, signature } = vote
  return `${key} ${cluster} ${generation}.${epoch} ${height}/${round} ${type} ${block} ${toHex(signature)}`
}
