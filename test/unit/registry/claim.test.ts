import type { ClusterId, Epoch, Jws, LogIndex, UnixMs, Version } from '@baton/shared/base/ids'
import type { Resignation } from '@baton/shared/formats/statements/types'
import { describe, expect, test } from 'vitest'
import { A, B, C, CLUSTER, D, foundedCluster, NETWORK, outcomeOf, POLICY, REQUEST, token } from './fixture.ts'

const SILENCE = { kind: 'silence', forMs: 2_000 } as const
const REFUSED = { kind: 'refused' } as const
const OWN = { kind: 'own' } as const

/** The master's process has died: its session is closed and a reconnect was refused. */
function afterTheMasterDied() {
  const cluster = foundedCluster()
  cluster.close(A)
  return cluster
}

describe('a grant', () => {
  test('[RG1, RG2] raises epoch and version by one, and keeps the sync set without the old master', () => {
    const cluster = foundedCluster()
    cluster.reshape([A, B, C])
    cluster.close(A)
    const { version } = cluster
    expect(cluster.claim(B, REFUSED)).toEqual({ ok: true })
    expect(cluster.registry).toMatchObject({ epoch: 2, version: version + 1, master: B, syncSet: [B, C] })
    expect(cluster.last?.send.map((send) => send.kind)).toEqual(['reply', 'broadcast', 'directory'])
    expect(cluster.last?.write.map((write) => write.kind)).toEqual([
      'grant',
      'cluster',
      'acknowledged',
      'acknowledged',
      'acknowledged',
    ])
  })

  test('[RG1] goes to the first valid claim, and the second one is stale', () => {
    const cluster = foundedCluster()
    cluster.reshape([A, B, C])
    cluster.close(A)
    const second = cluster.claimOf(C, REFUSED)
    expect(cluster.claim(B, REFUSED)).toEqual({ ok: true })
    const late = outcomeOf(cluster.send({ kind: 'claim', from: REQUEST, claim: second, resignation: null }))
    expect(late).toMatchObject({ ok: false, code: 'STALE_VERSION' })
    expect(cluster.registry.master).toBe(B)
  })

  test('[RG1] is returned again for a repeated claim with the same nonce, and no second one is made', () => {
    const cluster = afterTheMasterDied()
    const claim = cluster.claimOf(B, REFUSED)
    cluster.send({ kind: 'claim', from: REQUEST, claim, resignation: null })
    const before = cluster.registry
    const again = cluster.send({ kind: 'claim', from: REQUEST, claim, resignation: null })
    expect(outcomeOf(again)).toEqual({ ok: true })
    expect(again.write).toEqual([])
    expect(cluster.registry).toBe(before)
    const other = { ...claim, nonce: 'of another process' }
    const refused = outcomeOf(cluster.send({ kind: 'claim', from: REQUEST, claim: other, resignation: null }))
    expect(refused).toMatchObject({ ok: false, code: 'STALE_VERSION' })
  })

  test('[EL7] announces the next standby, which is not in the sync set yet', () => {
    const cluster = afterTheMasterDied()
    cluster.claim(B, REFUSED, { coming: C })
    expect(cluster.registry).toMatchObject({ coming: C, syncSet: [B] })
    cluster.reshape([B, C])
    expect(cluster.registry).toMatchObject({ coming: null, syncSet: [B, C] })
  })

  test('[EL7] is not delayed when the announced standby is unavailable', () => {
    const cluster = afterTheMasterDied()
    expect(cluster.claim(B, REFUSED, { coming: D })).toEqual({ ok: true })
    expect(cluster.registry.coming).toBeNull()
  })
})

describe('who may claim', () => {
  test('[RG2] refuses a node outside the sync set, whatever its evidence', () => {
    const cluster = afterTheMasterDied()
    expect(cluster.claim(C, REFUSED)).toMatchObject({ ok: false, code: 'NOT_ELECTABLE' })
    cluster.now += 60_000
    cluster.report(B)
    expect(cluster.claim(C, SILENCE)).toMatchObject({ ok: false, code: 'NOT_ELECTABLE' })
  })

  test('[RG2] refuses a node that has never registered', () => {
    expect(afterTheMasterDied().claim(D, REFUSED)).toMatchObject({ ok: false, code: 'UNKNOWN_NODE' })
  })

  test('[RG2] refuses a statement of another cluster', () => {
    const foreign = { cluster: 'c2' as ClusterId }
    expect(afterTheMasterDied().claim(B, REFUSED, foreign)).toMatchObject({ ok: false, code: 'STATEMENT_INVALID' })
  })

  test('[RG2] refuses a barred node, and one with noFailover', () => {
    const cluster = afterTheMasterDied()
    const { registry } = cluster
    cluster.state = { ...cluster.state, registry: { ...registry, bars: [B] } }
    expect(cluster.claim(B, REFUSED)).toMatchObject({ ok: false, code: 'NOT_ELECTABLE', why: 'c1-b is quarantined' })
    cluster.state = { ...cluster.state, registry }
    cluster.register(B, { noFailover: true })
    expect(cluster.claim(B, REFUSED)).toMatchObject({ ok: false, code: 'NOT_ELECTABLE' })
  })

  test('[ID8] refuses a node with an expired certificate', () => {
    const cluster = afterTheMasterDied()
    cluster.register(B, { expiresAt: (cluster.now + 10) as UnixMs })
    cluster.now += 10
    expect(cluster.claim(B, REFUSED)).toMatchObject({ ok: false, code: 'CERTIFICATE_EXPIRED' })
    cluster.now -= 1
    expect(cluster.claim(B, REFUSED)).toEqual({ ok: true })
  })

  test('[RG2] the recorded master may claim again despite noFailover', () => {
    const cluster = foundedCluster()
    cluster.register(A, { noFailover: true })
    expect(cluster.claim(A, OWN)).toEqual({ ok: true })
  })

  test('[RG1] refuses a stale version', () => {
    const cluster = afterTheMasterDied()
    const { version } = cluster
    expect(cluster.claim(B, REFUSED, { version: (version - 1) as Version })).toMatchObject({ code: 'STALE_VERSION' })
  })

  test('[RG1] refuses an epoch that was already granted', () => {
    const cluster = afterTheMasterDied()
    expect(cluster.claim(B, REFUSED, { epoch: 1 as Epoch })).toMatchObject({ ok: false, code: 'LOWER_TOKEN' })
    expect(cluster.claim(B, REFUSED)).toEqual({ ok: true })
  })

  test('[EL6] refuses a claim with a shorter log than the node has reported in this epoch', () => {
    const cluster = afterTheMasterDied()
    cluster.report(B, { durableIndex: 20 as LogIndex })
    expect(cluster.claim(B, REFUSED, { durableIndex: 19 as LogIndex })).toMatchObject({ code: 'NOT_ELECTABLE' })
    expect(cluster.claim(B, REFUSED, { durableIndex: 20 as LogIndex })).toEqual({ ok: true })
  })
})

describe('evidence', () => {
  test('[RG3] `own` is valid only for the recorded master', () => {
    const cluster = foundedCluster()
    expect(cluster.claim(B, OWN)).toMatchObject({ ok: false, code: 'STATEMENT_INVALID' })
    expect(cluster.claim(A, OWN)).toEqual({ ok: true })
    expect(cluster.registry).toMatchObject({ epoch: 2, master: A })
    expect(cluster.registry.syncSet).toEqual([A, B])
  })

  test('[RG3] a resignation counts only from the current master, under its token, and to the claimant', () => {
    const cluster = foundedCluster()
    const resignation: Resignation = { network: NETWORK, cluster: CLUSTER, ...token(1), node: A, to: B }
    const evidence = { kind: 'resigned', resignation: 'x.y.z' as Jws } as const
    const claim = cluster.claimOf(B, evidence)
    const wrong: readonly (Resignation | null)[] = [
      null,
      { ...resignation, node: B },
      { ...resignation, to: C },
      { ...resignation, ...token(2) },
      { ...resignation, cluster: 'c2' as ClusterId },
    ]
    for (const given of wrong) {
      const answer = outcomeOf(cluster.send({ kind: 'claim', from: REQUEST, claim, resignation: given }))
      expect(answer).toMatchObject({ ok: false, code: 'STATEMENT_INVALID' })
    }
    const granted = cluster.send({
      kind: 'claim',
      from: REQUEST,
      claim,
      resignation: { ...resignation, why: 'bad disk' },
    })
    expect(outcomeOf(granted)).toEqual({ ok: true })
    expect(granted.events[0]?.why).toBe(`${A} resigned: bad disk`)
  })

  test('[RG3] a refused reconnect ends the wait only when the master’s session has closed', () => {
    const cluster = foundedCluster()
    expect(cluster.claim(B, REFUSED)).toMatchObject({ ok: false, code: 'MASTER_ALIVE' })
    cluster.close(A)
    expect(cluster.claim(B, SILENCE)).toMatchObject({ ok: false, code: 'MASTER_ALIVE' })
    expect(cluster.claim(B, REFUSED)).toEqual({ ok: true })
  })

  test('[RG3] the close of an older session of the master does not end the wait', () => {
    const cluster = foundedCluster()
    const older = cluster.session(A)
    cluster.register(A)
    expect(cluster.send({ kind: 'sessionClosed', node: A, session: older }).send).toEqual([])
    expect(cluster.claim(B, REFUSED)).toMatchObject({ ok: false, code: 'MASTER_ALIVE' })
  })

  test('[RG3] a session that closed before the grant says nothing about the new master', () => {
    const cluster = foundedCluster()
    cluster.reshape([A, B, C])
    cluster.close(B)
    cluster.close(A)
    cluster.now += 10
    expect(cluster.claim(B, REFUSED)).toEqual({ ok: true })
    expect(cluster.claim(C, REFUSED)).toMatchObject({ ok: false, code: 'MASTER_ALIVE' })
  })

  test('[RG3] a session from before the authority’s restart does not end the wait', () => {
    const cluster = foundedCluster()
    cluster.close(A)
    cluster.restart()
    expect(cluster.claim(B, REFUSED)).toMatchObject({ ok: false, code: 'STARTUP_GRACE' })
    cluster.now += POLICY.startupGraceMs
    cluster.register(B)
    cluster.report(B)
    expect(cluster.claim(B, REFUSED)).toEqual({ ok: true })
  })
})
