/**
 * Executes the actions about members (MB3, MB5, MB8). They pass neither the application nor its quotas, so no client and no application can keep the
 * members from changing. The texts of refusals are in receipts, so they never change.
 */

import { unreachable } from '../../../base/assert.ts'
import type { ClusterId, Height, PublicKey } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { quorum } from '../../../base/quorum.ts'
import type { HashFunction } from '../../../base/step.ts'
import type { Change, ExecutedChange, MemberAction, Motion, SignedChange } from '../../../formats/members/change.ts'
import { changeHash } from '../../../formats/members/change-codec.ts'
import {
  type MemberList,
  memberIn,
  newestSet,
  nextChange,
  presentIn,
  votersAt,
} from '../../../formats/members/member-list.ts'
import { changeProblem, withChange } from '../../../formats/members/next-set.ts'
import { areEnough, isAsked, neededFor, signingKeys } from '../../../formats/members/signers.ts'
import { type ApplicationFailure, applicationFailure, type CheckResult, type ExecutionOutcome } from '../application.ts'
import type { ChainState } from '../chain.ts'
import {
  changeEntry,
  encodeOpenChanges,
  OPEN_CHANGES_KEY,
  type OpenChange,
  readOpenChanges,
} from '../state/stored-members.ts'
import type { ChainReader } from '../store.ts'
import type { AgreedModule, ModuleVotes } from './module-votes.ts'
import { NO_MODULES, withVote } from './module-votes.ts'
import type { RulesVotes } from './rules-votes.ts'

/** Of a block. */
interface Place {
  readonly height: Height
  readonly time: number
}

/** LE34. Before version 4 of the rules this is no result: such an action only gets into no block. */
export const NO_PLACE = applicationFailure('TOO_MANY', 'a signer has signed its part of all changes that can wait')

/** The members while one block is executed. */
export class MemberChanges {
  members: MemberList
  /** Null: the block has no vote on a module. */
  modules: ModuleVotes | null = null
  readonly #voted = new Set<ClusterId>()
  readonly #executed: ExecutedChange[] = []
  readonly #sharesPlaces: boolean
  readonly #hash: HashFunction
  readonly #votes: RulesVotes
  readonly #reader: Pick<ChainReader, 'stateValue'>
  #open: readonly OpenChange[] | null = null
  #isOpenChanged = false

  /** @param sharesPlaces whether an action can fail with `NO_PLACE` */
  constructor(
    hash: HashFunction,
    chain: Pick<ChainState, 'members' | 'votes'>,
    reader: Pick<ChainReader, 'stateValue'>,
    sharesPlaces: boolean,
  ) {
    this.#sharesPlaces = sharesPlaces
    this.members = chain.members
    this.#hash = hash
    this.#votes = chain.votes
    this.#reader = reader
  }

  /** What the block changes in the state tree. */
  entries(): readonly (readonly [key: string, value: Uint8Array | null])[] {
    const open = this.#isOpenChanged ? [[OPEN_CHANGES_KEY, encodeOpenChanges(this.#open!)] as const] : []
    return [...this.#executed.map(changeEntry), ...open]
  }

  /** Changes nothing when it fails. The driver has verified the signatures in the action. */
  execute(sender: PublicKey, action: MemberAction, place: Place): ExecutionOutcome {
    if (action.kind === 'sign-change') return this.#sign(action, place)
    if (action.kind === 'vote-application') return this.#vote(sender, action, place.height)
    const change = nextChange(this.members, { kind: action.kind, cluster: action.cluster })
    const problem = changeProblem(this.members, change, place.time)
    if (problem !== null) return refused(problem)
    return this.#refusalOf(sender, action, place.height) ?? this.#apply(change, [action.cluster], place)
  }

  #sign({ change, signatures }: SignedChange, place: Place): ExecutionOutcome {
    const problem = changeProblem(this.members, change, place.time) ?? this.#minterProblem(change.what)
    if (problem !== null) return refused(problem)
    const set = newestSet(this.members)
    const needed = neededFor(set, change.what)
    const signsFor = signingKeys(set, this.#votes.minters)
    /** One key for each member that is asked. A key that was replaced after it signed does not count. */
    const byMember = (keys: readonly PublicKey[]) =>
      new Map(
        keys.flatMap((key) => {
          const member = signsFor.get(key)
          return member !== undefined && isAsked(needed, member) ? [[member, key] as const] : []
        }),
      )
    const hash = changeHash(this.#hash, change)
    const waiting = this.#waiting(place.time, signsFor)
    const known = waiting.find((open) => open.hash === hash)
    const before = byMember(known?.keys ?? [])
    const signed = byMember([...signatures.map(({ key }) => key), ...before.values()])
    if (signed.size === before.size) {
      return applicationFailure('NO_NEW_SIGNATURE', 'no signature is by the key of a member that has yet to sign')
    }
    const signers = [...signed.keys()].sort()
    if (areEnough(needed, signers)) return this.#apply(change, signers, place)
    const others = waiting.filter((open) => open !== known)
    const counts = signedByMember(others, signsFor)
    const openOf = (member: ClusterId) => counts.get(member) ?? 0
    if (known === undefined && signers.every((member) => openOf(member) >= LIMITS.openChanges)) {
      return applicationFailure('TOO_MANY', 'its signers have signed too many changes that still lack signatures')
    }
    // A change waits only while it has a present key of a member, so new keys give no new places.
    const part = Math.floor(LIMITS.allOpenChanges / presentIn(set).length)
    if (this.#sharesPlaces && signers.some((member) => !before.has(member) && openOf(member) >= part)) return NO_PLACE
    this.#keepOpen([...others, { change, hash, keys: [...signed.values()] }])
    return { ok: true, writes: [], data: { number: change.number, hash, signers, executed: false } }
  }

  /** A member votes once in a block, because no quota pays for it. */
  #vote(sender: PublicKey, { module, from }: AgreedModule, height: Height): ExecutionOutcome {
    const member = this.#votes.minters.get(sender)
    const voters = votersAt(this.members, height)
    if (member === undefined || !voters.includes(member)) return only('a key that mints for a voter')
    if (this.#voted.has(member)) return applicationFailure('TOO_MANY', `${member} has voted in this block`)
    const voted = withVote(this.modules ?? this.#votes.modules ?? NO_MODULES, voters, { member, module, from }, height)
    if (!voted.ok) return voted
    this.modules = voted.votes
    this.#voted.add(member)
    return { ok: true, writes: [], data: { member, same: voted.same, needed: quorum(voters.length) } }
  }

  /** The open changes that can still be executed. */
  #waiting(time: number, signsFor: ReadonlyMap<PublicKey, ClusterId>): readonly OpenChange[] {
    this.#open ??= readOpenChanges(this.#reader)
    return this.#open.filter(
      ({ change, keys }) => (change.expiresAt ?? time) >= time && keys.some((key) => signsFor.has(key)),
    )
  }

  #keepOpen(open: readonly OpenChange[]): void {
    this.#open = open
    this.#isOpenChanged = true
  }

  /** The list does not know the keys that have replaced a minter (LE13). */
  #minterProblem(what: Motion): string | null {
    const { minters, changed } = this.#votes
    const keys = what.kind === 'admit' ? what.member.ownerKeys : what.kind === 'claim-owner' ? [what.key] : []
    const taken = keys.find((key) => minters.has(key) || changed?.ended.includes(key))
    return taken === undefined ? null : `${taken} is or was the key of an owner`
  }

  /** Null: the sender may ask for this. */
  #refusalOf(
    sender: PublicKey,
    action: Exclude<MemberAction, { kind: 'sign-change' | 'vote-application' }>,
    height: Height,
  ): ApplicationFailure | null {
    const set = newestSet(this.members)
    const { cluster, promotion, claim } = memberIn(set, action.cluster)!
    switch (action.kind) {
      case 'activate':
        if (!promotion?.nodeKeys.includes(sender)) return only(`a node that the promotion of ${cluster} names`)
        return action.height < height && height - action.height <= LIMITS.caughtUpHeights
          ? null
          : applicationFailure('NOT_CAUGHT_UP', `the node names height ${action.height}, and this is height ${height}`)
      case 'keep-owner':
        return signingKeys(set, this.#votes.minters).get(sender) === cluster ? null : only(`the owner of ${cluster}`)
      case 'replace-owner':
        return sender === claim?.key ? null : only('the key that the claim names')
      default:
        return unreachable(action)
    }
  }

  #apply(change: Change, signers: readonly ClusterId[], { height, time }: Place): ExecutionOutcome {
    const executed = { change, height, time, signers }
    const next = withChange(this.#hash, this.members, executed)
    if (!next.ok) return refused(next.why)
    this.members = next.value
    this.#executed.push(executed)
    this.#keepOpen([])
    const { number, hash, from } = newestSet(next.value)
    return { ok: true, writes: [], data: { number, hash, signers, executed: true, from } }
  }
}

/** For a mempool: whether the first block that may have the action can execute it. */
export function checkMemberAction(
  hash: HashFunction,
  chain: Pick<ChainState, 'members' | 'votes' | 'tip'>,
  reader: Pick<ChainReader, 'stateValue'>,
  sender: PublicKey,
  action: MemberAction,
): CheckResult {
  const { from, policy } = newestSet(chain.members)
  // The date of the tip of an idle chain is up to one heartbeat block old.
  const time = chain.tip.time + (action.kind === 'replace-owner' ? policy.heartbeatBlockMs : 0)
  const height = Math.max(chain.tip.height + 1, from) as Height
  return new MemberChanges(hash, chain, reader, true).execute(sender, action, { height, time })
}

/** How many of the changes each member has signed. */
function signedByMember(
  open: readonly OpenChange[],
  signsFor: ReadonlyMap<PublicKey, ClusterId>,
): ReadonlyMap<ClusterId | undefined, number> {
  const counts = new Map<ClusterId | undefined, number>()
  // A change keeps one key of each member.
  for (const { keys } of open) {
    for (const member of keys.map((key) => signsFor.get(key))) counts.set(member, (counts.get(member) ?? 0) + 1)
  }
  return counts
}

function refused(why: string): ApplicationFailure {
  return applicationFailure('CHANGE_REFUSED', why)
}

function only(who: string): ApplicationFailure {
  return applicationFailure('NOT_AUTHORIZED', `only ${who} can do this`)
}
