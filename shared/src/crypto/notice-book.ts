/** All notices that a process knows, and the keys that follow from genesis and these notices (ID1, ID8). */

import { unreachable } from '../assert.ts'
import type { ClusterId, Jws, UnixMs } from '../ids.ts'
import type { Failure } from '../result.ts'
import { withArbiterKeys } from './arbiter-keys.ts'
import { type Trust, trustAfter } from './authority-keys.ts'
import { type Notice, Revocations, verifyNotice } from './notices.ts'
import { withOwnerKeys } from './owner-keys.ts'
import { withPolicyChange } from './policy-changes.ts'
import type { ArbiterKey, AuthorityKeys, OwnerRotation, PolicyChange } from './statement-types.ts'

export interface VerifiedNotice {
  readonly statement: Jws
  readonly notice: Notice
}

export interface RefusedNotice {
  readonly statement: Jws
  readonly refusal: Failure
}

export interface JudgedNotices {
  /** In an order in which each can be verified: a notice may replace the key that signed the next one. */
  readonly verified: readonly VerifiedNotice[]
  readonly refused: readonly RefusedNotice[]
}

export class NoticeBook {
  readonly revocations = new Revocations()
  readonly #genesis: Trust
  readonly #changes: AuthorityKeys[] = []
  readonly #rotations: OwnerRotation[] = []
  readonly #arbiterKeys: ArbiterKey[] = []
  #policyChanges: ReadonlyMap<ClusterId, PolicyChange> = new Map()
  #trust: Trust

  constructor(genesis: Trust, notices: readonly Notice[] = []) {
    this.#genesis = genesis
    this.#trust = genesis
    for (const notice of notices) this.add(notice)
  }

  /** A live view: notices added later show up in it. */
  get trust(): Trust {
    const now = () => this.#trust
    const policyChanges = () => this.#policyChanges
    return {
      network: this.#genesis.network,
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
  add(notice: Notice): void {
    switch (notice.kind) {
      case 'revocation':
        this.revocations.add(notice.payload)
        return
      case 'policy':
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
    const owned = withOwnerKeys(this.#genesis, this.#rotations)
    this.#trust = trustAfter(withArbiterKeys(owned, this.#arbiterKeys), this.#changes)
  }

  /**
   * Verifies notices that may have arrived in any order, without adding them.
   * @param now as for `verifyNotice`
   */
  async verifyAll(statements: readonly Jws[], now: UnixMs | null): Promise<JudgedNotices> {
    const scratch = this.#copy()
    const verified: VerifiedNotice[] = []
    let refused: RefusedNotice[] = []
    let left: readonly Jws[] = [...new Set(statements)]
    for (let before = left.length + 1; left.length > 0 && left.length < before; ) {
      before = left.length
      refused = []
      for (const statement of left) {
        const notice = await verifyNotice(scratch.trust, statement, now)
        if (!notice.ok) {
          refused.push({ statement, refusal: notice })
          continue
        }
        scratch.add(notice.value)
        verified.push({ statement, notice: notice.value })
      }
      left = refused.map(({ statement }) => statement)
    }
    return { verified, refused }
  }

  #copy(): NoticeBook {
    const copy = new NoticeBook(this.#genesis)
    copy.#changes.push(...this.#changes)
    copy.#rotations.push(...this.#rotations)
    copy.#arbiterKeys.push(...this.#arbiterKeys)
    copy.#policyChanges = this.#policyChanges
    copy.#trust = this.#trust
    return copy
  }
}
