/** Two copies of one node with the same key and name, as after cloning a machine. From then on its cluster counts as lying. */
import type { Fault } from './stage.ts'

const LEADS_WITHIN_MS = 200

export const twinFaults = {
  /** NW4: a master runs twice. Each further strike changes which peers reach which copy. Both copies run to the end. */
  twins: {
    weight: 0.3,
    strike: (stage, random) => {
      const { twins, hosts } = stage.world
      const reachesSecond = () => random.chance(0.5)
      const [known] = twins.seconds.keys()
      if (known !== undefined) {
        twins.route(hosts.get(known)!, reachesSecond)
        return `others reach the copies of ${known}`
      }
      const { cluster } = stage.victim(random)
      const master = stage.world.masterOf(cluster)
      if (master === null || master.frozen || !stage.mayLie(cluster)) return null
      // MJ1: arbiter nodes must be honest with each other. Two copies of one share a vote and could promise with it twice.
      if (stage.world.authorities.get(cluster)!.arbiter === 'majority') return null
      // RG2: with an arbiter, the claim of one copy ends the mastership of the other. Without one, each leads once the others have answered it.
      if (random.chance(0.7)) {
        for (const { node } of stage.world.nodesOf(cluster)) {
          stage.world.cutEdgeAndCarriers(node)
          stage.during(random.between(4_000, 16_000), () => stage.world.mendEdge(node))
        }
      }
      twins.make(master, () => true)
      stage.soon(LEADS_WITHIN_MS, () => twins.route(master, () => false))
      stage.soon(2 * LEADS_WITHIN_MS, () => twins.route(master, reachesSecond))
      return `${master.node} runs twice`
    },
  },
} satisfies Record<string, Fault>
