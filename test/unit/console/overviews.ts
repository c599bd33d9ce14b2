/** Overviews of four healthy clusters: master and an ordinary node at one site, the standby at the other. c1 and c2 are led from x. */

import { POLICY_DEFAULTS, TIMING_PRESETS } from '@baton/shared/formats/genesis/genesis'
import { OUTSIDE } from '@baton/shared/insight/control-plane-site'
import { diagnose } from '@baton/shared/insight/diagnosis'
import { type ClusterFacts, type NodeFacts, type Overview, unknownCluster } from '@baton/shared/insight/overview'
import { QUIET_STATUS } from '../api/memory-service.ts'

export const POLICY = {
  ...POLICY_DEFAULTS,
  ...TIMING_PRESETS.lan,
  startupGraceMs: 3_000,
  durability: 'preferred',
  syncReplicas: 1,
} as const

/** @param changes by the name of a cluster or node */
export function overviewOf(changes: Record<string, object> = {}, rest: object = {}): Overview {
  const clusters = ['c1', 'c2', 'c3', 'c4'].map((cluster, place) => {
    const nodes = ['master', 'standby', 'ordinary'].map((role, index) => {
      const node = `${cluster}-n${index + 1}`
      const site = place < 2 === (role === 'standby') ? 'y' : 'x'
      return {
        node,
        site,
        role,
        up: true,
        apiAddress: null,
        height: 9,
        lag: 0,
        obstacles: [],
        bar: null,
        health: [],
        ...changes[node],
      } as unknown as NodeFacts
    })
    const master = { node: nodes[0]!.node, epoch: 1, since: null }
    return {
      ...unknownCluster({ cluster, policy: POLICY } as never),
      source: 'control-plane',
      master,
      version: 5 as never,
      nodes,
      ...changes[cluster],
    } as ClusterFacts
  })
  const chain = { height: 9, lastBlockMsAgo: 10, stands: false }
  return {
    network: 'trade' as never,
    at: 1 as never,
    node: null,
    controlPlaneUp: true,
    controlPlaneSite: OUTSIDE,
    chain,
    clusters,
    ...rest,
  }
}

export const problemsOf = (overview: Overview) => diagnose(overview).problems

/** What a node with this overview answers to a survey. */
export function answerOf(node: string, overview: object, path = ''): string {
  const status = { ...QUIET_STATUS, network: 'trade', cluster: node.slice(0, 2), node, role: 'master', height: 9 }
  const answers: Record<string, object> = { '/v1/status': status, '/health': { reasons: [], warnings: [] } }
  return JSON.stringify(answers[path] ?? (path === '/v1/overview' ? { ...overview, node } : overview))
}
