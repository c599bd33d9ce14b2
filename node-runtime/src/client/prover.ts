/**
 * API21: derives what a reader has asked from the proofs of one source. The library, the console and `baton verify` all read through it, so nothing
 * that a source merely says reaches them.
 */

import { BatonError, isErrorCode } from '@baton/shared/base/errors'
import type { Hash, Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { type ProvenFacts, type Queries, rerunQuery } from '@baton/shared/core/chain/proofs/proven-view'
import { versionOf } from '@baton/shared/core/chain/proofs/state-proof'
import { executedProposals } from '@baton/shared/core/chain/transactions/effects'
import type { AnyTransaction, Receipt } from '@baton/shared/core/chain/types'
import { type Genesis, ownersOf } from '@baton/shared/formats/genesis/genesis'
import type { BlockMark } from '@baton/shared/formats/members/continuation'
import type { BookTrust } from '@baton/shared/trust/notice-book'
import { stringify } from '../api/answer.ts'
import { lacks, notProven, readSaid } from '../api/open-header.ts'
import type { Stale } from '../api/stale.ts'
import { type ProvenTransaction, transactionProofSchema, verifyProof } from './proof.ts'
import type { ProofSource } from './proof-source.ts'
import { blockProofSchema, type ProvenBlock, verifyBlock } from './proven-block.ts'
import { openState, stateProofSchema } from './proven-state.ts'

/** What the state of a decided height answers. */
export interface ProvenAnswer {
  readonly path: string
  /** The answer is true at this height. A later block may have changed it. */
  readonly height: Height
  /** Date in ms of the block that certifies that state. */
  readonly time: number
  /** The key in the state that the application names for this path; empty if it names none. */
  readonly key: string
  /** The bytes under that key; null: the state has none. */
  readonly stored: Uint8Array | null
  /** What the application's query makes of the proven entries, as plain data; null when the path has no value. */
  readonly value: unknown
  /** Set if no node in reach can know whether this is the present state: what the node that has answered says of itself. */
  readonly stale?: Stale
}

/** A transaction whose result is certified. */
export interface Executed extends ProvenTransaction {
  readonly transaction: AnyTransaction
  readonly receipt: Receipt
}

/** The proofs that were used, without anything else that their source said. */
export interface Evidence {
  state?: unknown
  block?: unknown
  ownerChanges?: readonly Hash[] | null
  readonly transactions: Record<Hash, unknown>
}

export class Prover {
  readonly evidence: Evidence = { transactions: {} }
  /** Of the block that certifies the state of the last query. */
  stateMark: BlockMark = { height: 0, tokens: [] }
  /** Of the proofs of that state (LE52). */
  proofVersion: 1 | 2 = 1
  readonly #trust: BookTrust
  readonly #owners: ProvenFacts['owners']
  readonly #source: ProofSource
  readonly #executed = new Map<Hash, Executed>()

  /** @param trust genesis, and the notices since */
  constructor(genesis: Genesis, trust: BookTrust, source: ProofSource) {
    this.#trust = trust
    this.#owners = ownersOf(genesis)
    this.#source = source
  }

  /** @throws BatonError PROOF_INVALID; the failure of the query; what the source throws */
  async query(application: Queries, path: string): Promise<ProvenAnswer> {
    const known = { owners: this.#owners, executed: this.#executed }
    // A path that the application refuses without a look at the state needs no source.
    answered(rerunQuery(application, path, { ...known, entries: new Map() }))
    const proof = readSaid(stateProofSchema, await this.#source.state(path))
    const { height, time, mark, entries } = await openState(this.#trust, proof, this.#source.lastHeader?.().open)
    this.evidence.state = proof
    this.stateMark = mark
    this.proofVersion = versionOf(proof.entries)
    for (let read = 0; read <= LIMITS.provenExecutions; read++) {
      const rerun = rerunQuery(application, path, { ...known, entries })
      if (rerun.kind === 'needs-state') throw notProven(`it lacks ${rerun.what}, which the query ${path} reads`)
      if (rerun.kind === 'needs-transaction') {
        await this.named(rerun.id, height)
        continue
      }
      const { key, value } = answered(rerun)!
      if (key !== null && !entries.has(key)) throw notProven(`it lacks the entry ${key}`)
      const stored = key === null ? null : (entries.get(key) ?? null)
      return { path, height, time, key: key ?? '', stored, value: JSON.parse(stringify(value ?? null)) }
    }
    throw new BatonError('BAD_REQUEST', `the query ${path} reads more than ${LIMITS.provenExecutions} transactions`)
  }

  /** @throws BatonError PROOF_INVALID; what the source throws, such as NOT_FOUND */
  async transaction(id: Hash): Promise<Executed> {
    const known = this.#executed.get(id)
    if (known !== undefined) return known
    const answer = await this.#source.transaction(id)
    const proven = await verifyProof(this.#trust, id, answer)
    if (proven.receipt === null) throw notProven(`no block certifies the result of transaction ${id}`)
    const { transaction } = proven
    if (transaction === null) throw notProven(`only a newer version of Baton can read transaction ${id}`)
    const executed = { ...proven, transaction }
    this.evidence.transactions[id] = readSaid(transactionProofSchema, answer)
    this.#executed.set(id, executed)
    return executed
  }

  /** A transaction that something else names, so a source that lacks it has failed. @param upTo the last height at which it can be */
  async named(id: Hash, upTo = Number.POSITIVE_INFINITY): Promise<Executed> {
    const executed = await this.transaction(id).catch(lacks(`transaction ${id}`))
    if (executed.height > upTo) throw notProven(`transaction ${id} is above height ${upTo}`)
    return executed
  }

  /** For `effectsOf`: the transactions with the proposals that this one has executed. */
  async proposalsOf({ transaction, receipt }: Pick<Executed, 'transaction' | 'receipt'>) {
    for (const id of executedProposals(transaction, receipt)) await this.named(id)
    return (id: Hash) => this.#executed.get(id)?.transaction ?? null
  }

  /** With all its receipts. @throws as `transaction` */
  async block(height: Height): Promise<ProvenBlock> {
    const answer = await this.#source.block(height)
    const block = await verifyBlock(this.#trust, height, answer)
    if (block.transactions.some(({ receipt }) => receipt === null)) throw notProven('no block certifies its results')
    this.evidence.block = readSaid(blockProofSchema, answer)
    return block
  }

  /** The transactions that the source lists. Whether they are all is not proven. */
  async ownerChanges(key: string, height: Height): Promise<readonly Executed[] | null> {
    const ids = await this.#source.ownerChanges(key, height)
    this.evidence.ownerChanges = ids
    if (ids === null) return null
    if (ids.length > LIMITS.historyVersions) throw notProven('it lists more transactions than were asked for')
    const found: Executed[] = []
    for (const id of ids) found.push(await this.named(id, height))
    return found
  }
}

/** Null while the query lacks something. @throws BatonError the failure of the query */
function answered(rerun: ReturnType<typeof rerunQuery>) {
  if (rerun.kind !== 'answered') return null
  const { outcome } = rerun
  if (outcome.ok) return outcome
  throw new BatonError(isErrorCode(outcome.code) ? outcome.code : 'BAD_REQUEST', outcome.why, {
    remedy: 'check the path; a query of your own application is proven with its module: the option `application`',
  })
}
