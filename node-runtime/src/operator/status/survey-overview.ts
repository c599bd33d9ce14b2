/** The overview of a survey: those of the control plane and of the nodes that answer, and what only the survey shows. */
import type { NetworkId, NodeId, SiteId, UnixMs } from '@baton/shared/base/ids'
import { POLICY_DEFAULTS, TIMING_PRESETS } from '@baton/shared/formats/genesis/genesis'
import {
  type ClusterFacts,
  type NodeFacts,
  type Overview,
  unknownCluster,
  withResults,
} from '@baton/shared/insight/overview'
import { mergeOverviews } from '../console/local/merge.ts'
import { statusesOf } from './ask-node.ts'
import { runningUnheard } from './link-lines.ts'
import { membersIn } from './members-line.ts'
import { chainOf, splitIn } from './network-lines.ts'
import { problemsOf } from './render.ts'
import type { Surveyed } from './survey.ts'

export function overviewOfSurvey(nodes: readonly Surveyed[], central: Overview | null = null): Overview {
  const statuses = statusesOf(nodes)
  // The nodes only repeat what the control plane has said earlier.
  const split = central === null ? splitIn(nodes) : null
  const seen = nodes.flatMap(({ answer }) => (answer?.overview ? { ...answer.overview, split } : []))
  const merged = central === null && seen.length === 0 ? null : mergeOverviews([central ?? [], seen].flat())
  const running = runningUnheard(nodes, split)
  const known = (merged?.clusters ?? []).map((facts) => withUnregistered(facts, nodes))
  const others = [...Map.groupBy(central === null ? nodes : [], ({ cluster }) => cluster)]
    .filter(([name]) => !known.some(({ cluster }) => cluster === name))
    .map(([name, own]) => bareCluster(name, own, membersIn(statuses)?.observers ?? []))
  const surveyed = (facts: NodeFacts): NodeFacts => {
    const { answer, linked, site = null, silence, blockers } = nodes.find(({ node }) => node === facts.node) ?? {}
    return {
      ...facts,
      site: facts.site ?? (site as SiteId | null),
      up: facts.up || Boolean(answer ?? linked) || running.includes(facts.node),
      height: facts.height ?? answer?.status.height ?? null,
      silence,
      blockers,
      ...(answer && { health: problemsOf(answer.health), engine: answer.status.engine ?? facts.engine }),
    }
  }
  const chain = chainOf(statuses)
  const overview: Overview = {
    network: statuses[0]?.network ?? ('' as NetworkId),
    at: Date.now() as UnixMs,
    node: null,
    ...merged,
    // Without an answer, nothing speaks against the control plane.
    controlPlaneUp:
      central !== null || statuses.length === 0 || statuses.some(({ authority }) => authority?.connected !== false),
    chain: merged?.chain ?? (chain && { ...chain, stands: chain.stands !== null }),
    clusters: [...known, ...others].map((facts) => ({ ...facts, nodes: facts.nodes.map(surveyed) })),
    split: merged === null ? split : (merged.split ?? null),
    isSplitTold: statuses.some((status) => status.split !== undefined),
  }
  const results = statuses.flatMap(({ role, node, height, resultHash: result, outcomes }) =>
    role === 'master' && result
      ? { node, height, result, outcomes: Array.isArray(outcomes) ? outcomes.map(String) : [] }
      : [],
  )
  return withResults(overview, results)
}

/** A registry knows a node from its first start on. A founder that is still alone needs those that its configuration names, and no new ones. */
function withUnregistered(facts: ClusterFacts, surveyed: readonly Surveyed[]): ClusterFacts {
  if (facts.source !== 'member' || facts.nodes.length !== 1) return facts
  const others = surveyed.filter(({ cluster, node }) => cluster === facts.cluster && node !== facts.nodes[0]!.node)
  const added = bareCluster(facts.cluster, others, []).nodes.map((node): NodeFacts => ({ ...node, role: 'ordinary' }))
  return { ...facts, nodes: [...facts.nodes, ...added] }
}

/** For nodes without an overview: only who is master, and who runs. Of a cluster that is seen from outside, no policy is read. */
function bareCluster(name: string, own: readonly Surveyed[], observers: readonly string[]): ClusterFacts {
  const statuses = statusesOf(own).toSorted((a, b) => b.epoch - a.epoch)
  const newest = statuses.find(({ role, epoch }) => role === 'master' && epoch === statuses[0]!.epoch) ?? statuses[0]
  const named = newest?.role === 'master' ? newest.node : newest?.master?.node
  const master = (named ?? own.find(({ linked }) => linked?.token)?.node) as NodeId | undefined
  const nodes = own.map(({ node }): NodeFacts => {
    const unseen = { site: null, up: false, apiAddress: null, height: null, lag: null, bar: null }
    return { node: node as NodeId, role: node === master ? 'master' : 'follower', ...unseen, obstacles: [], health: [] }
  })
  const standing = observers.includes(name) ? 'observer' : 'voter'
  const policy = { ...POLICY_DEFAULTS, ...TIMING_PRESETS.lan }
  return {
    ...unknownCluster({ cluster: name, policy, standing } as never),
    source: 'outside',
    nodes,
    master: master ? { node: master, epoch: newest?.epoch ?? 0, since: null } : null,
  }
}
