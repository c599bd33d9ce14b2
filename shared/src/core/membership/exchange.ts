/** MB42: which proofs of changes a process offers to whom, and when it asks for more. The party with more proofs sends the rest. */

import type { ClusterId, Credential, Jws } from '../../base/ids.ts'
import { LIMITS } from '../../base/limits.ts'
import type { MemberList } from '../../formats/members/member-list.ts'
import type { Members, PeerMessage } from '../../formats/peer-messages.ts'
import type { KnownMembers } from './known-members.ts'
import { formerMember } from './standing.ts'

/** The lines that a process has stored. */
export interface HeldLines {
  /** The proofs of changes, by number. */
  changes(): readonly Jws[]
  /** The proofs of continuations, by height. */
  continuations(): readonly Jws[]
  /** The notices of owners. */
  all(): readonly Jws[]
}

/** What a process lacks that has `known` proofs: all notices of owners, and as many proofs as fit one message. */
export function linesAfter(held: HeldLines, known: number): readonly Jws[] {
  return [...held.all(), ...pageOfChanges(held.changes().slice(known))]
}

/** The side of one node in the exchange with its peers. A `Link` stands for one link, from its opening to its end. */
export class ChangeOffers<Link extends object> {
  readonly #held: HeldLines
  /** From and up to which change each link has got proofs, and the newest continuation then. */
  readonly #offered = new WeakMap<Link, { readonly from: number; readonly upTo: number; readonly under: Jws | null }>()

  constructor(held: HeldLines) {
    this.#held = held
  }

  /** For a link that opens, and for all links after a further proof. Continuations come first, because they change what a number means. */
  announcement(): readonly Members[] {
    const continued = this.#continued()
    return this.#held.changes().length + continued.length === 0 ? [] : [...continued, this.#message([])]
  }

  /**
   * For a peer that has told the number of its proofs. It cannot ask for the same ones twice, except once after a continuation.
   * @param credentials of the masters that this node knows
   */
  reply(link: Link, theirs: number, credentials: readonly Credential[]): readonly PeerMessage[] {
    const proofs = this.#held.changes()
    if (theirs > proofs.length) return [this.#message([])]
    const under = this.#held.continuations().at(-1) ?? null
    const earlier = this.#offered.get(link)
    const offered = earlier?.under === under ? earlier : { from: theirs, upTo: theirs }
    const hasForgotten = under !== null && theirs < offered.from
    const from = hasForgotten ? 0 : Math.max(theirs, offered.upTo)
    if (from >= proofs.length) return []
    const upTo = from + pageOfChanges(proofs.slice(from)).length
    this.#offered.set(link, { from: Math.min(from, offered.from), upTo, under })
    // The peer has refused the continuations, and the grants in the greeting, if one of them needs these proofs.
    return [this.#message(linesAfter(this.#held, from)), ...this.#continued(), { t: 'inform', credentials }]
  }

  #continued(): readonly Members[] {
    const lines = newestLines(this.#held.continuations())
    return lines.length === 0 ? [] : [this.#message(lines)]
  }

  #message(lines: readonly Jws[]): Members {
    return { t: 'members', changes: this.#held.changes().length, lines }
  }
}

export type DirectoryTask =
  | { readonly kind: 'fetch'; readonly after: number }
  /** One after another. None: the two agree. */
  | { readonly kind: 'send'; readonly proofs: readonly Jws[] }

/** What a node with these proofs does about a directory that has `there` of them. */
export function directoryTask(proofs: readonly Jws[], there: number): DirectoryTask {
  return there > proofs.length ? { kind: 'fetch', after: proofs.length } : { kind: 'send', proofs: proofs.slice(there) }
}

/** RC5: for a directory that has other continuations, and `there` changes: each continuation follows the changes that verify it. */
export function linesForDirectory({ proofs, continued }: KnownMembers, there: number): readonly Jws[] {
  const changes = proofs.slice(there).map(({ line, executed }) => ({ line, height: executed.height }))
  const all = [...changes, ...continued.map(({ line, continuation }) => ({ line, height: continuation.height }))]
  return all.sort((a, b) => a.height - b.height).map(({ line }) => line)
}

/**
 * The control plane refuses a node as one of a former member. Returns how many proofs the directory must have at least, or null if the node knows
 * of that removal.
 */
export function proofsBehindRefusal(members: MemberList, cluster: ClusterId, proofs: number): number | null {
  return formerMember({ members }, cluster) === null ? proofs + 1 : null
}

/** The first of these lines, as many as fit one answer or message. */
export function pageOfChanges<Line extends string>(lines: readonly Line[]): readonly Line[] {
  let room: number = LIMITS.changePageCharacters
  return lines.slice(0, LIMITS.changesPerPage).filter((line) => {
    room -= line.length
    return room >= 0
  })
}

/** The last of these lines, as many as fit one answer or message. */
export function newestLines(lines: readonly Jws[]): readonly Jws[] {
  return pageOfChanges(lines.toReversed()).toReversed()
}
