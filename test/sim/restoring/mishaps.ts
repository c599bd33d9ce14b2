/** What a registry has missed, and what goes wrong while a cluster moves to it. */
import type { UnixMs } from '@baton/shared/base/ids'
import type { Created } from '@baton/shared/core/mastership/registry/types'
import type { EdgeAuthority } from '../../support/world/authority.ts'
import { fenceDeadHosts } from '../../support/world/fencing.ts'
import type { Host } from '../../support/world/host.ts'
import { signOffer } from '../../support/world/statements.ts'
import { FAITHFUL } from '../faults/edges.ts'
import type { Play } from './play.ts'

export const HISTORIES = {
  nothing() {},
  failover(play) {
    play.kill([play.master])
    play.demandVote('a failover works')
    play.start()
    play.run(play.random.pick([0, 500]))
  },
  /** The standby stays off. */
  removal(play) {
    play.kill([play.standby])
    play.demandVote('a master goes on without its standby')
  },
  /** The old master stays off, so the recovery has not ended. */
  recovering,
  recovery(play) {
    recovering(play)
    play.start()
    play.demandVote('a recovery ends by all logs')
  },
  fallback(play) {
    const { master } = play
    recovering(play)
    if (play.nodesNeeded > 1) play.start(play.hosts.filter((host) => host !== master))
    play.demandVote('a recovery ends without the old master')
    play.start()
  },
  eviction(play) {
    const { deciding, random, world } = play
    if (random.chance(0.5)) deciding.operate({ act: 'pause', until: (deciding.clock.wall() + 600_000) as UnixMs })
    deciding.operate({ act: 'evict', id: `order-${world.now}`, node: random.pick(play.hosts).node })
    play.run(500)
  },
} satisfies Record<string, (play: Play) => void>

function recovering(play: Play): void {
  const { standby } = play
  play.kill()
  play.start([standby])
  // RG2: a cluster that keeps records waits for an operator's word that the other hosts are off.
  if (play.world.programs !== null && !play.run(3_000, () => play.master === standby))
    fenceDeadHosts(play.world, play.deciding)
  play.demand('a restarted standby recovers', () => play.master === standby)
}

/** Afterwards the judge starts all nodes, and points them to the returned control plane, or else to the new one. */
type Mishap = (play: Play, to: EdgeAuthority, from: EdgeAuthority) => EdgeAuthority | undefined

export const MISHAPS = {
  none(play, to) {
    const { master } = play
    const [isWhole, away] = [play.isWhole(), play.random.pick(play.hosts)]
    play.stopAllBut(to)
    play.world.cutEdge(away.node)
    play.point(to)
    play.run(300)
    if (isWhole && master === play.master) play.demandVote('RG13 votes go on meanwhile', 3_000)
    play.world.mendEdge(away.node)
  },
  lateGrant: (play, to, from) => decideLate(play, to, from, play.master),
  lateRemoval: (play, to, from) => decideLate(play, to, from, play.standby),
  crashAtPromise(play, to, from) {
    const { random } = play
    const host = random.pick(play.hosts)
    play.start()
    play.point(to)
    play.awaitPromise([host])
    play.run(random.pick([0, 1, 20]))
    if (random.chance(0.3)) to.restart()
    play.kill([host])
    play.point(random.pick([to, from]), [host])
    play.start()
    play.run(random.between(0, 1_500))
  },
  /** Some nodes visit the other control plane, and come back. */
  stray(play, to, from) {
    const stays = play.random.pick(play.hosts)
    play.point(
      to,
      play.hosts.filter((host) => host !== stays),
    )
    play.run(1_500)
    return from
  },
  flapping(play, to, from) {
    const { random, world } = play
    play.start()
    world.setEdgeAdversity({ ...FAITHFUL, loss: random.pick([0, 0.3]), duplication: 0.1, lateness: 0.3 })
    for (let turn = 0; turn < 6; turn++) {
      play.point(
        turn % 2 === 0 ? to : from,
        play.hosts.filter(() => random.chance(0.85)),
      )
      if (random.chance(0.2)) play.stage.kill(random.pick(play.hosts), random.between(0, 750))
      if (random.chance(0.4)) play.awaitPromise()
      else play.run(random.between(0, 700))
    }
    world.setEdgeAdversity(FAITHFUL)
    return random.pick([to, from])
  },
  /** Two new control planes offer the same generation, and the first offer arrives late. */
  rivalOffers(play, to, from) {
    const rival = from.another(null)
    const generation = generationOf(to)
    play.start()
    play.point(to)
    play.world.run(3_000, () => generationOf(to) > generation)
    const { network, cluster, offer: id } = to.state.registry as Created
    const offer = { network, cluster, generation: generationOf(to), id: id ?? '' }
    play.run(play.random.between(0, 5))
    play.point(rival)
    play.awaitPromise()
    for (const host of play.hosts) {
      if (id !== undefined && play.random.chance(0.5))
        host.after(play.random.between(0, 30), () => host.feed({ kind: 'wantShown', offer: signOffer(offer) }))
    }
    play.run(100)
    return play.random.pick([to, rival])
  },
  /** The master starts last. */
  powerCut(play, to) {
    const { master } = play
    play.kill()
    play.stopAllBut(to)
    play.point(to)
    play.start(play.hosts.filter((host) => host !== master))
    play.run(play.hosts.length === 2 ? 8_000 : 1_000)
  },
  /** The manual: no replaced control plane runs beside a node that has forgotten its promise. An emptied founder must not be the first at an empty one. */
  emptiedDisk(play, to) {
    const { world, random } = play
    const host = random.pick(play.hosts)
    play.start()
    play.stopAllBut(to)
    play.point(to)
    play.run(3_000, () => (to.state.registry as Created).frozen !== null)
    if (random.chance(0.5)) play.awaitPromise()
    if (!world.watch.assumption.allowsLossOf(host)) return
    play.needsOperator = world.clusters.length === 1 || world.programs !== null || !play.isWhole()
    play.kill([host])
    play.run(150)
    world.wipe(host.node)
  },
  /** A disk goes back to before its promise. As above, no replaced control plane runs. */
  rollback(play, to) {
    const { world, random } = play
    const host = random.pick(play.hosts)
    const copy = host.disk.copy()
    play.start()
    play.stopAllBut(to)
    play.point(to)
    play.awaitPromise([host])
    play.run(random.pick([0, 20, 500]))
    if (!world.watch.assumption.allowsLossOf(host)) return
    play.kill([host])
    play.run(150)
    host.putBack(copy)
  },
  lostNode(play, to) {
    const { world, random, registry } = play
    const lost = random.pick(play.hosts)
    if (!world.watch.assumption.allowsLossOf(lost)) return
    const isRevoked = random.chance(0.5)
    play.needsOperator = !isRevoked || registry.syncSet.includes(lost.node) || !play.isWhole()
    play.stopAllBut(to)
    play.kill([lost])
    play.hosts = play.hosts.filter((host) => host !== lost)
    if (!isRevoked) return
    to.revoke(lost.node)
    for (const host of play.stage.hosts) world.membership.setRevoked(host, [lost.node])
  },
  liar(play, to) {
    const liar = play.random.pick(play.hosts)
    const generation = Math.max(generationOf(to), play.registry.generation)
    liar.inventsView = true
    play.start()
    play.point(to)
    play.run(2_900)
    liar.inventsView = false
    play.demand('RG13 offers back off', () => generationOf(to) <= generation + 2, 0)
  },
} satisfies Record<string, Mishap>

/** The old registry decides against a node that hangs. The cluster hears of that only after a promise. */
function decideLate(play: Play, to: EdgeAuthority, from: EdgeAuthority, { node }: Host): undefined {
  const { world, random } = play
  const delayed: (() => void)[] = []
  const { syncSet } = play.registry
  from.delayed = delayed
  play.start()
  world.freeze(node)
  world.submit(node, 'waits')
  play.run(3_000, () => play.registry.syncSet !== syncSet)
  play.point(to)
  world.thaw(node)
  play.awaitPromise(play.hosts.filter((host) => host.node !== node))
  if (random.chance(0.5)) world.freeze(node)
  play.run(random.pick([0, 5, 30, 300]))
  from.delayed = null
  for (const deliver of delayed) deliver()
  play.run(random.pick([0, 1_200]))
  world.thaw(node)
}

function generationOf({ state }: EdgeAuthority) {
  return (state.registry as Created).generation
}
