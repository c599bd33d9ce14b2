import type { KnownMembers } from './known-members.ts'
import type { PartialConfig } from './partial.ts'
import type { Problem } from './problems.ts'
import { APPLICATION_FILE } from './schema.ts'

/** Checks the configuration against the members: cluster, arbiter nodes, application, and a peer in every other cluster of genesis. */
export function checkMembership(config: PartialConfig, members: KnownMembers | null): Problem[] {
  if (members === null) return []
  const problems: Problem[] = []
  if (isUnknown(members, config.cluster)) {
    problems.push({ path: ['cluster'], message: `cluster = "${config.cluster}" ${notAMember(members)}` })
  }
  const own = members.clusters.find(({ cluster }) => cluster === config.cluster)
  if (own?.arbiter !== undefined && !own.arbiter.members.some(({ node }) => node === config.node)) {
    const names = own.arbiter.members.map(({ node }) => node).join(', ')
    problems.push({
      path: ['node'],
      message: `node = "${config.node}" is not an arbiter node of ${own.cluster}, which has ${names} (MJ1)`,
    })
  }
  // Only a network that began as a single cluster with its own arbiter runs without a control plane.
  const [first, second] = members.founders
  if (config.authority === undefined && (second !== undefined || (own ?? first)?.arbiter === undefined)) {
    problems.push({
      path: ['authority'],
      message: 'authority is missing: must be a table',
    })
  }
  // The name of an application module is known only once it is loaded.
  const named = config.application !== undefined && !APPLICATION_FILE.test(config.application)
  if (named && config.application !== members.application) {
    problems.push({
      path: ['application'],
      message: `application = "${config.application}" must equal application = "${members.application}" in genesis: every cluster must run the same application`,
    })
  }
  // Nodes of later members announce their addresses (MB40).
  const listed = new Set([config.cluster, ...(config.peers ?? []).map(({ cluster }) => cluster)])
  const absent = members.founders.filter(({ cluster, standing }) => standing !== 'former' && !listed.has(cluster))
  if (own !== undefined && members.isComplete && absent.length > 0) {
    problems.push({
      path: ['peers'],
      message: `[[peers]] names no node of ${namesOf(absent)}, but genesis has the clusters ${namesOf(members.founders)}`,
    })
  }
  return problems
}

export function isUnknown({ clusters, isComplete }: KnownMembers, name: string | undefined): boolean {
  return isComplete && name !== undefined && !clusters.some(({ cluster }) => cluster === name)
}

export function notAMember({ clusters, founders }: KnownMembers): string {
  const later = clusters.slice(founders.length)
  const admitted = later.length === 0 ? '' : `, nor among those admitted since, ${namesOf(later)}`
  return `is not in genesis, whose clusters are ${namesOf(founders)}${admitted}`
}

function namesOf(clusters: KnownMembers['clusters']): string {
  return clusters.map(({ cluster }) => cluster).join(', ')
}
