import type { Instant, LogIndex, UnixMs } from '@baton/shared/base/ids'
import { activeAlerts } from '@baton/shared/core/mastership/registry/alerts'
import { explain } from '@baton/shared/core/mastership/registry/operators/explain'
import { describe, expect, test } from 'vitest'
import { A, B, C, foundedCluster, lostCluster, POLICY, RegistryUnderTest } from './fixture.ts'

const LOST = { kind: 'lost', forMs: POLICY.recoverAfterMs } as const

function told(cluster: RegistryUnderTest) {
  const context = { now: cluster.now as Instant, wallClock: cluster.now as UnixMs }
  const explanation = explain(cluster.state, context)
  const alerts = activeAlerts(cluster.state, explanation, context).map(({ code }) => code)
  return { ...explanation, alerts, text: explanation.lines.join('\n') }
}

describe('the explanation', () => {
  test('[SP2] says that a node runs beyond a cut, and does not advise to start another', () => {
    const cluster = foundedCluster()
    cluster.reshape([A])
    cluster.report(A)
    cluster.report(B, { links: [] })
    expect(told(cluster).text).toMatch(/c1-b at site \w+ runs, but is beyond a cut/)
    expect(told(cluster).text).not.toContain('Start another node')
    cluster.close(B)
    expect(told(cluster).text).not.toContain('beyond a cut')
  })

  test('[RG2, RG3] of a healthy cluster names the node that would take over, and how soon', () => {
    const { couldFailOver, to, lines, text, switchover, alerts } = told(foundedCluster())
    expect({ couldFailOver, to, alerts }).toEqual({ couldFailOver: true, to: B, alerts: [] })
    expect(lines[0]).toBe('Yes: if c1-a dies, c1-b takes over at once; if c1-a only stops responding, within 1 s.')
    expect(text).toContain('c1-a is master, epoch 1, session open, last heard 0 ms ago; sync set c1-a, c1-b.')
    expect(text).toContain('c1-c could not take over: it is not in the sync set')
    expect(switchover).toEqual({ to: B, why: null })
  })

  test.each<[string, (cluster: RegistryUnderTest) => unknown, string]>([
    [
      'a standby without a session',
      (cluster) => cluster.close(B),
      'c1-b could not take over: it has no session with the arbiter',
    ],
    ['a barred standby', (cluster) => cluster.order('o-1', B), 'c1-b could not take over: c1-b is quarantined'],
    ['a standby with noFailover', (cluster) => cluster.register(B, { noFailover: true }), 'c1-b has noFailover set'],
    [
      'a standby whose certificate has expired',
      (cluster) => cluster.register(B, { expiresAt: 1 as UnixMs }),
      'has expired',
    ],
    [
      'a pause',
      (cluster) => cluster.operator({ act: 'pause', until: 72_000 as UnixMs }),
      'ann has paused switches for another 60 s',
    ],
    [
      'a frozen registry',
      (cluster) => cluster.operator({ act: 'freeze' }),
      'the registry is frozen or being restored (ann: maintenance)',
    ],
    ['a master alone', (cluster) => cluster.reshape([A]), 'c1-a is alone in the sync set: if it is lost for good'],
    ['a recently started authority', (cluster) => cluster.restart(), 'has just started and waits another 2 s'],
  ])('[RG3, RG9, RG10, RG8] says what is missing: %s', (_, spoil, missing) => {
    const cluster = foundedCluster()
    spoil(cluster)
    const { couldFailOver, to, text, lines, alerts } = told(cluster)
    expect({ couldFailOver, to }).toEqual({ couldFailOver: false, to: null })
    expect(lines[0]).toMatch(/^NO: if c1-a died now, no node could take over and the cluster would not vote: /)
    expect(text).toContain(missing)
    expect(alerts).toContain('no-failover')
  })

  test('[RG3, RG10] of a master that is already silent does not speak of its death as a possibility', () => {
    const cluster = foundedCluster()
    cluster.operator({ act: 'pause', until: (cluster.now + 7_200_000) as UnixMs })
    cluster.close(A)
    cluster.now += POLICY.masterTtlMs + 1
    expect(told(cluster).lines[0]).toMatch(
      /^NO: c1-a is silent, and no other node can take over: ann has paused switches for another 120 min /,
    )
  })

  test('does not count on a standby that is silent, although its session is open', () => {
    const cluster = foundedCluster()
    cluster.now += 12_000
    const { couldFailOver, text, switchover } = told(cluster)
    expect([couldFailOver, switchover.to]).toEqual([false, null])
    expect(text).toMatch(/c1-b could not take over: the arbiter has not heard it for 1\d s/)
  })

  test('[RG12] is unsure of a standby that only its master hears', () => {
    const cluster = foundedCluster()
    cluster.close(B)
    cluster.report(A, { heardSyncSetMs: 10 })
    const { couldFailOver, lines, text } = told(cluster)
    expect(couldFailOver).toBe(false)
    expect(lines[0]).toMatch(/^PERHAPS: .* c1-b would take over only if another node carries its claim/)
    expect(text).toContain('c1-b could not take over by itself: it runs, but does not reach the arbiter')
  })

  test('[RG6] says when a claim of a node outside the sync set would be granted', () => {
    const cluster = foundedCluster()
    cluster.reshape([A])
    expect(told(cluster).text).not.toContain('may not be recovered')
    cluster.close(A)
    expect(told(cluster).text).toContain('Now the cluster may not be recovered yet: the arbiter has listened for only')
    const lost = lostCluster()
    lost.operator({ act: 'allow-data-loss', node: C })
    expect(told(lost).text).toContain('ann has allowed c1-c to take over even if data is lost')
    lost.claim(C, LOST)
    expect(told(lost).text).toContain('c1-c is recovering and does not vote')
    expect(told(lost).alerts).toEqual(['recovering', 'no-failover'])
  })

  test('[RG6] of a cluster without a complete log says so, what it waits for, and what an operator can do', () => {
    const cluster = foundedCluster()
    const lost = { durableIndex: 0 as LogIndex, complete: false, role: 'follower' } as const
    cluster.report(A, lost)
    expect(told(cluster).text).not.toContain('does not vote')
    cluster.close(B)
    const { text } = told(cluster)
    expect(text).toContain(
      'c1 has no master and does not vote: c1-a lost the log, and no running node has a complete one.',
    )
    expect(text).toContain('Start c1-b if the disk is intact')
    expect(text).toContain('baton recovery continue c1')
    cluster.register(B)
    cluster.report(B, lost)
    expect(told(cluster).text).not.toContain('Start c1-b')
  })

  test('[RG6, RC4] of a recovering cluster names the disk that would end its wait, and the operator’s last resort', () => {
    const cluster = lostCluster()
    cluster.claim(C, LOST)
    const { text } = told(cluster)
    expect(text).toContain('Start c1-a, c1-b: an intact disk ends the recovery at once.')
    expect(text).toContain('baton recovery continue c1')
  })

  test('[RG9, EL8] lists orders, evictions and planned switches, and what ends each of them', () => {
    const cluster = foundedCluster()
    cluster.operator({ act: 'evict', id: 'e-1', node: C })
    cluster.operator({ act: 'switchover', id: 's-1', to: B, at: (cluster.now + 90_000) as UnixMs })
    expect(told(cluster).text).toContain('c1-c is evicted (operator: maintenance) until an operator clears it')
    expect(told(cluster).text).toContain('A switchover to c1-b starts in 90 s (ann: maintenance).')
    cluster.reshape([A])
    cluster.order('o-1', A)
    expect(told(cluster).text).toContain('Order o-1 (threshold: too many errors) is active against c1-a')
    expect(told(cluster).alerts).toEqual(['order-waits', 'no-failover'])
  })

  test('[RG8, RG2] of a cluster without a master says that it has none', () => {
    const cluster = new RegistryUnderTest()
    cluster.create()
    expect(told(cluster)).toMatchObject({ couldFailOver: false, alerts: [], candidates: [] })
    cluster.operator({ act: 'freeze' })
    expect(told(cluster).alerts).toEqual(['cluster-frozen'])
    cluster.register(A)
    expect(cluster.fence()).toEqual({ ok: true })
    expect(told(cluster).alerts).toEqual(['cluster-frozen'])
  })
})
