/** SG12, SG13: an operator runs commands on any host at any moment, and is often wrong. None may lead to a second signature. */

import type { NodeId, Token } from '@baton/shared/base/ids'
import { decideRelease, type StoredSignState } from '@baton/shared/core/mastership/signer/release'
import { LAST_ROUND } from '@baton/shared/core/mastership/signer/sign-gate'
import { NOTHING_SIGNED } from '@baton/shared/core/mastership/signer/sign-rules'
import { isLastToStop } from '@baton/shared/core/node/log/last-to-stop'
import { isLeading } from '@baton/shared/core/node/state'
import { contentOf } from '../../support/world/decoded.ts'
import type { Engines } from '../../support/world/engines.ts'
import type { Host } from '../../support/world/host.ts'
import type { Random } from '../../support/world/random.ts'
import type { Stage } from '../faults/stage.ts'

/**
 * Another signer runs, and the operator declares that it has stopped, as `confirm-fenced` and `adopt` let one do. At the
 * end it does stop, and the operator says so until the validator votes.
 */
export function confirmWrongly({ world, hosts }: Stage, engines: Engines, random: Random): void {
  const { cluster } = hosts[0]!
  const stop = engines.runOtherSigner(cluster)
  for (let orders = 1 + random.integer(3); orders > 0; orders--) {
    const master = world.masterOf(cluster) ?? random.pick(hosts)
    const height = engines.heightOf(cluster) + random.pick([-2, -1, 0, 4])
    const place = { height, round: random.pick([0, LAST_ROUND]), step: 'precommit' } as const
    engines.order(random.pick([master, master, random.pick(hosts)]), random.pick([null, place]))
    world.run(random.between(0, 1_000))
    if (random.chance(0.3)) master.feed({ kind: 'resign', to: null, leaving: false })
    world.run(random.between(0, 1_500))
  }
  stop()
  const stoppedAt = engines.heightOf(cluster)
  const votes = () => world.watch.signedHeight(cluster) > stoppedAt
  for (let tries = 0; tries < 3 && !world.run(3_000 * tries, votes); tries++)
    for (const host of hosts) engines.order(host, null)
}

/** The nodes stop in any order and manner, also after the master has been replaced. Then `release` is tried on each host. */
export function tryRelease(stage: Stage, random: Random): void {
  const { world, hosts } = stage
  const master = world.masterOf('c1') ?? hosts[0]!
  const others = hosts.filter((host) => host !== master)
  const fault = random.pick(['none', 'none', 'crash', 'freeze', 'cut'] as const)
  if (fault === 'crash') world.kill(master.node)
  if (fault === 'freeze') world.freeze(master.node)
  if (fault === 'cut') {
    for (const { node } of others) world.swallow(master.node, node)
    world.cutEdgeAndCarriers(master.node)
  }
  world.run(random.pick([0, 300, 4_000]))

  const stopped = new Map(hosts.map((host) => [host, new Map<NodeId, Token>()]))
  const stoppedLast = new Set<Host>()
  const turns = new Map(hosts.map((host) => [host, host === master && random.chance(0.7) ? 1 : random.between(0, 1)]))
  for (const host of hosts.toSorted((a, b) => turns.get(a)! - turns.get(b)!)) {
    world.thaw(host.node)
    if (host.alive && random.chance(0.8)) {
      if (isLastToStop(host.state, stopped.get(host)!, 0)) stoppedLast.add(host)
      if (isLeading(host.state)) {
        host.feed({ kind: 'resign', to: null, leaving: true })
        world.run(
          3_000,
          () => host.state.election.role.kind === 'stopped' || host.state.election.own?.node !== host.node,
        )
      }
      // A frozen process reads the message when it thaws.
      for (const other of hosts)
        if (other.alive && world.flows(host, other)) stopped.get(other)!.set(host.node, host.state.guard.token)
    }
    world.kill(host.node)
    world.run(random.pick([0, 100, 2_000]))
  }

  const outcomes = hosts.flatMap((host) => {
    // An operator who brings no state goes to a host that believes that it was the last master.
    const brings = host.disk.own?.node === host.node ? random.pick([0, 0, 0.5, 1]) : 1
    const decision = decideRelease({
      own: storedOn(host),
      hasStoppedLast: stoppedLast.has(host),
      others: new Map(
        hosts.filter((one) => one !== host).map((one) => [one.node, random.chance(brings) ? storedOn(one) : null]),
      ),
      declared: null,
    })
    if (decision.kind === 'continue-after') world.watch.released(host, decision.place)
    return `${host.node}: ${decision.kind}${stoppedLast.has(host) ? ', stopped last' : ''}`
  })
  stage.told('release', `after ${fault}; ${outcomes.join('; ')}`)
}

function storedOn({ disk }: Host): StoredSignState {
  const entry = disk.entries.findLast(({ kind }) => kind === 'signature')
  const content = entry && contentOf(entry)
  return content?.kind === 'signature' ? content.state : NOTHING_SIGNED
}
