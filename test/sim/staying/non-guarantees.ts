/** The placements that Baton does not promise to find. docs/operate/splits.md names them, and each campaign counts them. */
import type { Shortfall } from './judge.ts'
import { afterOneSwitch, type Choices, findPlacement, findVoter, type TrueWorld, withoutSwitch } from './oracle.ts'

/** The name of the non-guarantee under which every remedy of this shortfall falls; null if there is a remedy that Baton must find. */
export function excuseFor(world: TrueWorld, { cluster, voting, slow }: Shortfall): string | null {
  const own = world.clusters.find(({ master }) => master.startsWith(`${cluster}-`))
  if (own !== undefined && slow !== undefined) {
    const needed = slow.slow === own.master ? [own.master, slow.fast] : [own.master]
    return own.hasOwnArbiter || needed.every(world.reachesControlPlane) ? null : 'a node without a session'
  }
  const helps = (choices: Choices) =>
    (own === undefined ? findPlacement(world, choices) : findVoter(world, own, choices, voting)) !== null
  if (!helps(afterOneSwitch)) return 'two switches in a row'
  if (!helps(withSessions)) return 'a node without a session'
  if (own !== undefined) return null
  const byOneMove = world.clusters.some((moved) =>
    helps((_, one) => (one === moved ? withSessions : withoutSwitch)(world, one)),
  )
  return byOneMove || helps(byDirectory) ? null : 'several moves without the control plane'
}

/** A master adds a standby only over a session of its own (RG12). */
const withSessions: Choices = (world, cluster) => {
  const { master, heirs, hasOwnArbiter } = cluster
  const adds = hasOwnArbiter || world.reachesControlPlane(master)
  return afterOneSwitch(world, cluster).filter((node) => node === master || adds || heirs.includes(node))
}

/** The directory moves a master only if it hears that master and the successor. */
const byDirectory: Choices = (world, cluster) => {
  const isHeard = !cluster.hasOwnArbiter && world.reachesControlPlane(cluster.master)
  const moved = isHeard ? withSessions(world, cluster).filter((node) => world.reachesControlPlane(node)) : []
  return [...withoutSwitch(world, cluster), ...moved]
}
