/** Explains to operators what a cluster that lost its logs, or that is recovering, waits for, and what they can do (RG6, RC4). */
import { electableStandbys, logIsShort } from '../eligibility/electable.ts'
import { recoveryRefusal } from '../eligibility/recovery.ts'
import type { RegistryContext } from '../messages.ts'
import type { FoundedRegistry, Hearing } from '../types.ts'

/** Empty while the master has a complete log, or a connected standby can take over. */
export function lostLogLines(registry: FoundedRegistry, hearing: Hearing, context: RegistryContext): readonly string[] {
  const { cluster, master, members: nodes, policy } = registry
  if (!logIsShort(hearing, master)) return []
  const here = (node: string) => [...hearing.sessions].some(([open, { state }]) => open === node && state === 'open')
  const standbys = electableStandbys(registry, hearing, context.wallClock)
  if (standbys.some(here)) return []
  const lost = [...nodes.keys()].filter((node) => logIsShort(hearing, node))
  const missing = recoveryRefusal(registry, hearing, context, { node: master, whole: false })
  const after = `${Math.round(policy.recoverAfterMs / 1_000)} s`
  return [
    `${cluster} has no master and does not vote: ${lost.join(', ')} lost the log, and no running node has a complete one.`,
    ...(standbys.length === 0
      ? []
      : [`Start ${standbys.join(', ')} if the disk is intact: a node with a complete log takes over at once.`]),
    `A node with an incomplete log takes over by itself when no node with a complete one was heard for ${after} and it has fetched the chain from ` +
      `the other clusters. ${missing === null ? 'The cluster may be recovered now.' : `Now ${missing.why}.`} If no node takes over, accept the ` +
      'loss of data with: baton recovery allow-data-loss NODE',
  ]
}

export function recoveringLines({ cluster, master, recovery }: FoundedRegistry): readonly string[] {
  if (recovery === null) return []
  const { syncSet } = recovery.lastClean
  const others = syncSet.filter((node) => node !== master)
  const disks = others.length === 0 ? '' : `, or ${others.join(' or ')} with the old disk`
  return [
    `The cluster is recovering: ${master} lacks the log of the previous master, and does not vote until the other clusters have passed ` +
      'every height at which that master may have voted. While the chain advances, this ends by itself.',
    `If the chain has stalled, too few other clusters vote. Start the clusters that are down${disks}. If that is impossible, switch off ` +
      `every old host and disk of ${cluster} that could still vote, then run: baton recovery end ${cluster}`,
  ]
}
