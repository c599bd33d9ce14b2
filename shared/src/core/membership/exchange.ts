/** MB42: which proofs of changes a process offers to whom, and when it asks for more. The party with more proofs sends the rest. */

import type { ClusterId, Credential, Jws } from '../../base/ids.ts'
import { LIMITS } from '../../base/limits.ts'
import type { MemberList } from '../../formats/members/member-list.ts'
import type { Members, PeerMessage } from '../../formats/peer-messages.ts'
import { formerMember } from './standing.ts'

/** The lines that a process has stored. */
export interface HeldLines {
  /** The proofs of changes, by number. */
  changes(): readonly Jws[]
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
  /** Up to which change each link has got proofs. A peer cannot ask for the same ones twice. */
  readonly #offered = new WeakMap<Link, number>()

  constructor(held: HeldLines) {
    this.#held = held
  }

  /** For a link that opens, and for all links after a further proof. */
  announcement(): readonly Members[] {
    return this.#held.changes().length === 0 ? [] : [this.#message([])]
  }

  /**
   * For a peer that has told the number of its proofs.
   * @param credentials of the masters that this node knows
   */
  reply(link: Link, theirs: number, credentials: readonly Credential[]): readonly PeerMessage[] {
    const proofs = this.#held.changes()
    if (theirs > proofs.length) return [this.#message([])]
    const from = Math.max(theirs, this.#offered.get(link) ?? 0)
    if (from >= proofs.length) return []
    this.#offered.set(link, from + pageOfChanges(proofs.slice(from)).length)
    // The peer has refused the grants in the greeting, if one of them needs these proofs.
    return [this.#message(linesAfter(this.#held, from)), { t: 'inform', credentials }]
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
