/** MB42, RC5: which changes of the members and which continuations a process knows, and which proof it takes next. The caller verifies each proof. */
import { type Jws, sameToken } from '../../base/ids.ts'
import { LIMITS } from '../../base/limits.ts'
import { faultsTolerated } from '../../base/quorum.ts'
import type { HashFunction } from '../../base/step.ts'
import type { ExecutedChange } from '../../formats/members/change.ts'
import {
  type BlockMark,
  type ClusterToken,
  type Continuation,
  givenUpBy,
  givesUp,
} from '../../formats/members/continuation.ts'
import { listUpTo, type MemberList, newestSet } from '../../formats/members/member-list.ts'
import { withChange } from '../../formats/members/next-set.ts'

export interface ProvenChange {
  readonly line: Jws
  readonly executed: ExecutedChange
  /** Of the block that proves it. */
  readonly mark: BlockMark
}

export interface ProvenContinuation {
  readonly line: Jws
  readonly continuation: Continuation
}

export interface KnownMembers {
  /** By the proofs that the process has. The next proof is verified with this list. */
  readonly proven: MemberList
  /** The longest list that it knows. Links, grants and notices are judged with this one. */
  readonly longest: MemberList
  /** Those of `proven`, by number. */
  readonly proofs: readonly ProvenChange[]
  /** By height. */
  readonly continued: readonly ProvenContinuation[]
}

export function knownAtFounding(founders: MemberList): KnownMembers {
  return { proven: founders, longest: founders, proofs: [], continued: [] }
}

export function continuationsOf({ continued }: KnownMembers): readonly Continuation[] {
  return continued.map(({ continuation }) => continuation)
}

/** False if the number has its proof, or if the proof is from a chain that is given up. */
export function lacksProof(known: KnownMembers, { executed, mark }: ProvenChange): boolean {
  return executed.change.number > known.proofs.length && givenUpBy(continuationsOf(known), mark) === null
}

/** Proofs are taken by number, without gaps: returns `known` itself unless the change follows the proven ones. */
export function withProof(hash: HashFunction, known: KnownMembers, proof: ProvenChange): KnownMembers {
  if (!lacksProof(known, proof)) return known
  const next = withChange(hash, known.proven, proof.executed)
  return next.ok ? withList({ ...known, proven: next.value, proofs: [...known.proofs, proof] }, next.value) : known
}

/** Takes a list that needs no proof, such as that of the own chain. Returns `known` itself unless the list has more changes. */
export function withList(known: KnownMembers, list: MemberList): KnownMembers {
  return list.changes.length > known.longest.changes.length ? { ...known, longest: list } : known
}

/** False if it is given up itself, is older than all that have room, or if its tokens have signed a known one. */
export function lacksContinuation(known: KnownMembers, continuation: Continuation): boolean {
  const held = continuationsOf(known)
  const isAmong = (tokens: readonly ClusterToken[]) => (one: ClusterToken) =>
    tokens.some((other) => other.cluster === one.cluster && sameToken(other, one))
  const isRepeat = ({ next, signers }: Continuation) =>
    next === continuation.next || continuation.signers.every(isAmong(signers))
  const hasRoom = held.length < LIMITS.continuations || continuation.height >= held[0]!.height
  return hasRoom && !held.some(isRepeat) && givenUpBy(held, markOf(continuation)) === null
}

/**
 * The voters of an early height may be few, or gone. They must not undo what later voters have decided. So a continuation needs enough of the newest
 * voters, unless changes above it are proven and it gives up none of them. Returns why it is refused, or null.
 */
export function whyOutvoted({ longest, proofs }: KnownMembers, continuation: Continuation): string | null {
  const later = proofs.filter(({ mark }) => mark.height > continuation.height)
  if (later.length > 0 && !later.some(({ mark }) => givesUp(continuation, mark))) return null
  return whyTooFew(longest, continuation)
}

/** Those that may stop a node. No proof shows that the chain has passed through any other, and a node that catches up is on early blocks for a while. */
export function stoppingContinuations(known: KnownMembers): readonly Continuation[] {
  return continuationsOf(known).filter((one) => whyTooFew(known.longest, one) === null)
}

/** The signers must include more than f of the newest voters, and more than one. */
function whyTooFew(longest: MemberList, continuation: Continuation): string | null {
  const { voters, number } = newestSet(longest)
  const needed = Math.min(voters.length, Math.max(2, faultsTolerated(voters.length) + 1))
  const signed = continuation.signers.filter(({ cluster }) => voters.includes(cluster)).length
  return signed >= needed ? null : `${signed} of the voters after change ${number} have signed it, and ${needed} must`
}

/** Forgets the proofs and continuations that it gives up. Returns `known` itself unless it lacks the continuation. */
export function withContinuation(known: KnownMembers, added: ProvenContinuation): KnownMembers {
  const { continuation } = added
  if (!lacksContinuation(known, continuation)) return known
  const continued = [...known.continued.filter((one) => !givesUp(continuation, markOf(one.continuation))), added]
    .sort((a, b) => a.continuation.height - b.continuation.height)
    .slice(-LIMITS.continuations)
  const first = known.proofs.find(({ mark }) => givesUp(continuation, mark))
  if (first === undefined) return { ...known, continued }
  const proven = listUpTo(known.proven, first.executed.height - 1)
  return { proven, longest: proven, proofs: known.proofs.slice(0, proven.changes.length), continued }
}

function markOf({ height, signers }: Continuation): BlockMark {
  return { height: height + 1, tokens: signers }
}
