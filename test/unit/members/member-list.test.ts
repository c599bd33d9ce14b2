import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ClusterId, NodeId, UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { GenesisCluster } from '@baton/shared/formats/genesis/genesis'
import type { Change } from '@baton/shared/formats/members/change'
import { changeHash, encodeChange } from '@baton/shared/formats/members/change-codec'
import {
  keysOf,
  listUpTo,
  type MemberList,
  memberIn,
  nameHolder,
  newestSet,
  nextChange,
  presentIn,
  standingAt,
  votersAt,
  votersIn,
} from '@baton/shared/formats/members/member-list'
import { changeProblem } from '@baton/shared/formats/members/next-set'
import { areEnough, isAsked, neededFor, signingKeys } from '@baton/shared/formats/members/signers'
import { expect, test } from 'vitest'
import { CLUSTERS, clusterNamed, FOUNDING, ORIGIN, OWNERS, publicKey } from '../ledger/ledger-network.ts'
import { ADMIT, after, attempt, C0, eject, NEWCOMER, PROMOTE } from './lists.ts'

const [C1, C2, C3, C4] = CLUSTERS as [ClusterId, ClusterId, ClusterId, ClusterId]
const problemOf = (list: MemberList, what: Change['what']) => changeProblem(list, nextChange(list, what), 0)

test('[MB1] the list names the voters and the standing of each member at every height', () => {
  const list = after(ADMIT, PROMOTE, { kind: 'activate', cluster: C0 }, eject(C2))
  const standings = [11, 12, 31, 32].map((height) => standingAt(list, C0, height))
  expect(standings).toEqual([null, 'observer', 'observer', 'voter'])
  expect([31, 32, 41, 42].map((height) => votersAt(list, height).join(' '))).toEqual([
    'c1 c2 c3 c4',
    'c0 c1 c2 c3 c4',
    'c0 c1 c2 c3 c4',
    'c0 c1 c3 c4',
  ])
  expect(memberIn(newestSet(list), C2)).toMatchObject({ standing: 'former', since: 42, ownerKeys: [OWNERS[1]] })
  const early = newestSet(listUpTo(list, 29))
  expect([early.number, presentIn(early).length, votersIn(early).length]).toEqual([2, 5, 4])
})

test('[MB2] a change fits only at its own place in one network, and until it expires', () => {
  const list = after(ADMIT)
  const change = nextChange(list, PROMOTE)
  const abandoned = changeHash(sha256, nextChange(ORIGIN.members, eject(C1)))
  expect(changeProblem(list, change, 0)).toBeNull()
  expect(changeProblem(list, { ...change, genesis: abandoned }, 0)).toMatch(/another network/)
  expect(changeProblem(list, { ...change, number: 1 }, 0)).toMatch(/next one must be 2/)
  expect(changeProblem(list, { ...change, previous: abandoned }, 0)).toMatch(/follows another change/)
  expect(changeProblem(list, { ...change, expiresAt: 5 as UnixMs }, 6)).toMatch(/expired/)
  expect(encodeChange({ ...change, expiresAt: undefined })).toEqual(encodeChange(change))
  expect([attempt(list, PROMOTE, 11).ok, attempt(list, PROMOTE, 12).ok]).toEqual([false, true])
})

test('[MB2] a newcomer has nothing of a member, a former member or the authority', () => {
  const list = after(eject(C4))
  const admit = (member: typeof NEWCOMER) => problemOf(list, { kind: 'admit', member })
  expect(admit(NEWCOMER)).toBeNull()
  expect(admit({ ...NEWCOMER, cluster: C1 })).toMatch(/admitted already/)
  expect(admit({ ...NEWCOMER, cluster: C4 })).toMatch(/never used again/)
  expect(admit({ ...NEWCOMER, ownerKeys: [OWNERS[3]!] })).toMatch(/is or was a key/)
  expect(admit({ ...NEWCOMER, ownerKeys: FOUNDING.authorityKeys })).toMatch(/is or was a key/)
  expect(admit({ ...NEWCOMER, founder: 'c1-a' as NodeId })).toMatch(/founder of two/)
  const many = Array.from({ length: LIMITS.clusters - 4 }, (_, at) => clusterNamed(`m${at}`, publicKey(100 + at)))
  const full = after(...many.map((member) => ({ kind: 'admit', member }) as const))
  expect(problemOf(full, ADMIT)).toMatch(/at most 64/)
})

test('[MB47] the names in an admission belong to that member until it leaves, and are no names of other members', () => {
  const name = 'bank-1' as NodeId
  const admitted = { ...ADMIT, nodes: [name] }
  const rival = (node: NodeId) =>
    ({ kind: 'admit', member: clusterNamed('rival', publicKey(100)), nodes: [node] }) as const
  const [before, during, later] = [after(), after(admitted), after(admitted, eject(NEWCOMER.cluster))]
  expect([before, during, later].map((list) => nameHolder(list, name))).toEqual([null, NEWCOMER.cluster, null])
  expect(problemOf(during, rival(name))).toBe(`bank-1 is a node of ${NEWCOMER.cluster}`)
  expect(problemOf(during, rival('c1-a' as NodeId))).toBe('c1-a is a node of c1')
  expect(problemOf(later, rival(name))).toBeNull()
})

test('[MB47] the founder and the arbiter nodes of a newcomer count among its names, also where `nodes` leaves them out', () => {
  const name = 'bank-1' as NodeId
  const rival = clusterNamed('rival', publicKey(100))
  const withArbiter = (member: GenesisCluster, node: NodeId, key: number): GenesisCluster => ({
    ...member,
    arbiter: { kind: 'majority', members: [{ node, key: publicKey(key) }] },
  })
  const taken = `bank-1 is a node of ${NEWCOMER.cluster}`
  const named = after({ ...ADMIT, nodes: [name] })
  expect(problemOf(named, { kind: 'admit', member: { ...rival, founder: name } })).toBe(taken)
  expect(problemOf(named, { kind: 'admit', member: withArbiter(rival, name, 101) })).toBe(taken)
  const arbitrated = after({ kind: 'admit', member: withArbiter(NEWCOMER, name, 102) })
  expect(problemOf(arbitrated, { kind: 'admit', member: rival, nodes: [name] })).toBe(taken)
  expect(nameHolder(after(ADMIT), NEWCOMER.founder)).toBe(NEWCOMER.cluster)
})

test('[MB2] only a promoted observer becomes a voter, a former member never, and the last voter stays', () => {
  expect(problemOf(after(ADMIT), { kind: 'activate', cluster: C0 })).toMatch(/not an observer that was promoted/)
  expect(problemOf(after(ADMIT, PROMOTE, eject(C0)), { kind: 'activate', cluster: C0 })).toMatch(/former/)
  expect(problemOf(ORIGIN.members, { ...PROMOTE, cluster: C1 })).toMatch(/votes already/)
  expect(problemOf(ORIGIN.members, PROMOTE)).toMatch(/not a member/)
  expect(problemOf(after(ADMIT, eject(C2), eject(C3), eject(C4)), eject(C1))).toMatch(/last member/)
})

test('[MB3] observers do not count, and a member that leaves signs that itself', () => {
  const set = newestSet(after(ADMIT))
  const ejection = neededFor(set, eject(C4))
  expect([areEnough(ejection, [C1, C2, C3]), areEnough(ejection, [C0, C1, C2])]).toEqual([true, false])
  const exit = neededFor(set, { kind: 'remove', cluster: C0, reason: 'leaves' })
  expect([areEnough(exit, [C1, C2, C3]), areEnough(exit, [C0, C1, C2, C3])]).toEqual([false, true])
  expect([isAsked(ejection, C0), isAsked(exit, C0)]).toEqual([false, true])
  expect(signingKeys(set, new Map()).get(keysOf(memberIn(set, C0)!)[0]!)).toBe(C0)
})
