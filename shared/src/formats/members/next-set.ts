/** MB2: whether a change can follow a list, and which set it makes. The texts of refusals are in receipts, so they never change. */
import { unreachable } from '../../base/assert.ts'
import type { Height, NodeId, PublicKey, UnixMs } from '../../base/ids.ts'
import { LIMITS } from '../../base/limits.ts'
import { failure, type Result, success } from '../../base/result.ts'
import type { HashFunction } from '../../base/step.ts'
import type { GenesisCluster } from '../genesis/genesis.ts'
import type { Change, ExecutedChange } from './change.ts'
import { changeHash } from './change-codec.ts'
import {
  CHANGE_DELAY,
  type Member,
  type MemberList,
  type MemberSet,
  memberIn,
  memberSet,
  namedNodes,
  nameHolder,
  newestSet,
  newMember,
} from './member-list.ts'
import { repeatedAmong } from './repeated.ts'

type What = Change['what']
type AboutMember = Extract<What, { cluster: unknown }>

/** The list after a change. Does not ask who has signed it. Fails with `STATEMENT_INVALID`. */
export function withChange(hash: HashFunction, list: MemberList, executed: ExecutedChange): Result<MemberList> {
  const { change, height, time } = executed
  const before = newestSet(list)
  const problem =
    height < before.from
      ? `change ${before.number} is in force only from height ${before.from}`
      : changeProblem(list, change, time)
  if (problem !== null) return failure('STATEMENT_INVALID', problem)
  const from = (height + CHANGE_DELAY) as Height
  const { what, number } = change
  const everyone = everyoneAfter(before, what, from, time)
  const policy = what.kind === 'policy' ? what.policy : before.policy
  const set = memberSet({ number, hash: changeHash(hash, change), from, everyone, policy })
  return success({ ...list, sets: [...list.sets, set], changes: [...list.changes, executed] })
}

/** Why a block with the date `time` cannot execute the change after this list: one line, or null. */
export function changeProblem(list: MemberList, change: Change, time: number): string | null {
  const set = newestSet(list)
  const { number, what, expiresAt } = change
  if (change.genesis !== list.genesis) return 'the change is for another network'
  if (number !== set.number + 1) return `it is change ${number}, but the next one must be ${set.number + 1}`
  if (change.previous !== set.hash) return `it follows another change ${set.number} than the one that was executed`
  if (expiresAt !== undefined && time > expiresAt) return 'the change has expired'
  if (what.kind === 'policy') return null
  if (what.kind === 'admit') {
    return newcomerProblem(list, what.member) ?? namesProblem(list, namedNodes(what.member, what.nodes))
  }
  const member = memberIn(set, what.cluster)
  if (member === null) return `${what.cluster} is not a member`
  if (member.standing === 'former') return `${what.cluster} is a former member`
  return memberProblem(list, member, what, time)
}

function newcomerProblem(list: MemberList, newcomer: GenesisCluster): string | null {
  const set = newestSet(list)
  const known = memberIn(set, newcomer.cluster)
  if (known?.standing === 'former') return `${known.cluster} is the name of a former member, which is never used again`
  if (known !== null) return `${known.cluster} is admitted already`
  if (set.everyone.length >= LIMITS.clusters)
    return `a network has at most ${LIMITS.clusters} members, former ones included`
  return takenProblem(list, newcomer.ownerKeys) ?? repeatedAmong([...set.everyone, newcomer], list.authorityKeys)
}

function namesProblem(list: MemberList, nodes: readonly NodeId[]): string | null {
  const members = newestSet(list).everyone.filter(({ standing }) => standing !== 'former')
  for (const node of nodes) {
    const holder = nameHolder(list, node) ?? members.find((member) => namedNodes(member).includes(node))?.cluster
    if (holder !== undefined) return `${node} is a node of ${holder}`
  }
  return null
}

function memberProblem(list: MemberList, member: Member, what: AboutMember, time: number): string | null {
  const { cluster, standing, promotion, claim } = member
  const isAlone = newestSet(list).voters.every((voter) => voter === cluster)
  switch (what.kind) {
    case 'promote':
      return standing === 'observer' ? null : `${cluster} votes already`
    case 'activate':
      return promotion === null ? `${cluster} is not an observer that was promoted` : null
    case 'remove':
      return isAlone ? `${cluster} is the last member that votes` : null
    case 'claim-owner':
      return isAlone ? `${cluster} is the only member that votes` : takenProblem(list, [what.key])
    case 'keep-owner':
    case 'replace-owner':
      if (claim === null) return `nobody claims that the owner key of ${cluster} is lost`
      return what.kind === 'replace-owner' && time < claim.notBefore ? `the owner of ${cluster} can still object` : null
    default:
      return unreachable(what)
  }
}

function takenProblem(list: MemberList, keys: readonly PublicKey[]): string | null {
  const ofMembers = newestSet(list).everyone.flatMap(({ ownerKeys, arbiter, claim }) => [
    ...ownerKeys,
    ...(arbiter?.members ?? []).map(({ key }) => key),
    ...(claim === null ? [] : [claim.key]),
  ])
  const taken = [...list.authorityKeys, ...ofMembers].find((key) => keys.includes(key))
  return taken === undefined ? null : `${taken} is or was a key of an owner, an arbiter node or the authority`
}

function everyoneAfter(set: MemberSet, what: What, from: Height, time: number): readonly Member[] {
  if (what.kind === 'policy') return set.everyone
  if (what.kind === 'admit') return [...set.everyone, newMember(what.member, 'observer', from)]
  const dates = { time, waitMs: set.policy.ownerKeyWaitMs }
  return set.everyone.map((member) => (member.cluster === what.cluster ? changed(member, what, from, dates) : member))
}

function changed(
  member: Member,
  what: AboutMember,
  since: Height,
  { time, waitMs }: { readonly time: number; readonly waitMs: number },
): Member {
  switch (what.kind) {
    case 'promote':
      return { ...member, promotion: { nodeKeys: what.nodeKeys } }
    case 'activate':
      return { ...member, standing: 'voter', since, promotion: null }
    case 'remove':
      return { ...member, standing: 'former', since, promotion: null, claim: null }
    case 'claim-owner':
      return { ...member, claim: { key: what.key, windowMs: what.windowMs, notBefore: (time + waitMs) as UnixMs } }
    case 'keep-owner':
      return { ...member, claim: null }
    case 'replace-owner': {
      const { key, windowMs } = member.claim!
      const replacements = [...member.replacements, { key, until: (time + windowMs) as UnixMs }]
      return { ...member, ownerKeys: [...member.ownerKeys, key], claim: null, replacements }
    }
    default:
      return unreachable(what)
  }
}
