import { NO_SEAT, startArbiter } from '@baton/shared/core/arbiter/machine'
import type { Instant, NodeId } from '@baton/shared/ids'
import { describe, expect, test } from 'vitest'
import { CLUSTER, member, NETWORK } from '../registry/fixture.ts'
import { A, B, C, foundedMembers, Members, POLICY } from './fixture.ts'

const SILENCE = { kind: 'silence', forMs: 1_000 } as const

describe('founding', () => {
  test('[MJ1, RG2] all arbiter nodes found the cluster together; the founder has epoch 1, signed by all', () => {
    const members = new Members()
    members.deliver()
    expect(members.known(C)).toMatchObject({ epoch: 1, master: A, syncSet: [A] })
    expect([...members.proof(C).signers].sort()).toEqual([A, B, C])
    expect(members.proof(C).signed.grant.nonce).toBe(members.states.get(A)!.life)
  })

  test('[MJ1, EL5] the founder proposes its grant only after its node has stored the nonce that the grant repeats', () => {
    const members = new Members([A, B, C], false)
    members.deliver()
    expect([...members.disks.values()].map(({ accepted }) => accepted)).toEqual([null, null, null])
    members.feed(A, { kind: 'remembered' })
    members.deliver()
    expect(members.known(C)).toMatchObject({ epoch: 1, master: A })
  })

  test('[MJ1] while one node is unreachable the cluster is not founded, and it is as soon as that node connects', () => {
    const members = new Members()
    members.letters.splice(0)
    members.cut(C)
    members.advance(5_000)
    for (const name of [A, B]) expect(members.states.get(name)!.decided).toBeNull()
    members.mend(C)
    members.advance(1_000)
    members.report(A)
    members.advance(1_000)
    expect(members.known(B)).toMatchObject({ epoch: 1, master: A })
  })

  test('[MJ1, RG2] a founder with an emptied disk does not found the cluster again', () => {
    const members = foundedMembers()
    members.wipe(A)
    members.advance(3_000)
    members.report(A)
    members.advance(3_000)
    const grants = members.told.map(({ decided: { value } }) => value.registry)
    const nonces = grants.flatMap((registry) => (registry.status === 'founded' ? [registry.lastGrant.nonce] : []))
    expect(new Set(nonces).size).toBe(1)
  })

  test('[MJ1] every arbiter node introduces itself, so the registry knows all of them', () => {
    expect([...foundedMembers().known(B).members.keys()].sort()).toEqual([A, B, C])
  })

  test('[MJ1] two nodes cannot form a majority', () => {
    const config = { network: NETWORK, cluster: CLUSTER, founder: A, policy: POLICY, member: member(A) }
    const start = (members: NodeId[]) => startArbiter({ ...config, members }, NO_SEAT, 'life', 0 as Instant)
    expect(() => start([A, B])).toThrow('cannot lose one')
    expect(() => start([B, C, 'c1-d' as NodeId])).toThrow('not an arbiter node')
  })
})

describe('the rules of the registry, applied by arbiter nodes', () => {
  test('[MJ1, RG3] while a majority hears the master, a claim is refused with the remaining time', () => {
    const members = foundedMembers()
    const request = members.claim(B, SILENCE)
    members.deliver()
    expect(members.outcomes.get(request)).toMatchObject({ ok: false, code: 'MASTER_ALIVE', retryAfterMs: 1_000 })
  })

  test('[MJ1, RG3] every node of the majority that has heard the master counts, not only the claiming one', () => {
    const members = foundedMembers()
    members.cut(A)
    members.advance(1_200)
    members.report(B)
    members.report(C, { heardMasterMs: 100 })
    members.deliver()
    const request = members.claim(B, SILENCE)
    members.deliver()
    expect(members.outcomes.get(request)).toMatchObject({ ok: false, code: 'MASTER_ALIVE' })
  })

  test('[MJ1, RG2] a majority replaces a silent master without an authority, and the grant has their signatures', () => {
    const members = foundedMembers()
    members.cut(A)
    members.advance(1_200)
    members.report(B)
    members.report(C)
    members.deliver()
    const request = members.claim(B, SILENCE)
    members.deliver()
    expect(members.outcomes.get(request)).toEqual({ ok: true })
    for (const node of [B, C]) expect(members.known(node)).toMatchObject({ epoch: 2, master: B, syncSet: [B] })
    expect([...members.proof(C).signers].sort()).toEqual([B, C])
  })

  test('[MJ1, RG3] when all links to a dead master are closed and its host refuses connections, the switch does not wait for silence', () => {
    const members = foundedMembers()
    members.cut(A)
    const request = members.claim(B, { kind: 'refused' })
    members.deliver()
    expect(members.outcomes.get(request)).toEqual({ ok: true })
  })

  test('[MJ1, RG3] a master does not count as dead while one node of the majority has a link to it', () => {
    const members = foundedMembers()
    members.feed(B, { kind: 'link', peer: A, up: false })
    const request = members.claim(B, { kind: 'refused' })
    // The master does not answer, and C has a link to it.
    const mute = members.letters.filter(({ to }) => to !== A)
    members.letters.splice(0, members.letters.length, ...mute)
    members.deliver()
    expect(members.outcomes.get(request)).toMatchObject({ ok: false, code: 'MASTER_ALIVE' })
  })

  test('[MJ1, RG2] a node outside the sync set gets no clean grant', () => {
    const members = foundedMembers()
    members.cut(A)
    members.advance(1_200)
    members.report(B)
    members.report(C)
    members.deliver()
    const request = members.claim(C, SILENCE)
    members.deliver()
    expect(members.outcomes.get(request)).toMatchObject({ ok: false, code: 'NOT_ELECTABLE' })
  })

  test('[MJ1, EL6] a claim with a shorter log than the claimant has acknowledged to a node of the majority is refused', () => {
    const members = foundedMembers()
    members.report(B, { durableIndex: 50 as never })
    members.deliver()
    // The claimant has lost the end of its log and does not remember its acknowledgement.
    members.restart(B)
    members.deliver()
    members.cut(A)
    members.advance(3_000)
    members.report(B)
    members.report(C)
    members.deliver()
    const request = members.claim(B, SILENCE, { durableIndex: 10 as never })
    members.deliver()
    expect(members.outcomes.get(request)).toMatchObject({ ok: false, code: 'NOT_ELECTABLE' })
  })

  test('[MJ1, RG3] that restarted nodes have not heard the master is no evidence against it', () => {
    const members = foundedMembers()
    members.cut(A)
    members.restart(B)
    members.restart(C)
    members.advance(300)
    members.report(B)
    members.report(C)
    members.deliver()
    const request = members.claim(B, SILENCE)
    members.deliver()
    expect(members.outcomes.get(request)).toMatchObject({ ok: false, code: 'STARTUP_GRACE' })
  })

  test('[MJ1, RG1] a second claim for the same epoch is refused with the current state', () => {
    const members = foundedMembers()
    const reshaped = members.reshape(A, [A, B, C])
    members.deliver()
    expect(members.outcomes.get(reshaped)).toEqual({ ok: true })
    members.cut(A)
    members.advance(1_200)
    members.report(B)
    members.report(C)
    members.deliver()
    const [first, second] = [members.claim(B, SILENCE), members.claim(C, SILENCE)]
    members.advance(2_000)
    const outcomes = [members.outcomes.get(first)!, members.outcomes.get(second)!]
    expect(outcomes.filter(({ ok }) => ok)).toHaveLength(1)
    expect(outcomes.find(({ ok }) => !ok)).toMatchObject({ code: 'STALE_VERSION' })
  })

  test('[MJ1, RG4] the master changes the sync set under its token, and a replaced master is refused', () => {
    const members = foundedMembers()
    const before = members.known(A)
    members.cut(A)
    const claimed = members.claim(B, { kind: 'refused' })
    members.deliver()
    expect(members.outcomes.get(claimed)).toEqual({ ok: true })
    members.cut(B)
    members.mend(A)
    const late = members.confirm(A, before)
    members.advance(300)
    expect(members.outcomes.get(late)).toMatchObject({ ok: false, code: 'NOT_CURRENT_MASTER' })
  })

  test('[MJ1, RG7] the question "am I still master?" is a write that a majority must accept', () => {
    const members = foundedMembers()
    const before = members.disks.get(C)!.accepted!
    const request = members.confirm(A, members.known(A))
    members.deliver()
    expect(members.outcomes.get(request)).toEqual({ ok: true })
    expect(members.disks.get(C)!.accepted!.ballot.counter).toBeGreaterThan(before.ballot.counter)
    members.cut(A)
    const alone = members.confirm(A, members.known(A))
    members.advance(3_000)
    expect(members.outcomes.get(alone)).toMatchObject({ ok: false, code: 'UNREACHABLE' })
  })

  test('[MJ1, RG3] a report is answered after a majority has heard it', () => {
    const members = foundedMembers()
    members.cut(A)
    const alone = members.report(A)
    members.advance(1_000)
    expect(members.heard).not.toContainEqual({ node: A, report: alone })
    members.mend(A)
    const again = members.report(A)
    members.deliver()
    expect(members.heard).toContainEqual({ node: A, report: again })
  })

  test('[MJ1] an arbiter node that missed decisions learns of them with its next report', () => {
    const members = foundedMembers()
    members.cut(A)
    const claimed = members.claim(B, { kind: 'refused' })
    members.deliver()
    expect(members.outcomes.get(claimed)).toEqual({ ok: true })
    members.letters.splice(0)
    members.mend(A)
    members.letters.splice(0)
    members.report(A)
    members.deliver()
    expect(members.known(A)).toMatchObject({ epoch: 2, master: B })
  })
})
