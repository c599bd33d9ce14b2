/** The proposals of one height. Only the first of a round is prevoted, but a few others of that round are kept too. */
import type { Hash, Round } from '../../../base/ids.ts'
import type { Proposal } from '../../../formats/votes/messages.ts'
import type { TokenEntry } from '../types.ts'

/** A proposal after the host has checked its signature and its block. */
export interface JudgedProposal {
  readonly proposal: Proposal
  readonly valid: boolean
  /** The block is prevoted only with a polka, because it knows lower tokens than this cluster (NW3). */
  readonly needsPolka: boolean
  /** The block's token table: precommits under lower tokens are void (NW3). Null: the host does not know it yet, and the block cannot be decided. */
  readonly tokens: readonly TokenEntry[] | null
}

interface RoundProposals {
  readonly first: JudgedProposal
  /**
   * Other proposals of the same round. This cluster does not prevote them, but others may have received one of them first. Then it can be locked and
   * decided, because L36 and L49 apply to any proposal of the round.
   */
  readonly others: readonly JudgedProposal[]
}

export type ProposalBook = ReadonlyMap<Round, RoundProposals>

export type ProposalOutcome =
  /** The proposal is new, or its token table has become known. */
  | { readonly kind: 'added' }
  | { readonly kind: 'known' }
  /** The proposal conflicts with the first one (NW4). `fresh`: this is the first conflict of the round. */
  | { readonly kind: 'conflict'; readonly first: Proposal; readonly fresh: boolean }

/**
 * Adds a proposal. `backed`: f + 1 clusters, so at least one correct one, have voted for its block. One conflicting proposal is kept as evidence, and
 * further ones only if they are backed. So a faulty proposer can neither fill the memory nor hide the block that the others decide.
 */
export function addProposal(
  book: ProposalBook,
  judged: JudgedProposal,
  backed: boolean,
): { readonly book: ProposalBook; readonly outcome: ProposalOutcome } {
  const { round } = judged.proposal
  const known = book.get(round)
  if (known === undefined) {
    return { book: new Map(book).set(round, { first: judged, others: [] }), outcome: { kind: 'added' } }
  }
  const { first, others } = known
  const before = [first, ...others].find(({ proposal }) => same(proposal, judged.proposal))
  if (before !== undefined) {
    if (before.tokens !== null || judged.tokens === null) return { book, outcome: { kind: 'known' } }
    const told = (one: JudgedProposal) => (one === before ? { ...one, tokens: judged.tokens } : one)
    const entry = { first: told(first), others: others.map(told) }
    return { book: new Map(book).set(round, entry), outcome: { kind: 'added' } }
  }
  const fresh = others.length === 0
  const outcome: ProposalOutcome = { kind: 'conflict', first: first.proposal, fresh }
  if (!fresh && !backed) return { book, outcome }
  return { book: new Map(book).set(round, { first, others: [...others, judged] }), outcome }
}

/** The proposal of `block` in `round`, even if it was not the first of the round. */
export function proposalOf(book: ProposalBook, round: Round, block: Hash): JudgedProposal | null {
  const known = book.get(round)
  if (known === undefined) return null
  if (known.first.proposal.block === block) return known.first
  return known.others.find(({ proposal }) => proposal.block === block) ?? null
}

/** Whether any kept proposal of the height names `block`. */
export function isProposed(book: ProposalBook, block: Hash): boolean {
  for (const round of book.keys()) if (proposalOf(book, round, block) !== null) return true
  return false
}

/** The proposals whose token tables the host does not know yet. */
export function withoutTable(book: ProposalBook): readonly Proposal[] {
  const judged = [...book.values()].flatMap(({ first, others }) => [first, ...others])
  return judged.filter(({ tokens }) => tokens === null).map(({ proposal }) => proposal)
}

export function allProposals(book: ProposalBook): readonly Proposal[] {
  return [...book.values()].flatMap(({ first, others }) => [first, ...others].map(({ proposal }) => proposal))
}

function same(a: Proposal, b: Proposal): boolean {
  return a.block === b.block && a.validRound === b.validRound
}
