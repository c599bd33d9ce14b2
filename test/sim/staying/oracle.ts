/**
 * Whether any placement of masters would let the chain run. The oracle knows the true world, and imports nothing of the product.
 * It asks for little: the masters of a quorum must all reach each other directly.
 */

export interface TrueCluster {
  readonly nodes: readonly string[]
  readonly master: string
  readonly syncSet: readonly string[]
  /** Nodes besides the master that have everything that it has promised, or would have it if they had not been dropped for nothing. */
  readonly heirs: readonly string[]
  /** Its master may not continue alone. */
  readonly needsTwo: boolean
  /** A recovering cluster does not vote, whichever node is its master. */
  readonly recovers: boolean
  readonly hasOwnArbiter: boolean
}

export interface TrueWorld {
  readonly clusters: readonly TrueCluster[]
  isAlive(node: string): boolean
  /** Both run, and everything passes between them in both directions. */
  areLinked(a: string, b: string): boolean
  reachesControlPlane(node: string): boolean
  paceOf(node: string): 'fast' | 'between' | 'slow'
}

/** Which nodes of a cluster may be its master in a placement. */
export type Choices = (world: TrueWorld, cluster: TrueCluster) => readonly string[]

/** The present master, if it can vote. */
export const withoutSwitch: Choices = (world, cluster) => {
  const { master, syncSet, needsTwo, recovers } = cluster
  if (recovers || !world.isAlive(master)) return []
  const holds =
    syncSet.every((node) => node === master || world.areLinked(master, node)) && (!needsTwo || syncSet.length > 1)
  return holds || couldLead(world, cluster, master) ? [master] : []
}

/** Also its heirs, and the nodes that it can make its standby first. */
export const afterOneSwitch: Choices = (world, cluster) => {
  const { master, heirs, nodes, recovers } = cluster
  const addable = reachesArbiter(world, cluster, master) ? nodes.filter((node) => world.areLinked(master, node)) : []
  const able = [...heirs, ...addable].filter((node) => !recovers && couldLead(world, cluster, node))
  return [...new Set([...withoutSwitch(world, cluster), ...able])]
}

/** Every node to which the mastership can be passed on safely, by any number of switches. */
export const afterAnySwitches: Choices = (world, cluster) => passOn(world, cluster, afterOneSwitch(world, cluster))

/** These nodes, and all that become master by further switches. @param may whether that master may hand over to that node */
export function passOn(
  world: TrueWorld,
  cluster: TrueCluster,
  first: readonly string[],
  may = (_master: string, _node: string) => true,
): readonly string[] {
  // A set also visits what is added while it is walked.
  const reached = new Set(first)
  for (const master of reached) {
    if (!reachesArbiter(world, cluster, master)) continue
    for (const node of cluster.nodes)
      if (world.areLinked(master, node) && couldLead(world, cluster, node) && may(master, node)) reached.add(node)
  }
  return [...reached]
}

/** The masters of a quorum that all reach each other; null if there are none. */
export function findPlacement(world: TrueWorld, choices: Choices): readonly string[] | null {
  const options = world.clusters.map((cluster) => choices(world, cluster))
  const search = (at: number, chosen: readonly string[]): readonly string[] | null => {
    if (isQuorum(world, chosen.length)) return chosen
    if (!isQuorum(world, chosen.length + options.length - at)) return null
    for (const node of options[at]!) {
      const found = chosen.every((other) => world.areLinked(node, other)) ? search(at + 1, [...chosen, node]) : null
      if (found !== null) return found
    }
    return search(at + 1, chosen)
  }
  return search(0, [])
}

/** A node of the cluster that would vote beside these masters of the other clusters; null if there is none. */
export function findVoter(
  world: TrueWorld,
  cluster: TrueCluster,
  choices: Choices,
  voting: readonly string[],
): string | null {
  const fits = (node: string) => isQuorum(world, 1 + voting.filter((other) => world.areLinked(node, other)).length)
  return choices(world, cluster).find(fits) ?? null
}

/** A slow master or standby, and a fast node that reaches all masters that it reaches and could have its place; null if there are none. */
export function findFaster(world: TrueWorld, cluster: TrueCluster): { slow: string; fast: string } | null {
  const { master, syncSet, nodes, recovers } = cluster
  if (recovers || !reachesArbiter(world, cluster, master)) return null
  const masters = world.clusters.map((one) => one.master)
  for (const slow of syncSet.filter((node) => world.isAlive(node) && world.paceOf(node) === 'slow')) {
    const reached = masters.filter((node) => world.areLinked(slow, node))
    const fast = nodes.find(
      (node) =>
        world.paceOf(node) === 'fast' &&
        (slow === master || !syncSet.includes(node)) &&
        [slow, master, ...reached].every((other) => other === node || world.areLinked(node, other)) &&
        couldLead(world, cluster, node),
    )
    if (fast !== undefined) return { slow, fast }
  }
  return null
}

function isQuorum({ clusters }: TrueWorld, count: number): boolean {
  return 3 * count > 2 * clusters.length
}

/** It can get a grant, and a sync set with which it holds entries. */
function couldLead(world: TrueWorld, cluster: TrueCluster, node: string): boolean {
  const hasSecond = cluster.nodes.some((other) => world.areLinked(node, other))
  return reachesArbiter(world, cluster, node) && (hasSecond || !cluster.needsTwo)
}

/** By itself, or through a linked node that carries its requests. */
function reachesArbiter(world: TrueWorld, cluster: TrueCluster, node: string): boolean {
  if (!world.isAlive(node)) return false
  if (cluster.hasOwnArbiter) {
    return 2 * (1 + cluster.nodes.filter((other) => world.areLinked(node, other)).length) > cluster.nodes.length
  }
  const carriers = world.clusters.flatMap(({ nodes }) => nodes).filter((other) => world.areLinked(node, other))
  return [node, ...carriers].some((one) => world.reachesControlPlane(one))
}
