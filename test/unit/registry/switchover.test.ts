import type { NodeId, UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { OperatorAction } from '@baton/shared/core/mastership/registry/messages'
import { recordOf } from '@baton/shared/core/mastership/registry/view'
import { describe, expect, test } from 'vitest'
import {
  A,
  B,
  C,
  D,
  foundedCluster,
  lostCluster,
  outcomeOf,
  POLICY,
  REQUEST,
  type RegistryUnderTest,
  token,
} from './fixture.ts'

const LOST = { kind: 'lost', forMs: POLICY.recoverAfterMs } as const
const NOW = 0 as UnixMs

const planned = (switchover: string) => ({ kind: 'planned', switchover }) as const

function switchover(to: NodeId | null, at: number = NOW, id = 's-1'): OperatorAction {
  return { act: 'switchover', id, to, at: at as UnixMs }
}

const kinds = (cluster: RegistryUnderTest) => cluster.last?.events.map(({ event }) => event)

describe('a planned switchover', () => {
  test('[EL8, RG9] bars no node and leaves the master in place: all nodes are told, and it ends with the grant', () => {
    const cluster = foundedCluster()
    const { version } = cluster
    expect(cluster.operator(switchover(B))).toEqual({ ok: true })
    expect(cluster.last?.events).toMatchObject([{ event: 'switchover-due', who: 'ann', why: 'maintenance' }])
    expect(cluster.registry).toMatchObject({ version: version + 1, master: A, bars: [], orders: [] })
    expect(cluster.registry.switchover).toMatchObject({ id: 's-1', to: B, by: 'ann', due: true })
    expect(cluster.claim(B, { kind: 'silence', forMs: 0 })).toMatchObject({ code: 'MASTER_ALIVE' })
    expect(cluster.claim(B, { kind: 'ordered', order: 's-1' })).toMatchObject({ code: 'STATEMENT_INVALID' })
    expect(cluster.claim(B, planned('s-1'))).toEqual({ ok: true })
    expect(kinds(cluster)).toEqual(['granted', 'switchover-done'])
    expect(cluster.last?.events[0]?.why).toBe('planned by ann: maintenance')
    expect(cluster.registry).toMatchObject({ master: B, syncSet: [B], bars: [], switchover: null })
  })

  test('[RG3, EL8] allows a claim only by the named node, for this switchover, and when it is due', () => {
    const cluster = foundedCluster()
    cluster.reshape([A, B, C])
    expect(cluster.claim(B, planned('s-1'))).toMatchObject({ code: 'STATEMENT_INVALID' })
    cluster.operator(switchover(B, cluster.now + 1_000))
    expect(cluster.claim(B, planned('s-1'))).toMatchObject({ code: 'STATEMENT_INVALID' })
    cluster.now += 1_000
    cluster.send({ kind: 'tick' })
    for (const node of [A, C]) expect(cluster.claim(node, planned('s-1'))).toMatchObject({ code: 'STATEMENT_INVALID' })
    expect(cluster.claim(B, planned('s-2'))).toMatchObject({ code: 'STATEMENT_INVALID' })
    expect(cluster.registry).toMatchObject({ master: A, epoch: 1 })
    expect(cluster.claim(B, planned('s-1'))).toEqual({ ok: true })
    expect(cluster.claim(B, planned('s-1'), { nonce: 'another' })).toMatchObject({ code: 'STATEMENT_INVALID' })
  })

  test('[EL8] counts as a switch from a running master: the settle time and the limit per hour apply', () => {
    const cluster = foundedCluster({ switchesPerHour: 1 })
    cluster.operator(switchover(B))
    cluster.claim(B, planned('s-1'))
    cluster.reshape([B, C])
    expect(cluster.operator(switchover(C, NOW, 's-2'))).toMatchObject({ code: 'SETTLING' })
    cluster.now += 3_600_000
    for (const node of [B, C]) cluster.report(node)
    expect(cluster.operator(switchover(C, NOW, 's-2'))).toEqual({ ok: true })
    expect(cluster.claim(C, planned('s-2'))).toEqual({ ok: true })
  })

  test('[DR1] a drill records its return to the present master, and that record moves nothing', () => {
    const cluster = foundedCluster()
    cluster.operator(switchover(A, cluster.now + 1_000))
    expect(cluster.registry.switchover).toBeNull()
    cluster.operator(switchover(A, cluster.now + 1_000, 'drill-1'))
    expect(cluster.registry.switchover).toMatchObject({ id: 'drill-1', to: A, due: false })
    cluster.now += 1_000
    cluster.send({ kind: 'tick' })
    expect(cluster.registry).toMatchObject({ master: A, epoch: 1, switchover: null })
  })

  test('[RG10] is delayed by a later pause', () => {
    const cluster = foundedCluster()
    cluster.operator(switchover(B))
    cluster.operator({ act: 'pause', until: (cluster.now + 60_000) as UnixMs })
    expect(cluster.claim(B, planned('s-1'))).toMatchObject({ code: 'PAUSED' })
  })

  test('[EL8] without a named node goes to the best standby, which the registry chooses by priority and then by name', () => {
    const cluster = foundedCluster()
    cluster.reshape([A, B, C])
    cluster.operator(switchover(null))
    expect(cluster.registry.switchover?.to).toBe(B)
    cluster.register(C, { priority: 7 })
    cluster.operator(switchover(null, NOW, 's-2'))
    expect(cluster.registry.switchover?.to).toBe(C)
    cluster.close(C)
    cluster.operator(switchover(null, NOW, 's-3'))
    expect(cluster.registry.switchover?.to).toBe(B)
  })

  test.each<[string, (cluster: RegistryUnderTest) => unknown, NodeId | null, object]>([
    ['a node that never registered', () => undefined, D, { code: 'UNKNOWN_NODE' }],
    [
      'a node outside the sync set',
      () => undefined,
      C,
      {
        code: 'NOT_ELECTABLE',
        why: 'c1-c is not in the sync set: the master picks a new standby while the present one is stopped. Ask baton can-stop there first',
      },
    ],
    ['a barred node', (cluster) => cluster.order('o-1', B), B, { code: 'NOT_ELECTABLE', why: 'c1-b is quarantined' }],
    [
      'a node that may not be elected',
      (cluster) => cluster.register(B, { noFailover: true }),
      B,
      { code: 'NOT_ELECTABLE' },
    ],
    ['a node without a session', (cluster) => cluster.close(B), B, { why: 'c1-b has no session with the authority' }],
    [
      'a node with an incomplete log',
      (cluster) => {
        cluster.close(B)
        cluster.register(B)
        cluster.report(B, { durableIndex: 1 as never })
      },
      B,
      { why: 'the log of c1-b is not complete' },
    ],
    [
      'any node while there is no standby',
      (cluster) => cluster.reshape([A]),
      null,
      { why: 'the sync set has no standby' },
    ],
    [
      'any node during a pause',
      (cluster) => cluster.operator({ act: 'pause', until: 99_000 as UnixMs }),
      null,
      { code: 'PAUSED' },
    ],
    [
      'any node while an order is active',
      (cluster) => cluster.order('o-1', A),
      B,
      { why: expect.stringContaining('an order against the master') },
    ],
    [
      'any node while the registry is frozen',
      (cluster) => cluster.operator({ act: 'freeze' }),
      B,
      { code: 'CLUSTER_FROZEN' },
    ],
  ])('[RG9, RG10, EL6] to %s is refused before anything starts', (_, prepare, to, refusal) => {
    const cluster = foundedCluster()
    prepare(cluster)
    const before = cluster.registry
    expect(cluster.operator(switchover(to))).toMatchObject({ ok: false, ...refusal })
    expect(cluster.registry).toBe(before)
    expect(kinds(cluster)).toEqual(['operator-refused'])
  })

  test('[EL8] back to the previous master waits for the settle time, and says for how long', () => {
    const cluster = foundedCluster()
    cluster.handOver(B)
    cluster.reshape([B, A])
    expect(cluster.operator(switchover(A))).toMatchObject({ code: 'SETTLING', retryAfterMs: POLICY.settleTimeMs })
    cluster.now += POLICY.settleTimeMs
    expect(cluster.operator(switchover(A))).toEqual({ ok: true })
    expect(cluster.handOver(A)).toEqual({ ok: true })
  })

  test('[RG6] is refused while the cluster recovers', () => {
    const cluster = lostCluster()
    cluster.claim(C, LOST)
    cluster.register(B)
    cluster.reshape([C, B])
    expect(cluster.operator(switchover(B))).toMatchObject({ code: 'NOT_ELECTABLE', why: 'the cluster is recovering' })
  })

  test('[RG1] to the master itself, or a repeated request, changes nothing', () => {
    const cluster = foundedCluster()
    expect(cluster.operator(switchover(A))).toEqual({ ok: true })
    expect(cluster.registry.switchover).toBeNull()
    cluster.operator(switchover(B))
    const before = cluster.registry
    expect(cluster.operator(switchover(B))).toEqual({ ok: true })
    expect(cluster.registry).toBe(before)
    expect(kinds(cluster)).toEqual(['operator-repeated'])
  })

  test('[EL8] that no node carries out is dropped after a timeout with an alert, and the master continues', () => {
    const cluster = foundedCluster()
    cluster.operator(switchover(B))
    cluster.now += LIMITS.switchoverMs - 1
    expect(cluster.send({ kind: 'tick' }).timers).toContainEqual({ name: 'switchover', after: 1 })
    cluster.now += 1
    cluster.send({ kind: 'tick' })
    expect(cluster.last?.events).toMatchObject([{ event: 'switchover-dropped', who: 'ann' }])
    expect(cluster.registry).toMatchObject({ master: A, switchover: null })
  })

  test('[EL8] ends with any grant, also with an unrelated one', () => {
    const cluster = foundedCluster()
    cluster.reshape([A, B, C])
    cluster.operator(switchover(B))
    cluster.handOver(C)
    expect(kinds(cluster)).toEqual(['granted', 'switchover-dropped'])
    expect(cluster.registry).toMatchObject({ master: C, switchover: null })
  })

  test('[RG8] is dropped with an event at the first grant after a restore', () => {
    const cluster = foundedCluster()
    cluster.operator(switchover(B, cluster.now + 1_000))
    const record = recordOf(cluster.registry)
    cluster.offer()
    for (const node of [A, B, C]) cluster.shows(node, cluster.registry.lastGrant, null, { record })
    cluster.claim(A, { kind: 'own' })
    expect(kinds(cluster)).toEqual(['granted', 'switchover-dropped'])
    expect(cluster.registry.switchover).toBeNull()
  })
})

describe('a switchover at a later time', () => {
  test('[EL8] is checked, and its node chosen, only when it is due', () => {
    const cluster = foundedCluster()
    cluster.close(B)
    const at = cluster.now + 60_000
    expect(cluster.operator(switchover(null, at))).toEqual({ ok: true })
    expect(kinds(cluster)).toEqual(['switchover-asked'])
    expect(cluster.last?.timers).toEqual([{ name: 'switchover', after: 60_000 }])
    expect(cluster.registry.switchover).toMatchObject({ to: null, due: false, at })
    cluster.register(B)
    cluster.now = at
    cluster.send({ kind: 'tick' })
    expect(kinds(cluster)).toEqual(['switchover-due'])
    expect(cluster.registry.switchover).toMatchObject({ to: B, due: true, until: at + LIMITS.switchoverMs })
  })

  test('[EL8, RG10] is dropped with the reason when it is impossible at that time', () => {
    const cluster = foundedCluster()
    cluster.operator(switchover(B, cluster.now + 1_000))
    cluster.operator({ act: 'pause', until: (cluster.now + 10_000) as UnixMs })
    cluster.now += 1_000
    cluster.send({ kind: 'tick' })
    expect(cluster.last?.events).toMatchObject([{ event: 'switchover-dropped', code: 'PAUSED' }])
    expect(cluster.registry.switchover).toBeNull()
  })

  test('[EL8] can be cancelled, and its time is limited', () => {
    const cluster = foundedCluster()
    const far = cluster.now + LIMITS.switchoverAheadMs + 1
    expect(cluster.operator(switchover(B, far))).toMatchObject({ code: 'BAD_REQUEST' })
    cluster.operator(switchover(B, far - 1))
    expect(cluster.operator({ act: 'cancel-switchover' })).toEqual({ ok: true })
    expect(kinds(cluster)).toEqual(['switchover-cancelled'])
    expect(cluster.operator({ act: 'cancel-switchover' })).toEqual({ ok: true })
    expect(cluster.registry.switchover).toBeNull()
  })

  test('[RG8] is on disk and survives a restart of the authority', () => {
    const cluster = foundedCluster()
    cluster.operator(switchover(B, cluster.now + 5_000))
    cluster.restart()
    for (const node of [A, B]) cluster.register(node)
    cluster.now += 5_000
    cluster.send({ kind: 'tick' })
    expect(cluster.registry.switchover).toMatchObject({ to: B, due: true })
  })
})

describe('a switchover that the master asks for', () => {
  const why = 'c1 fails back to site y'
  const asks = (cluster: RegistryUnderTest, node = A, id = 'h-1', at = cluster.token) =>
    outcomeOf(cluster.send({ kind: 'switchover', from: REQUEST, node, token: at, id, to: B, why }))

  test('[EL8, RG11] is planned like an operator’s, and every event says why', () => {
    const cluster = foundedCluster()
    expect(asks(cluster)).toEqual({ ok: true })
    expect(cluster.last?.events).toMatchObject([{ event: 'switchover-due', who: A, why }])
    expect(asks(cluster)).toEqual({ ok: true })
    expect(kinds(cluster)).toEqual(['switchover-repeated'])
    expect(cluster.registry).toMatchObject({ master: A, bars: [], switchover: { to: B, by: A, due: true } })
    expect(cluster.claim(B, planned('h-1'))).toEqual({ ok: true })
    expect(cluster.last?.events).toMatchObject([
      { event: 'granted', why: `planned by ${A}: ${why}` },
      { event: 'switchover-done', who: A, why },
    ])
  })

  test('[EL8] is refused to every other node, and under any other token', () => {
    const cluster = foundedCluster()
    const before = cluster.registry
    expect(asks(cluster, B)).toMatchObject({ code: 'NOT_CURRENT_MASTER' })
    expect(asks(cluster, A, 'h-1', token(0))).toMatchObject({ code: 'NOT_CURRENT_MASTER' })
    expect(cluster.registry).toBe(before)
    expect(kinds(cluster)).toEqual(['switchover-refused'])
  })

  test('[EL8, RG10] does not replace the plan of an operator, and waits for the end of a pause', () => {
    const cluster = foundedCluster()
    cluster.operator(switchover(B, cluster.now + 60_000))
    expect(asks(cluster)).toMatchObject({ code: 'NOT_ELECTABLE', why: 'ann has planned a switchover: maintenance' })
    cluster.operator({ act: 'cancel-switchover' })
    cluster.operator({ act: 'pause', until: (cluster.now + 60_000) as UnixMs })
    expect(asks(cluster)).toMatchObject({ code: 'PAUSED' })
    expect(cluster.registry.switchover).toBeNull()
  })
})
