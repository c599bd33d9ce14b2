import type { ClusterId, Epoch, LogIndex, UnixMs, Version } from '@baton/shared/base/ids'
import { describe, expect, test } from 'vitest'
import { NO_MEMORY } from '../../support/samples/no-memory.ts'
import {
  A,
  B,
  C,
  CLUSTER,
  foundedCluster,
  grantOf,
  type NETWORK,
  outcomeOf,
  REQUEST,
  RegistryUnderTest,
  reshapeOf,
  token,
} from './fixture.ts'

const REFUSED = { kind: 'refused' } as const
const FROZEN = { ok: false, code: 'CLUSTER_FROZEN' }

describe('a registry is frozen by', () => {
  test('[RG8] a report of a higher token or of a second master, and only the second master is a conflict; a repeat logs nothing', () => {
    for (const said of [{ token: token(2) }, { role: 'master' }] as const) {
      const cluster = foundedCluster()
      const { version } = cluster
      const step = cluster.report(C, { ...said, heardMasterMs: 0 })
      expect(step.rejected?.code).toBe('TOKEN_CONFLICT')
      expect(step.events.map(({ event }) => event)).toEqual('role' in said ? ['report-conflict', 'frozen'] : ['frozen'])
      expect(step.send.map(({ kind }) => kind)).toEqual(['heard', 'broadcast', 'wantShown'])
      expect(cluster.registry).toMatchObject({ version: version + 1, frozen: expect.stringContaining(C) })
      expect(cluster.report(C, { ...said }).events).toEqual([])
      expect(cluster.version).toBe(version + 1)
    }
  })

  test('[RG8] a claim that refers to a higher token or a later version than the recorded one', () => {
    const known = [{ epoch: 3 as Epoch }, token(2, 1), { version: (foundedCluster().version + 1) as Version }]
    for (const overrides of known) {
      const cluster = foundedCluster()
      cluster.close(A)
      expect(cluster.claim(B, REFUSED, overrides)).toMatchObject({ ok: false, code: 'TOKEN_CONFLICT' })
      expect(cluster.last?.events.map(({ event }) => event)).toEqual(['claim-refused', 'frozen'])
      expect(cluster.claim(B, REFUSED)).toMatchObject(FROZEN)
    }
  })

  test('[RG8] a verified grant that is higher than the recorded one, or has the same token for another node', () => {
    const { lastGrant } = foundedCluster().registry
    for (const grant of [
      { ...lastGrant, ...token(2) },
      { ...lastGrant, node: B, syncSet: [B] },
    ]) {
      const cluster = foundedCluster()
      expect(cluster.shows(B, grant).rejected?.code).toBe('TOKEN_CONFLICT')
      expect(cluster.registry.frozen).not.toBeNull()
      const other = foundedCluster()
      other.send({ kind: 'directoryKnows', grant: grantOf(grant) })
      expect(other.registry.frozen).not.toBeNull()
    }
  })

  test('[RG8] a reshape based on a later version than the recorded one, because a restore may have lost just that', () => {
    const cluster = foundedCluster()
    cluster.shows(A, cluster.registry.lastGrant, { version: cluster.version, syncSet: [A] })
    expect(cluster.registry.frozen).toBeNull()
    cluster.shows(A, cluster.registry.lastGrant, { version: (cluster.version + 1) as Version, syncSet: [A] })
    expect(cluster.registry.frozen).not.toBeNull()
  })

  test('[RG8] an operator, before or after restoring it', () => {
    const cluster = foundedCluster()
    expect(cluster.operator({ act: 'freeze' })).toEqual({ ok: true })
    expect(cluster.registry.frozen).toBe('ann: maintenance')
    const before = cluster.registry
    expect(cluster.operator({ act: 'freeze' })).toEqual({ ok: true })
    expect(cluster.registry).toBe(before)
  })

  test('[RG8] nothing that it knows already, that is older, or that belongs to another cluster', () => {
    const cluster = foundedCluster()
    const first = cluster.registry.lastGrant
    cluster.claim(A, { kind: 'own' })
    cluster.report(C, { token: token(1), durableIndex: 3 as LogIndex })
    cluster.shows(C, first)
    cluster.shows(A, cluster.registry.lastGrant)
    cluster.send({ kind: 'directoryKnows', grant: grantOf(first) })
    const foreign = { ...grantOf({ ...first, ...token(9) }), cluster: 'c2' as ClusterId }
    cluster.send({ kind: 'directoryKnows', grant: foreign })
    const session = cluster.session(C)
    expect(
      cluster.send({ kind: 'shown', node: C, session, grant: foreign, reshape: null, memory: NO_MEMORY }).rejected
        ?.code,
    ).toBe('STATEMENT_INVALID')
    const late = cluster.send({
      kind: 'shown',
      node: C,
      session: 'older',
      grant: null,
      reshape: null,
      memory: NO_MEMORY,
    })
    expect(late.rejected?.code).toBe('PEER_UNEXPECTED')
    expect(cluster.registry.frozen).toBeNull()
  })
})

describe('a frozen registry', () => {
  function frozen() {
    const cluster = foundedCluster()
    cluster.report(C, { token: token(2) })
    return cluster
  }

  test('[RG8] makes no grant and no reshape, confirms nothing, and records no end of a recovery', () => {
    const cluster = frozen()
    cluster.close(A)
    expect(cluster.claim(B, REFUSED)).toMatchObject(FROZEN)
    expect(cluster.claim(A, { kind: 'own' })).toMatchObject(FROZEN)
    expect(cluster.reshape([A])).toMatchObject(FROZEN)
    expect(outcomeOf(cluster.send({ kind: 'confirm', from: REQUEST, node: A, token: token(1) }))).toMatchObject(FROZEN)
    expect(cluster.recovered(A, { kind: 'height', height: 3 })).toMatchObject(FROZEN)
    expect(cluster.verified(B)).toMatchObject(FROZEN)
    expect(cluster.last?.events).toMatchObject([{ event: 'verified-refused', code: 'CLUSTER_FROZEN' }])
  })

  test('[RG8] stays frozen across restarts of the authority, until its nodes have answered', () => {
    const cluster = frozen()
    cluster.restart()
    for (const node of [A, B, C]) cluster.register(node)
    expect(cluster.claim(A, { kind: 'own' })).toMatchObject(FROZEN)
    cluster.offer()
    expect(cluster.registry).toMatchObject({ frozen: null, generation: 1 })
  })

  test('[RG8] refuses operations that depend on unknown state, but accepts orders and pauses', () => {
    const cluster = frozen()
    expect(cluster.operator({ act: 'allow-data-loss', node: C })).toMatchObject(FROZEN)
    expect(cluster.operator({ act: 'end-recovery' })).toMatchObject(FROZEN)
    expect(cluster.operator({ act: 'order', id: 'o-1', node: B })).toEqual({ ok: true })
    expect(cluster.operator({ act: 'pause', until: (cluster.now + 1) as UnixMs })).toEqual({ ok: true })
    expect(cluster.registry.bars).toEqual([B])
  })

  test('[RG8] a cluster whose registry was lost completely is not founded again', () => {
    const cluster = new RegistryUnderTest()
    cluster.create()
    cluster.register(B)
    const report = { report: 1, token: token(5), role: 'follower', stalled: false, height: 9 } as const
    const heard = { heardMasterMs: null, heardSyncSetMs: null, policy: 0, durableIndex: 7 as LogIndex }
    cluster.send({ kind: 'report', node: B, session: cluster.session(B), report: { ...report, ...heard } })
    expect(cluster.state.registry).toMatchObject({ status: 'unfounded', frozen: expect.stringContaining(B) })
    expect(cluster.register(A).write.some(({ kind }) => kind === 'grant')).toBe(false)
    expect(cluster.state.registry.status).toBe('unfounded')
  })
})

test('[RG8] a reshape counts only when it names this cluster', () => {
  const cluster = foundedCluster()
  const { lastGrant } = cluster.registry
  const reshape = { ...reshapeOf(lastGrant, { version: 99 as Version }), network: 'othernet' as typeof NETWORK }
  const session = cluster.session(A)
  const step = cluster.send({ kind: 'shown', node: A, session, grant: grantOf(lastGrant), reshape, memory: NO_MEMORY })
  expect(step.rejected?.code).toBe('STATEMENT_INVALID')
  expect(cluster.registry).toMatchObject({ cluster: CLUSTER, frozen: null })
})

test.each<[string, (cluster: RegistryUnderTest) => unknown]>([
  ['another node has a session', (cluster) => cluster.register(C)],
  ['the master is fenced', (cluster) => cluster.fence(A)],
])(
  '[RG8] a registry that may be a snapshot grants to a standby that may have been removed only when %s',
  (_, confirm) => {
    const cluster = foundedCluster()
    cluster.restart()
    cluster.register(B)
    cluster.now += 60_000
    cluster.report(B)
    const claim = () => cluster.claim(B, { kind: 'silence', forMs: 60_000 }, { mayBeRemoved: true })
    expect(claim()).toMatchObject({ code: 'NOT_ELECTABLE', why: expect.stringContaining('baton fence c1-a') })
    confirm(cluster)
    expect(claim()).toEqual({ ok: true })
  },
)
