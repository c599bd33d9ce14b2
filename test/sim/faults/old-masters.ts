/** Old masters whose cluster has recovered without them, and votes that they sent meanwhile (RC1). */
import { masterAndStandby, syncSetOf } from './cast.ts'
import type { Fault } from './stage.ts'

const RECOVERS_WITHIN_MS = 12_000

export const oldMasterFaults = {
  /**
   * RC1: a sync set is unreachable, and another node recovers the cluster. The votes that the old master has signed
   * since then arrive late: either while the recovering epoch is the newest, or after a log transfer and a clean
   * switch, at a height that has not moved.
   */
  lateVotes: {
    weight: 0.08,
    strike: (stage, random) => {
      const { world } = stage
      const pair = masterAndStandby(stage, random)
      const elsewhere = stage.hosts.filter(({ cluster }) => cluster !== pair?.master.cluster)
      if (pair === null || elsewhere.length === 0) return null
      const { master } = pair
      const { cluster } = master
      const hidden = world.nodesOf(cluster).filter(({ node }) => syncSetOf(stage, cluster).includes(node))
      const left = world.nodesOf(cluster).filter((host) => !hidden.includes(host))
      if (left.length === 0) return null
      const receiver = random.pick(elsewhere).cluster
      const [stalls, flowAfter] = [random.chance(0.5), random.between(5, 300)]
      const apart = hidden.flatMap((a) => left.map((b) => [a.node, b.node] as const))
      const near = [...world.nodesOf(cluster), ...world.nodesOf(receiver)]
      const far = stalls ? stage.hosts.filter((host) => !near.includes(host)) : []
      const around = near.flatMap((a) => far.map((b) => [a.node, b.node] as const))

      for (const [a, b] of [...apart, ...around]) world.cut(a, b)
      for (const { node } of hidden) world.cutEdgeAndCarriers(node)
      // Later masters of the cluster repeat these votes under their own tokens. The repeats must arrive after the old votes.
      const silenced = stalls ? world.nodesOf(cluster) : [master]
      for (const from of silenced) for (const { node } of elsewhere) world.clogOneWay(from.node, node)
      const shows = () => {
        for (const [a, b] of apart) world.mend(a, b)
        for (const { node } of hidden) world.mendEdge(node)
      }
      const flows = () => {
        for (const host of elsewhere) if (!far.includes(host)) world.mend(master.node, host.node)
      }
      stage.during(RECOVERS_WITHIN_MS + 3_000, () => {
        shows()
        for (const [a, b] of around) world.mend(a, b)
        for (const from of silenced) for (const { node } of elsewhere) world.mend(from.node, node)
      })

      const before = world.authorities.get(cluster)!.grants.length
      const knows = (recovering: boolean) => () => {
        const grant = world.authorities.get(cluster)!.grants.at(-1)
        const known = world.masterOf(receiver)?.state.peers.masterships.get(cluster)
        if (grant === undefined || world.authorities.get(cluster)!.grants.length === before) return false
        return known?.epoch === grant.epoch && known.recovering === recovering
      }
      const mayHandOver = () => {
        const { registry } = world.authorities.get(cluster)!.state
        return registry.status === 'founded' && registry.recovery === null && registry.syncSet.length > 1
      }
      stage.once(knows(true), 2, RECOVERS_WITHIN_MS, () => {
        if (!stalls) {
          stage.soon(flowAfter, flows)
          return
        }
        shows()
        stage.once(mayHandOver, 2, RECOVERS_WITHIN_MS, () => {
          const resigns = () => {
            if (knows(false)()) return
            world.masterOf(cluster)?.feed({ kind: 'resign', to: null, leaving: false })
            stage.soon(100, resigns)
          }
          resigns()
          stage.once(knows(false), 1, RECOVERS_WITHIN_MS, flows)
        })
      })
      return `those of ${master.node} to ${receiver}${stalls ? ', while no block is decided' : ''}`
    },
  },
} satisfies Record<string, Fault>
