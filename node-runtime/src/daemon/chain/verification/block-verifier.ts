/** Collects the facts by which the core judges a block: signatures of transactions, credentials, certificates. */

import { toHex } from '@baton/shared/base/crypto/bytes'
import type { Verifier } from '@baton/shared/base/crypto/signing'
import type { Hash, NetworkId, PublicKey } from '@baton/shared/base/ids'
import { failure, type Result, success } from '@baton/shared/base/result'
import type { HashFunction } from '@baton/shared/base/step'
import { checkCertificate, lookupIn } from '@baton/shared/core/chain/blocks/check-certificate'
import { openTransactions } from '@baton/shared/core/chain/blocks/open-transactions'
import { applyMasterships, type TokenTable } from '@baton/shared/core/chain/blocks/tokens'
import type { ChainState } from '@baton/shared/core/chain/chain'
import type { Block, CommitCertificate, SignedTransaction } from '@baton/shared/core/chain/types'
import type { BlockFacts } from '@baton/shared/core/node/facts'
import type { Mastership } from '@baton/shared/formats/statements/types'
import { proposalSignBytes, voteSignBytes } from '@baton/shared/formats/votes/codec'
import type { Proposal, Vote } from '@baton/shared/formats/votes/messages'
import type { Credentials } from './credentials.ts'
import { verifyTransactions } from './transaction-signatures.ts'

/** Number of verified votes to remember: the same precommits come again in the certificate of the next block, and a new master gets each vote from all others. */
const REMEMBERED_VOTES = 4_096
/** Number of proposals to remember, verified or not yet: those of the current height and the next. */
const REMEMBERED_PROPOSALS = 8

export interface BlockVerifierPorts {
  readonly network: NetworkId
  readonly hash: HashFunction
  readonly verifier: Verifier
  readonly credentials: Credentials
  /** The log of this cluster has the block, so its master verified it before writing it (GU4, GU7). */
  readonly isLogged: (block: Hash) => boolean
  /** A transaction whose signature this node has verified. */
  readonly verifiedTransaction: (id: Hash) => SignedTransaction | undefined
  /** Called before the signatures of a proposed block are verified. */
  readonly onProposed?: (transactions: readonly SignedTransaction[]) => void
}

export class BlockVerifier {
  readonly #ports: BlockVerifierPorts
  readonly #votes = new Set<string>()
  readonly #proposed = new Map<string, Promise<Result<BlockFacts>>>()

  constructor(ports: BlockVerifierPorts) {
    this.#ports = ports
  }

  vote(vote: Vote, key: PublicKey): boolean {
    const known = voteKey(key, vote)
    if (this.#votes.has(known)) return true
    const message = voteSignBytes(this.#ports.network, vote)
    if (!this.#ports.verifier.verify({ key, message, signature: vote.signature })) return false
    this.#remember(known)
    return true
  }

  /** This node has signed the vote. It comes back in the certificate of the next block. */
  signed(vote: Vote, key: PublicKey): void {
    this.#remember(voteKey(key, vote))
  }

  proposal(proposal: Proposal, key: PublicKey): boolean {
    const message = proposalSignBytes(this.#ports.network, proposal)
    return this.#ports.verifier.verify({ key, message, signature: proposal.signature })
  }

  /**
   * Verifies everything in a block that was proposed on `chain`, transactions off the event loop (GU4). This is done once, however many masters send
   * the block: a new master gets the proposals of the current height from all others.
   */
  proposed(block: Block, chain: ChainState): Promise<Result<BlockFacts>> {
    const key = `${block.hash} on ${chain.tip.hash}`
    const known = this.#proposed.get(key)
    if (known !== undefined) return known
    if (this.#proposed.size >= REMEMBERED_PROPOSALS) this.#proposed.delete(this.#proposed.keys().next().value!)
    const facts = this.#verifyProposed(block, chain)
    this.#proposed.set(key, facts)
    return facts
  }

  async #verifyProposed(block: Block, chain: ChainState): Promise<Result<BlockFacts>> {
    const { hash, verifier, verifiedTransaction, isLogged, onProposed } = this.#ports
    const opened = openTransactions(hash, block.transactions, verifiedTransaction)
    if (!opened.ok) return opened
    onProposed?.(opened.value)
    const unverified = isLogged(block.hash)
      ? []
      : opened.value.filter((signed) => verifiedTransaction(signed.id) !== signed)
    const masterships = await this.#masterships(block)
    if (!masterships.ok) return masterships
    if (unverified.length > 0) {
      const valid = await verifyTransactions(hash, verifier, unverified, { isUrgent: true })
      const wrong = valid.indexOf(false)
      if (wrong !== -1) return failure('PEER_SIGNATURE', `transaction ${unverified[wrong]?.id} has a wrong signature`)
    }
    const commit = await this.#commit(block.lastCommit, chain.tokens)
    return success({ transactions: opened.value, masterships: masterships.value, ...commit })
  }

  /** Verifies the certificate of a block that is said to be decided. Its transactions rely on the certificate (GU4). */
  async decided(
    block: Block,
    certificate: CommitCertificate,
    table: TokenTable,
  ): Promise<Result<BlockFacts & { readonly after: TokenTable }>> {
    const masterships = await this.#masterships(block)
    if (!masterships.ok) return masterships
    const after = applyMasterships(this.#ports.hash, table, masterships.value)
    if (!after.ok) return after
    if (after.value.hash !== block.header.tokens)
      return failure('PEER_UNEXPECTED', 'the token table is not the one of the header')
    if (certificate.block !== block.hash || certificate.height !== block.header.height) {
      return failure('PEER_MALFORMED', 'the certificate is for another block')
    }
    const problem = await this.#certificateProblem(certificate, after.value)
    if (problem !== null) return failure('PEER_SIGNATURE', problem)
    return success({
      transactions: null,
      masterships: masterships.value,
      commitVerified: true,
      mastershipOf: () => undefined,
      after: after.value,
    })
  }

  async #masterships(block: Block): Promise<Result<readonly Mastership[]>> {
    if (block.credentials.length === 0) return success([])
    const verified = await this.#ports.credentials.verifyAll(block.credentials)
    return verified.ok ? success(verified.value.map(({ mastership }) => mastership)) : verified
  }

  async #commit(
    commit: CommitCertificate | null,
    table: TokenTable,
  ): Promise<Pick<BlockFacts, 'commitVerified' | 'mastershipOf'>> {
    if (commit === null) return { commitVerified: true, mastershipOf: () => undefined }
    const extra = await this.#extraMasterships(commit)
    const mastershipOf = lookupIn(table.masterships.values(), extra)
    const check = checkCertificate(commit, table, mastershipOf)
    return { commitVerified: check.ok && this.#allValid(check.checks), mastershipOf }
  }

  async #certificateProblem(certificate: CommitCertificate, table: TokenTable): Promise<string | null> {
    const extra = await this.#extraMasterships(certificate)
    const check = checkCertificate(certificate, table, lookupIn(table.masterships.values(), extra))
    if (!check.ok) return check.why
    return this.#allValid(check.checks) ? null : 'a signature of the certificate is wrong'
  }

  async #extraMasterships(certificate: CommitCertificate): Promise<readonly Mastership[]> {
    const extra: Mastership[] = []
    for (const credential of certificate.credentials) {
      const verified = await this.#ports.credentials.verify(credential)
      if (verified.ok) extra.push(verified.value.mastership)
    }
    return extra
  }

  #allValid(checks: readonly { readonly key: PublicKey; readonly vote: Vote }[]): boolean {
    return checks.every(({ key, vote }) => this.vote(vote, key))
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
