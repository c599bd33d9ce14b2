import type { Instant, NodeId } from '@baton/shared/base/ids'
import { NO_SEAT, startArbiter } from '@baton/shared/core/mastership/arbiter/machine'
import { describe, expect, test } from 'vitest'
import { CLUSTER, NETWORK, registeredNode } from '../registry/fixture.ts'
import { A, ArbiterNodes, B, C, foundedNodes, POLICY } from './fixture.ts'

const SILENCE = { kind: 'silence', forMs: 1_000 } as const

describe('founding', () => {
  test('[MJ1, RG2] all arbiter nodes found the cluster together; the founder has epoch 1, signed by all', () => {
    const nodes = new ArbiterNodes()
    nodes.deliver()
    expect(nodes.known(C)).toMatchObject({ epoch: 1, master: A, syncSet: [A] })
    expect([...nodes.proof(C).signers].sort()).toEqual([A, B, C])
    expect(nodes.proof(C).signed.grant.nonce).toBe(nodes.states.get(A)!.life)
  })

  test('[MJ1, EL5] the founder proposes its grant only after its node has stored the nonce that the grant repeats', () => {
    const nodes = new ArbiterNodes([A, B, C], false)
    nodes.deliver()
    expect([...nodes.disks.values()].map(({ accepted }) => accepted)).toEqual([null, null, null])
    nodes.feed(A, { kind: 'remembered' })
    nodes.deliver()
    expect(nodes.known(C)).toMatchObject({ epoch: 1, master: A })
  })

  test('[MJ1] while one node is unreachable the cluster is not founded, and it is as soon as that node connects', () => {
    const nodes = new ArbiterNodes()
    nodes.letters.splice(0)
    nodes.cut(C)
    nodes.advance(5_000)
    for (const name of [A, B]) expect(nodes.states.get(name)!.decided).toBeNull()
    nodes.mend(C)
    nodes.advance(1_000)
    nodes.report(A)
    nodes.advance(1_000)
    expect(nodes.known(B)).toMatchObject({ epoch: 1, master: A })
  })

  test('[MJ1, RG2] a founder with an emptied disk does not found the cluster again', () => {
    const nodes = foundedNodes()
    nodes.wipe(A)
    nodes.advance(3_000)
    nodes.report(A)
    nodes.advance(3_000)
    const grants = nodes.told.map(({ decided: { value } }) => value.registry)
    const nonces = grants.flatMap((registry) => (registry.status === 'founded' ? [registry.lastGrant.nonce] : []))
    expect(new Set(nonces).size).toBe(1)
  })

  test('[MJ1] every arbiter node introduces itself, so the registry knows all of them', () => {
    expect([...foundedNodes().known(B).nodes.keys()].sort()).toEqual([A, B, C])
  })

  test('[MJ1] two nodes cannot form a majority', () => {
    const config = { network: NETWORK, cluster: CLUSTER, founder: A, policy: POLICY, self: registeredNode(A) }
    const start = (nodes: NodeId[]) => startArbiter({ ...config, nodes }, NO_SEAT, 'life', 0 as Instant)
    expect(() => start([A, B])).toThrow('cannot lose one')
    expect(() => start([B, C, 'c1-d' as NodeId])).toThrow('not an arbiter node')
  })
})

describe('the rules of the registry, applied by arbiter nodes', () => {
  test('[MJ1, RG3] while a majority hears the master, a claim is refused with the remaining time', () => {
    const nodes = foundedNodes()
    const request = nodes.claim(B, SILENCE)
    nodes.deliver()
    expect(nodes.outcomes.get(request)).toMatchObject({ ok: false, code: 'MASTER_ALIVE', retryAfterMs: 1_000 })
  })

  test('[MJ1, RG3] every node of the majority that has heard the master counts, not only the claiming one', () => {
    const nodes = foundedNodes()
    nodes.cut(A)
    nodes.advance(1_200)
    nodes.report(B)
    nodes.report(C, { heardMasterMs: 100 })
    nodes.deliver()
    const request = nodes.claim(B, SILENCE)
    nodes.deliver()
    expect(nodes.outcomes.get(request)).toMatchObject({ ok: false, code: 'MASTER_ALIVE' })
  })

  test('[MJ1, RG2] a majority replaces a silent master without an authority, and the grant has their signatures', () => {
    const nodes = foundedNodes()
    nodes.cut(A)
    nodes.advance(1_200)
    nodes.report(B)
    nodes.report(C)
    nodes.deliver()
    const request = nodes.claim(B, SILENCE)
    nodes.deliver()
    expect(nodes.outcomes.get(request)).toEqual({ ok: true })
    for (const node of [B, C]) expect(nodes.known(node)).toMatchObject({ epoch: 2, master: B, syncSet: [B] })
    expect([...nodes.proof(C).signers].sort()).toEqual([B, C])
  })

  test('[MJ1, RG3] when all links to a dead master are closed and its host refuses connections, the switch does not wait for silence', () => {
    const nodes = foundedNodes()
    nodes.cut(A)
    const request = nodes.claim(B, { kind: 'refused' })
    nodes.deliver()
    expect(nodes.outcomes.get(request)).toEqual({ ok: true })
  })

  test('[MJ1, RG3] a master does not count as dead while one node of the majority has a link to it', () => {
    const nodes = foundedNodes()
    nodes.feed(B, { kind: 'link', peer: A, up: false })
    const request = nodes.claim(B, { kind: 'refused' })
    // The master does not answer, and C has a link to it.
    const mute = nodes.letters.filter(({ to }) => to !== A)
    nodes.letters.splice(0, nodes.letters.length, ...mute)
    nodes.deliver()
    expect(nodes.outcomes.get(request)).toMatchObject({ ok: false, code: 'MASTER_ALIVE' })
  })

  test('[MJ1, RG2] a node outside the sync set gets no clean grant', () => {
    const nodes = foundedNodes()
    nodes.cut(A)
    nodes.advance(1_200)
    nodes.report(B)
    nodes.report(C)
    nodes.deliver()
    const request = nodes.claim(C, SILENCE)
    nodes.deliver()
    expect(nodes.outcomes.get(request)).toMatchObject({ ok: false, code: 'NOT_ELECTABLE' })
  })

  test('[MJ1, EL6] a claim with a shorter log than the claimant has acknowledged to a node of the majority is refused', () => {
    const nodes = foundedNodes()
    nodes.report(B, { durableIndex: 50 as never })
    nodes.deliver()
    // The claimant has lost the end of its log and does not remember its acknowledgement.
    nodes.restart(B)
    nodes.deliver()
    nodes.cut(A)
    nodes.advance(3_000)
    nodes.report(B)
    nodes.report(C)
    nodes.deliver()
    const request = nodes.claim(B, SILENCE, { durableIndex: 10 as never })
    nodes.deliver()
    expect(nodes.outcomes.get(request)).toMatchObject({ ok: false, code: 'NOT_ELECTABLE' })
  })

  test('[MJ1, RG3] that restarted nodes have not heard the master is no evidence against it', () => {
    const nodes = foundedNodes()
    nodes.cut(A)
    nodes.restart(B)
    nodes.restart(C)
    nodes.advance(300)
    nodes.report(B)
    nodes.report(C)
    nodes.deliver()
    // Both read from a majority after their start, so one of them has to try again.
    const request = nodes.claim(B, SILENCE)
    nodes.advance(200)
    expect(nodes.outcomes.get(request)).toMatchObject({ ok: false, code: 'STARTUP_GRACE' })
  })

  test('[MJ1, RG1] a second claim for the same epoch is refused with the current state', () => {
    const nodes = foundedNodes()
    const reshaped = nodes.reshape(A, [A, B, C])
    nodes.deliver()
    expect(nodes.outcomes.get(reshaped)).toEqual({ ok: true })
    nodes.cut(A)
    nodes.advance(1_200)
    nodes.report(B)
    nodes.report(C)
    nodes.deliver()
    const [first, second] = [nodes.claim(B, SILENCE), nodes.claim(C, SILENCE)]
    nodes.advance(2_000)
    const outcomes = [nodes.outcomes.get(first)!, nodes.outcomes.get(second)!]
    expect(outcomes.filter(({ ok }) => ok)).toHaveLength(1)
    expect(outcomes.find(({ ok }) => !ok)).toMatchObject({ code: 'STALE_VERSION' })
  })

  test('[MJ1, RG4] the master changes the sync set under its token, and a replaced master is refused', () => {
    const nodes = foundedNodes()
    const before = nodes.known(A)
    nodes.cut(A)
    const claimed = nodes.claim(B, { kind: 'refused' })
    nodes.deliver()
    expect(nodes.outcomes.get(claimed)).toEqual({ ok: true })
    nodes.cut(B)
    nodes.mend(A)
    const late = nodes.confirm(A, before)
    nodes.advance(300)
    expect(nodes.outcomes.get(late)).toMatchObject({ ok: false, code: 'NOT_CURRENT_MASTER' })
  })

  test('[MJ1, RG7] the question "am I still master?" is a write that a majority must accept', () => {
    const nodes = foundedNodes()
    const before = nodes.disks.get(C)!.accepted!
    const request = nodes.confirm(A, nodes.known(A))
    nodes.deliver()
    expect(nodes.outcomes.get(request)).toEqual({ ok: true })
    expect(nodes.disks.get(C)!.accepted!.ballot.counter).toBeGreaterThan(before.ballot.counter)
    nodes.cut(A)
    const alone = nodes.confirm(A, nodes.known(A))
    nodes.advance(3_000)
    expect(nodes.outcomes.get(alone)).toMatchObject({ ok: false, code: 'UNREACHABLE' })
  })

  test('[MJ1, RG3] a report is answered after a majority has heard it', () => {
    const nodes = foundedNodes()
    nodes.cut(A)
    const alone = nodes.report(A)
    nodes.advance(1_000)
    expect(nodes.heard).not.toContainEqual({ node: A, report: alone })
    nodes.mend(A)
    const again = nodes.report(A)
    nodes.deliver()
    expect(nodes.heard).toContainEqual({ node: A, report: again })
  })

  test('[MJ1] an arbiter node that missed decisions learns of them with its next report', () => {
    const nodes = foundedNodes()
    nodes.cut(A)
    const claimed = nodes.claim(B, { kind: 'refused' })
    nodes.deliver()
    expect(nodes.outcomes.get(claimed)).toEqual({ ok: true })
    nodes.letters.splice(0)
    nodes.mend(A)
    nodes.letters.splice(0)
    nodes.report(A)
    nodes.deliver()
    expect(nodes.known(A)).toMatchObject({ epoch: 2, master: B })
  })
})

describe('asking the master', () => {
  const NEAR = { roundTripMs: 0 }
  const LIMIT_MS = POLICY.suspectAfterMs / 2

  /** B is in the sync set, and has just claimed against A, which all have heard. */
  function claimed(): ArbiterNodes {
    const nodes = foundedNodes()
    nodes.reshape(A, [A, B])
    nodes.advance(POLICY.startupGraceMs)
    for (const node of [A, B, C]) nodes.report(node, NEAR)
    nodes.advance(1)
    const claim = nodes.claim(B, SILENCE)
    nodes.deliver()
    expect(nodes.outcomes.get(claim)).toMatchObject({ code: 'MASTER_ALIVE', retryAfterMs: LIMIT_MS })
    expect(nodes.askedToReport.toSorted()).toEqual([A, B, C])
    return nodes
  }

  test.each([
    ['no node answers', () => {}, B],
    ['the master answers', (nodes: ArbiterNodes) => nodes.report(A, NEAR), A],
    ['another node hears it', (nodes: ArbiterNodes) => nodes.report(C, { ...NEAR, heardMasterMs: 10 }), A],
  ])('[MJ1, RG3] the next claim is decided by the answers: %s', (_, answer, master) => {
    const nodes = claimed()
    answer(nodes)
    nodes.advance(LIMIT_MS)
    nodes.claim(B, SILENCE)
    nodes.deliver()
    expect(nodes.known(B).master).toBe(master)
  })
})
