import type { NodeId, SiteId } from '@baton/shared/base/ids'
import { firstPolicy } from '@baton/shared/formats/genesis/cluster-policy'
import { type ClusterPolicy, TIMING_PRESETS } from '@baton/shared/formats/genesis/genesis'
import { expect, test } from 'vitest'
import { reviewChange } from '../../../node-runtime/src/cli/owner/policy/review.ts'
import type { ClusterNow, PolicyNode } from '../../../node-runtime/src/cli/owner/policy/source.ts'
import { GENESIS } from '../../support/samples/fixed-network.ts'

const KNOWN = GENESIS.clusters[0]!
const BEFORE: ClusterPolicy = { ...KNOWN.policy, ...TIMING_PRESETS.wan, durability: 'preferred', syncReplicas: 1 }
const REQUIRED = { durability: 'required' } as const
const away = (name: string, role: PolicyNode['role']): PolicyNode => ({ node: name as NodeId, role, mayStandBy: true })
const running = (name: string, role: PolicyNode['role']): PolicyNode => ({ ...away(name, role), policyNumber: 0 })
const [MASTER, STANDBY] = [running('n1', 'master'), running('n2', 'standby')]

function review(
  values: Partial<ClusterPolicy>,
  others: readonly PolicyNode[],
  before = BEFORE,
  roundTrips: ClusterNow['roundTrips'] = null,
) {
  const now = { recordedPolicy: 0, nodes: [MASTER, ...others], roundTrips }
  return reviewChange(KNOWN, firstPolicy(before), { ...before, ...values }, now)
}

test('[PO5] the review names each value and what follows from it', () => {
  expect(review(REQUIRED, [STANDBY])).toEqual({
    changes: [{ field: 'durability', from: 'preferred', to: 'required' }],
    effects: [
      expect.stringContaining('the master stops voting'),
      expect.stringContaining('[timing] and [replication]'),
    ],
    warnings: [],
    refusals: [],
  })
})

test.each([
  ['more standbys than nodes', { ...REQUIRED, syncReplicas: 2 }, [STANDBY], 'only 1 can be one'],
  ['a node that may not be a standby', REQUIRED, [{ ...STANDBY, mayStandBy: false }], 'only 0 can be one'],
  ['no running node beside the master', REQUIRED, [away('n2', 'ordinary')], 'would stop voting'],
])('[PO5] required is refused with %s', (_, values, others, why) => {
  expect(review(values, others).refusals).toEqual([expect.stringContaining(why)])
})

test('[PO5] a cluster that stalls can still change, and preferred only warns of too few nodes', () => {
  const stalled = { ...BEFORE, ...REQUIRED }
  for (const values of [{ durability: 'preferred' }, { settleTimeMs: 1_000 }] as const) {
    expect(review(values, [away('n2', 'ordinary')], stalled).refusals).toEqual([])
  }
  expect(review({ syncReplicas: 3 }, [STANDBY])).toMatchObject({
    refusals: [],
    warnings: ['only 1 other node(s) can be a standby now'],
  })
})

test('[PO5] faster timings are compared with the measured round trips', () => {
  const roundTrips = { sites: [{ site: 'y' as SiteId, ms: 30 }], controlPlaneMs: 5 }
  expect(review(TIMING_PRESETS.lan, [STANDBY], BEFORE, roundTrips).warnings).toEqual([])
  expect(review(TIMING_PRESETS.fast, [STANDBY], BEFORE, roundTrips).warnings).toEqual([
    expect.stringContaining('pauses for 60 ms is replaced'),
    expect.stringContaining('to site y takes 30 ms, but the timings allow 10 ms'),
  ])
})
