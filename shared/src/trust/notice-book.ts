/** All notices that a process knows, and the members and keys that follow from genesis and these notices (ID1, ID8, MB42). */
import { unreachable } from '../base/assert.ts'
import { sha256 } from '../base/crypto/hash-node.ts'
import type { ClusterId, Jws, UnixMs } from '../base/ids.ts'
import { type Failure, failure, type Result, success } from '../base/result.ts'
import {
  hasProof,
  isNextProof,
  type KnownMembers,
  knownAtFounding,
  withList,
  withProof,
} from '../core/membership/known-members.ts'
import type { Genesis } from '../formats/genesis/genesis.ts'
import { membersOfGenesis } from '../formats/genesis/schema.ts'
import { type MemberList, newestSet } from '../formats/members/member-list.ts'
import type { ArbiterKey, AuthorityKeys, OwnerRotation, PolicyChange } from '../formats/statements/types.ts'
import { withArbiterKeys } from './arbiter-keys.ts'
import { type Trust, trustAfter } from './authority-keys.ts'
import { type ChangeNotice, isChangeNotice, peekChangeNotice } from './change-notice.ts'
import { conflictOf, type Notice, peekNotice, Revocations, verifyNotice } from './notices.ts'
import { withLostKeys, withOwnerKeys } from './owner-keys.ts'
import { withPolicyChange } from './policy-changes.ts'
import { followChanges } from './verify-header.ts'

export type AnyNotice = Notice | ChangeNotice

/** The trust of a process that follows the changes of the members. */
export type BookTrust = Trust & { readonly members: MemberList }

/** Verifies nothing: for the lines on a process's own disk. */
export function peekAnyNotice(line: string): Result<AnyNotice> {
  return isChangeNotice(line) ? peekChangeNotice(line) : peekNotice(line)
}

export interface VerifiedNotice {
  readonly statement: Jws
  readonly notice: AnyNotice
}

export interface RefusedNotice {
  readonly statement: Jws
  readonly refusal: Failure
}

export interface JudgedNotices {
  /** In an order in which each can be verified: a notice may replace the key that signed the next one. */
  readonly verified: readonly VerifiedNotice[]
  /** In neither list: another proof of a change that is proven already, and those after the first false one. */
  readonly refused: readonly RefusedNotice[]
}

export class NoticeBook {
  readonly revocations = new Revocations()
  readonly #genesis: Genesis
  readonly #changes: AuthorityKeys[] = []
  readonly #rotations: OwnerRotation[] = []
  readonly #arbiterKeys: ArbiterKey[] = []
  readonly #policyHistory: PolicyChange[] = []
  #policyChanges: ReadonlyMap<ClusterId, PolicyChange> = new Map()
  #known: KnownMembers
  #trust!: Trust

  constructor(genesis: Genesis, notices: readonly AnyNotice[] = []) {
    this.#genesis = genesis
    this.#known = knownAtFounding(membersOfGenesis(sha256, genesis))
    this.#deriveTrust()
    for (const notice of notices) this.add(notice)
  }

  get members(): MemberList {
    return this.#known.longest
  }

  /** How many changes have a proof here. A list that `follow` has brought may be longer. */
  get provenChanges(): number {
    return this.#known.proven.changes.length
  }

  hasProof({ payload }: ChangeNotice): boolean {
    return hasProof(this.#known, payload)
  }

  isNextProof({ payload }: ChangeNotice): boolean {
    return isNextProof(this.#known, payload)
  }

  /** For a notice that an owner hands in now. */
  conflictOf(notice: AnyNotice): Failure | null {
    return notice.kind === 'change' ? null : conflictOf(this.trust, notice)
  }

  /** A live view: notices added later show up in it. */
  get trust(): BookTrust {
    const now = () => this.#trust
    const policyChanges = () => this.#policyChanges
    const members = () => this.#known.longest
    return {
      network: this.#genesis.network,
      policyHistory: this.#policyHistory,
      get members() {
        return members()
      },
      get clusters() {
        return now().clusters
      },
      get authorityKeys() {
        return now().authorityKeys
      },
      get retired() {
        return now().retired ?? []
      },
      get ownerKeyEnds() {
        return now().ownerKeyEnds ?? []
      },
      get formerArbiterKeys() {
        return now().formerArbiterKeys ?? []
      },
      get policyChanges() {
        return policyChanges()
      },
    }
  }

  /**
   * `notice` must be verified. Repeats are idempotent. Of two rotations, or two key changes of an arbiter node, with the
   * same number the first one added wins.
   */
  add(notice: AnyNotice): void {
    switch (notice.kind) {
      case 'change':
        this.#learn(withProof(sha256, this.#known, notice.payload))
        return
      case 'revocation':
        this.revocations.add(notice.payload)
        return
      case 'policy':
        this.#policyHistory.push(notice.payload)
        this.#policyChanges = withPolicyChange(this.#policyChanges, notice.payload)
        return
      case 'authorityKeys':
        this.#changes.push(notice.payload)
        break
      case 'ownerRotation':
        this.#rotations.push(notice.payload)
        break
      case 'memberKey':
        this.#arbiterKeys.push(notice.payload)
        break
      default:
        unreachable(notice)
    }
    this.#deriveTrust()
  }

  /** Takes a list that needs no proof, such as that of the process's own chain. True when it has more changes than were known. */
  follow(members: MemberList): boolean {
    return this.#learn(withList(this.#known, members))
  }

  /** True when the longest list has changed. */
  #learn(known: KnownMembers): boolean {
    const isLonger = known.longest !== this.#known.longest
    this.#known = known
    if (isLonger) this.#deriveTrust()
    return isLonger
  }

  #deriveTrust(): void {
    const { network, authorityKeys } = this.#genesis
    const members = this.#known.longest
    const admitted = { network, authorityKeys, members, clusters: newestSet(members).everyone }
    const owned = withLostKeys(withOwnerKeys(admitted, this.#rotations), this.#rotations)
    this.#trust = trustAfter(withArbiterKeys(owned, this.#arbiterKeys), this.#changes)
  }

  /**
   * Verifies notices that may have arrived in any order, without adding them. Before each change of the members come all notices that are valid
   * without it: the change may need their keys, and may make them late.
   * @param now as for `verifyNotice`
   */
  async verifyAll(statements: readonly Jws[], now: UnixMs | null): Promise<JudgedNotices> {
    const scratch = this.#copy()
    const verified: VerifiedNotice[] = []
    const lines = [...new Set(statements)]
    let left = await scratch.#addNotices(
      lines.filter((line) => !isChangeNotice(line)),
      now,
      verified,
    )
    const changes = lines.filter(isChangeNotice).map((statement) => ({ statement, read: peekChangeNotice(statement) }))
    const numberOf = ({ read }: (typeof changes)[number]) => (read.ok ? read.value.payload.change.number : 0)
    const unproven: RefusedNotice[] = []
    for (const change of changes.sort((a, b) => numberOf(a) - numberOf(b))) {
      const { statement, read } = change
      if (read.ok && scratch.hasProof(read.value)) continue
      const notice = read.ok ? await scratch.#verifyChange(read.value) : read
      if (!notice.ok) {
        unproven.push({ statement, refusal: notice })
        // No later one can follow, and each costs many signatures.
        if (read.ok) break
        continue
      }
      scratch.add(notice.value)
      verified.push({ statement, notice: notice.value })
      left = await scratch.#addNotices(
        left.map((one) => one.statement),
        now,
        verified,
      )
    }
    return { verified, refused: [...unproven, ...left] }
  }

  /** Adds those that verify, here and to `verified`, and returns the others. */
  async #addNotices(
    statements: readonly Jws[],
    now: UnixMs | null,
    verified: VerifiedNotice[],
  ): Promise<readonly RefusedNotice[]> {
    const refused: RefusedNotice[] = []
    for (const statement of statements) {
      const notice = await verifyNotice(this.trust, statement, now)
      if (!notice.ok) {
        refused.push({ statement, refusal: notice })
        continue
      }
      this.add(notice.value)
      verified.push({ statement, notice: notice.value })
    }
    if (refused.length === statements.length) return refused
    return this.#addNotices(
      refused.map(({ statement }) => statement),
      now,
      verified,
    )
  }

  async #verifyChange(notice: ChangeNotice): Promise<Result<ChangeNotice>> {
    const { refusal } = await followChanges(sha256, this.#known.proven, [notice.proof], () => this.trust)
    return refusal === null ? success(notice) : failure('STATEMENT_INVALID', refusal.why)
  }

  #copy(): NoticeBook {
    const copy = new NoticeBook(this.#genesis)
    copy.#changes.push(...this.#changes)
    copy.#rotations.push(...this.#rotations)
    copy.#arbiterKeys.push(...this.#arbiterKeys)
    copy.#policyHistory.push(...this.#policyHistory)
    copy.#policyChanges = this.#policyChanges
    copy.#known = this.#known
    copy.#trust = this.#trust
    return copy
  }
}
