import type { Instant, UnixMs } from '@baton/shared/base/ids'
import { explain } from '@baton/shared/core/mastership/registry/operators/explain'
import type { ClusterPolicy } from '@baton/shared/formats/genesis/genesis'
import { expect, test } from 'vitest'
import { A, B, C, foundedCluster, lostCluster, POLICY, type RegistryUnderTest } from './fixture.ts'

const REQUIRED = { durability: 'required' } as const
const DIED = { kind: 'refused' } as const

function change(cluster: RegistryUnderTest, sequence: number, values: Partial<ClusterPolicy>, issuedAt = 1) {
  const policy = { ...POLICY, ...values }
  return cluster.send({ kind: 'policy', sequence, issuedAt: issuedAt as UnixMs, policy, why: 'a test' })
}

test('[PO1, RG1, RG11] a policy raises the version, and its event has the values before and after', () => {
  const cluster = foundedCluster()
  const { version } = cluster
  const { events } = change(cluster, 1, { syncReplicas: 2 })
  expect(cluster.registry).toMatchObject({ version: version + 1, master: A, policy: { syncReplicas: 2 } })
  const evidence = { sequence: 1, before: POLICY, policy: { syncReplicas: 2 } }
  expect(events).toMatchObject([{ event: 'policy-changed', why: 'policy 1: syncReplicas 1 → 2 (a test)', evidence }])
})

test('[PO1] a repeat or an earlier policy changes nothing, and of one number the later one counts', () => {
  const cluster = foundedCluster()
  change(cluster, 2, { syncReplicas: 2 }, 5)
  const before = cluster.registry
  change(cluster, 2, { syncReplicas: 2 }, 5)
  change(cluster, 2, { syncReplicas: 3 }, 4)
  change(cluster, 1, { syncReplicas: 3 }, 9)
  expect(cluster.registry).toBe(before)
  change(cluster, 2, { syncReplicas: 0 }, 6)
  expect(cluster.registry.policy.syncReplicas).toBe(0)
})

test('[PO1, EL8] a lower limit of switches counts those that have happened', () => {
  const cluster = foundedCluster()
  const living = [3, 2, 1].map((ago) => (cluster.registry.lastGrant.issuedAt - ago) as UnixMs)
  cluster.state = { ...cluster.state, registry: { ...cluster.registry, switches: { last: null, living } } }
  change(cluster, 1, { switchesPerHour: 1 })
  expect(cluster.registry.switches.living).toEqual(living.slice(-1))
})

test.each([
  ['knows no change', undefined, false],
  ['has a required policy from before a preferred one', { sequence: 1, ...REQUIRED }, false],
  ['has the preferred policy', { sequence: 2, durability: 'preferred' }, false],
  ['has another policy with the same number', { sequence: 3, durability: 'preferred' }, false],
  ['has the first of the required policies', { sequence: 3, ...REQUIRED }, true],
] as const)('[PO4] a claimant that %s', (_, policy, ok) => {
  const cluster = foundedCluster()
  for (const [at, values] of [REQUIRED, {}, REQUIRED, { ...REQUIRED, syncReplicas: 2 }].entries())
    change(cluster, at + 1, values)
  cluster.close(A)
  const refusal = { code: 'NOT_ELECTABLE', retryAfterMs: POLICY.suspectAfterMs }
  expect(cluster.claim(B, DIED, { policy })).toMatchObject(ok ? { ok } : refusal)
})

test('[PO4] a claimant that knows no change is granted if durability has been required since genesis, and not if a policy was skipped', () => {
  for (const [sequence, ok] of [
    [1, true],
    [2, false],
  ] as const) {
    const cluster = foundedCluster()
    cluster.state = { ...cluster.state, registry: { ...cluster.registry, policy: { ...POLICY, ...REQUIRED } } }
    change(cluster, sequence, { ...REQUIRED, syncReplicas: 2 })
    cluster.close(A)
    expect(cluster.claim(B, DIED).ok).toBe(ok)
  }
})

test('[PO4, RC3] after a change to recovery by an operator, no fallback is recorded', () => {
  const cluster = lostCluster()
  cluster.claim(C, { kind: 'lost', forMs: POLICY.recoverAfterMs })
  change(cluster, 1, { recovery: 'operator' })
  expect(cluster.recovered(C, { kind: 'log', from: B, missing: [A] })).toMatchObject({ code: 'NOT_ELECTABLE' })
  expect(cluster.recovered(C, { kind: 'log', from: B })).toEqual({ ok: true })
})

test('[PO6] the explanation names the policy, and the nodes that lack it', () => {
  const cluster = foundedCluster()
  change(cluster, 1, { syncReplicas: 2 })
  cluster.report(A, { policy: 1 })
  cluster.report(B, { policy: 0 })
  cluster.report(C)
  const { lines } = explain(cluster.state, { now: cluster.now as Instant, wallClock: 0 as UnixMs })
  expect(lines.slice(-3)).toEqual([
    'Policy 1 is in force: timings lan, durability preferred, 2 standbys, recovery automatic.',
    expect.stringContaining(`${B} still has policy 0`),
    expect.stringContaining(`${C} still has policy 0`),
  ])
})
