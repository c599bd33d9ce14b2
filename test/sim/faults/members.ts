/** Faults that aim at changes of the members. They do nothing in a seed without such changes. */
import { allProposals } from '@baton/shared/core/chain/consensus/proposal-book'
import { isLeading } from '@baton/shared/core/node/state'
import type { Host } from '../../support/world/host.ts'
import { keyOf } from '../../support/world/statements.ts'
import type { Fault, Stage } from './stage.ts'

const CHANGES_WITHIN_MS = 4_000
const LOOK_MS = 1

export const memberFaults = {
  /** A master dies within a few milliseconds of the next change: mostly that of the cluster which begins or ends to vote. */
  killDuringChange: {
    weight: 0.6,
    strike: (stage, random) => {
      if (!hasChanges(stage)) return null
      const { world } = stage
      const { series } = world.watch.voters
      const known = series.length
      const [other, hitsOther] = [stage.victim(random).cluster, random.chance(0.3)]
      const [afterMs, forMs] = [random.between(0, random.pick([2, 20, 200])), random.between(0, 3_000)]
      const kill = () => {
        const [before, after] = [series[known - 1]!.voters, series[known]!.voters]
        const moved = [...before, ...after].find((one) => before.includes(one) !== after.includes(one))
        const master = world.masterOf(hitsOther ? other : (moved ?? other))
        if (master !== null && stage.mayFail(master)) stage.kill(master, forMs)
      }
      stage.once(
        () => series.length > known,
        LOOK_MS,
        CHANGES_WITHIN_MS,
        () => stage.soon(afterMs, kill),
      )
      return `${afterMs.toFixed(0)} ms after change ${known}`
    },
  },
  /** A whole cluster is down while the members change, and comes back with a list that is some changes old. */
  missChanges: {
    weight: 0.15,
    strike: (stage, random) => {
      if (!hasChanges(stage)) return null
      const { cluster } = stage.victim(random)
      const forMs = random.between(500, 6_000)
      for (const host of stage.world.nodesOf(cluster)) if (host.alive) stage.kill(host, forMs)
      return `${cluster} for ${(forMs / 1_000).toFixed(1)} s`
    },
  },
  /** MB20: an observer, or a former member that has not noticed, votes for every proposal. */
  voteWithoutSeat: {
    weight: 0.3,
    strike: (stage, random) => {
      if (!hasChanges(stage)) return null
      const until = stage.world.now + random.between(100, 2_000)
      const vote = () => {
        const masters = stage.hosts.filter(({ alive, state }) => alive && isLeading(state))
        for (const from of masters) for (const to of masters) voteWithoutSeat(stage, from, to)
        if (stage.world.now < until) stage.soon(random.between(1, 40), vote)
      }
      vote()
      return `until ${until.toFixed(0)}`
    },
  },
} satisfies Record<string, Fault>

function hasChanges({ world }: Stage): boolean {
  return world.members.plannedVoters.length > 1 || world.clusters.length > world.genesis.clusters.length
}

function voteWithoutSeat({ world }: Stage, from: Host, to: Host): void {
  const { consensus, peers } = to.state
  if (consensus.kind !== 'running' || from.cluster === to.cluster) return
  const { cluster, node } = from
  const known = peers.masterships.get(cluster)
  if (known?.node !== node || world.watch.voters.at(consensus.height).includes(cluster)) return
  const { generation, epoch } = known
  for (const { height, round, block } of allProposals(consensus.proposals)) {
    for (const type of ['prevote', 'precommit'] as const) {
      const vote = { cluster, generation, epoch, height, round, type, block }
      to.feed({ kind: 'vote', from: node, vote: { ...vote, signature: world.signer.vote(keyOf(node), vote) } })
    }
  }
}
