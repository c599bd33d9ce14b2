/** A rival with the owner keys of the last two founders sends whatever the ledger decodes, straight to the proposers. Meanwhile the voters change the module. */

import type { Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { rulesAt } from '@baton/shared/core/chain/execution/rules-votes'
import { Rival, type RivalPorts } from '../../support/rival.ts'
import { SECOND_MODULE } from '../../support/world/modules.ts'
import type { Random } from '../../support/world/random.ts'
import { bundleTransaction } from '../../support/world/transactions.ts'
import type { World } from '../../support/world/world.ts'

const EVERY_MS = 150

export function playRival(world: World, random: Random, forMs: number): void {
  const end = world.now + forMs
  const chain = () => world.members.furthest().chain
  let sent = 0
  const members = world.genesis.clusters.slice(-2).map(({ cluster }) => cluster)
  const send: RivalPorts['send'] = (sender, actions) => {
    const until = (chain().tip.height + 10_000) as Height
    const signed = bundleTransaction(world.genesis.network, sender, `r${sent++}`, actions, until)
    world.resubmit(signed)
    return signed.id
  }
  const rival = new Rival(random, members, { chain, send })
  /** All voters, or only one, which must change nothing where there are more. */
  const vote = (count: number) => {
    const from = (chain().tip.height + 6) as Height
    for (const key of [...chain().votes.minters.keys()].slice(0, count))
      send(key, [{ kind: 'vote-application', module: SECOND_MODULE, from }])
  }
  // Each comes once, because the first two cost every node many ms.
  const rare = [() => rival.overwork(), () => rival.succeed(), () => vote(1), () => vote(LIMITS.clusters)]
  const next = () => {
    if (world.now >= end) return
    world.after(random.between(0, 2) * EVERY_MS, next)
    if (rulesAt(chain().votes, chain().tip.height) < 4) return
    if (random.chance(0.1)) rare.shift()?.()
    else if (random.chance(0.4)) rival.openChanges()
    else rival.act()
  }
  next()
}
