/** The placements that Baton does not promise to find. docs/operate/splits.md names them, and each campaign counts them. */
import type { Shortfall } from './judge.ts'
import {
  afterOneSwitch,
  type Choices,
  findPlacement,
  findVoter,
  passOn,
  type TrueCluster,
  type TrueWorld,
  withoutSwitch,
} from './oracle.ts'

/** The name of the non-guarantee under which every remedy of this shortfall falls; null if there is a remedy that Baton must find. */
export function excuseFor(world: TrueWorld, { cluster, voting, slow }: Shortfall): string | null {
  const own = world.clusters.find(({ master }) => master.startsWith(`${cluster}-`))
  if (own !== undefined && slow !== undefined) {
    const needed = slow.slow === own.master ? [own.master, slow.fast] : [own.master]
    return own.hasOwnArbiter || needed.every(world.reachesControlPlane) ? null : 'a node without a session'
  }
  const helps = (choices: Choices) =>
    (own === undefined ? findPlacement(world, choices) : findVoter(world, own, choices, voting)) !== null
  if (!helps(withSessions)) return 'a node without a session'
  const byOneMove = world.clusters.some((moved) =>
    helps((_, one) => (one === moved ? byItself : withoutSwitch)(world, one)),
  )
  return byOneMove || helps(byDirectory) ? null : 'several moves without the control plane'
}

/** A master adds a standby only over a session of its own (RG12). */
function adds(world: TrueWorld, { hasOwnArbiter }: TrueCluster, master: string): boolean {
  return hasOwnArbiter || world.reachesControlPlane(master)
}

const nearWithSessions: Choices = (world, cluster) => {
  const { master, heirs } = cluster
  const isAble = (node: string) => node === master || adds(world, cluster, master) || heirs.includes(node)
  return afterOneSwitch(world, cluster).filter(isAble)
}

const withSessions: Choices = (world, cluster) =>
  passOn(world, cluster, nearWithSessions(world, cluster), (master) => adds(world, cluster, master))

/** Without the directory, a cluster looks two switches ahead. */
const byItself: Choices = (world, cluster) => {
  const near = nearWithSessions(world, cluster)
  return passOn(world, cluster, near, (master) => near.includes(master) && adds(world, cluster, master))
}

/** The directory moves a master only if it hears that master and each successor. */
const byDirectory: Choices = (world, cluster) => {
  const isHeard = !cluster.hasOwnArbiter && world.reachesControlPlane(cluster.master)
  const near = isHeard ? nearWithSessions(world, cluster).filter((node) => world.reachesControlPlane(node)) : []
  const moved = passOn(world, cluster, near, (_, node) => world.reachesControlPlane(node))
  return [...withoutSwitch(world, cluster), ...moved]
}
