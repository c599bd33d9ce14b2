/** All notices that a process knows, and the members and keys that follow from genesis and these notices (ID1, ID8, MB42, RC5). */
import { unreachable } from '../base/assert.ts'
import { sha256 } from '../base/crypto/hash-node.ts'
import type { ClusterId, Jws, UnixMs } from '../base/ids.ts'
import { type Failure, failure, type Result, success } from '../base/result.ts'
import { areEnoughSigners } from '../core/chain/proofs/continuation-proof.ts'
import {
  continuationsOf,
  type KnownMembers,
  knownAtFounding,
  lacksContinuation,
  lacksProof,
  whyOutvoted,
  withContinuation,
  withList,
  withProof,
} from '../core/membership/known-members.ts'
import type { Genesis } from '../formats/genesis/genesis.ts'
import { membersOfGenesis } from '../formats/genesis/schema.ts'
import { listUpTo, type MemberList, newestSet } from '../formats/members/member-list.ts'
import type { ArbiterKey, AuthorityKeys, OwnerRotation, PolicyChange } from '../formats/statements/types.ts'
import { withArbiterKeys } from './arbiter-keys.ts'
import { type Trust, trustAfter } from './authority-keys.ts'
import { type ChangeNotice, peekChangeNotice, provenChange } from './change-notice.ts'
import {
  type ContinuationNotice,
  isChainNotice,
  isContinuationNotice,
  peekContinuationNotice,
  peekToken,
} from './continuation-notice.ts'
import { conflictOf, type Notice, peekNotice, Revocations, verifyNotice } from './notices.ts'
import { withLostKeys, withOwnerKeys } from './owner-keys.ts'
import { withPolicyChange } from './policy-changes.ts'
import { followChanges, verifyHeader } from './verify-header.ts'

/** What the chain has made. */
export type ChainNotice = ChangeNotice | ContinuationNotice
export type AnyNotice = Notice | ChainNotice

export function isOfOwner(notice: AnyNotice): notice is Notice {
  return notice.kind !== 'change' && notice.kind !== 'continuation'
}

/** The trust of a process that follows the changes of the members. */
export type BookTrust = Trust & { readonly members: MemberList }

/** Verifies nothing: for the lines on a process's own disk. */
export function peekAnyNotice(line: string): Result<AnyNotice> {
  return isChainNotice(line) ? peekChainNotice(line) : peekNotice(line)
}

function peekChainNotice(line: string): Result<ChainNotice> {
  return isContinuationNotice(line) ? peekContinuationNotice(line) : peekChangeNotice(line)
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
  /** In neither list: another proof of what is proven already, one that is given up, and those after the first false one. */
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

  /** What the chain's notices have proven, without what is given up. */
  get known(): KnownMembers {
    return this.#known
  }

  /** The proofs of the changes of the members, by number. */
  changes(): readonly Jws[] {
    return this.#known.proofs.map(({ line }) => line)
  }

  /** The proofs of the continuations, by height. */
  continuations(): readonly Jws[] {
    return this.#known.continued.map(({ line }) => line)
  }

  /** False if the book has it, or has given it up. */
  lacks(notice: ChainNotice): boolean {
    if (notice.kind === 'continuation') return lacksContinuation(this.#known, notice.payload)
    return notice.payload.change.number > this.provenChanges && lacksProof(this.#known, provenChange(notice, peekToken))
  }

  /** Those of these verified notices of the chain that `add` would take, one after the other. */
  takes(notices: readonly ChainNotice[]): readonly ChainNotice[] {
    let known = this.#known
    return notices.filter((notice) => {
      const before = known
      known = withChainNotice(known, notice)
      return known !== before
    })
  }

  /** For a notice that an owner hands in now. */
  conflictOf(notice: AnyNotice): Failure | null {
    return isOfOwner(notice) ? conflictOf(this.trust, notice) : null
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
      get continuations() {
        return now().continuations ?? []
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
      case 'continuation':
        this.#learn(withChainNotice(this.#known, notice))
        return
      case 'revocation':
        this.revocations.add(notice.payload)
        return
      case 'policy':
        this.revocations.free(notice.payload)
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
    const before = this.#known
    this.#known = known
    if (known.longest !== before.longest || known.continued !== before.continued) this.#deriveTrust()
    return known.longest !== before.longest
  }

  #deriveTrust(): void {
    const { network, authorityKeys } = this.#genesis
    const members = this.#known.longest
    const continuations = continuationsOf(this.#known)
    const admitted = { network, authorityKeys, members, continuations, clusters: newestSet(members).everyone }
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
      lines.filter((line) => !isChainNotice(line)),
      now,
      verified,
    )
    const ofChain = lines.filter(isChainNotice).map((statement) => ({ statement, read: peekChainNotice(statement) }))
    // A continuation comes after the changes that it keeps, and before all others.
    const placeOf = ({ read }: (typeof ofChain)[number]) =>
      read.ok ? read.value.payload.height + (read.value.kind === 'continuation' ? 0.5 : 0) : 0
    const unproven: RefusedNotice[] = []
    const failed = new Set<ChainNotice['kind']>()
    for (const { statement, read } of ofChain.sort((a, b) => placeOf(a) - placeOf(b))) {
      if (read.ok && (failed.has(read.value.kind) || !scratch.lacks(read.value))) continue
      const notice = read.ok ? await scratch.#verifyOfChain(read.value) : read
      if (!notice.ok) {
        unproven.push({ statement, refusal: notice })
        // Each costs many signatures, and no later change can follow.
        if (read.ok) failed.add(read.value.kind)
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

  /**
   * Adds what verifies, and returns those lines. The chain's notices in `first` are taken before those in `then`, so their voters judge a continuation
   * in `then`, and their changes keep their numbers.
   */
  async believe(first: readonly Jws[], then: readonly Jws[], now: UnixMs | null): Promise<readonly Jws[]> {
    const taken = new Set<Jws>()
    // A change makes earlier notices of owners late (MB44), so none of them waits.
    for (const lines of [
      [...first, ...then.filter((line) => !isChainNotice(line))],
      [...first, ...then],
    ]) {
      const { verified } = await this.verifyAll(
        lines.filter((line) => !taken.has(line)),
        now,
      )
      for (const { statement, notice } of verified) {
        this.add(notice)
        taken.add(statement)
      }
    }
    return [...taken]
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

  async #verifyOfChain(notice: ChainNotice): Promise<Result<ChainNotice>> {
    if (notice.kind === 'continuation') {
      const why = await this.#whyNotContinued(notice)
      return why === null
        ? success(notice)
        : failure(
            'STATEMENT_INVALID',
            `the chain is not proven to continue from block ${notice.payload.height}: ${why}`,
          )
    }
    const { refusal } = await followChanges(sha256, this.#known.proven, [notice.proof], () => this.trust)
    return refusal === null ? success(notice) : failure('STATEMENT_INVALID', refusal.why)
  }

  async #whyNotContinued({ payload, first }: ContinuationNotice): Promise<string | null> {
    const kept = listUpTo(this.#known.longest, payload.height)
    if (!areEnoughSigners(kept, payload.height, payload.signers)) return 'too few members have signed it'
    const outvoted = whyOutvoted(this.#known, payload)
    if (outvoted !== null) return outvoted
    const opened = await verifyHeader(sha256, kept, this.trust, first)
    return opened.ok ? null : opened.why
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

function withChainNotice(known: KnownMembers, notice: ChainNotice): KnownMembers {
  if (notice.kind === 'change') return withProof(sha256, known, provenChange(notice, peekToken))
  return withContinuation(known, { line: notice.line, continuation: notice.payload })
}
