/** A rival with the owner keys of the last two founders sends whatever the ledger decodes, straight to the proposers. */
import type { Height } from '@baton/shared/base/ids'
import { rulesAt } from '@baton/shared/core/chain/execution/rules-votes'
import { Rival } from '../../support/rival.ts'
import type { Random } from '../../support/world/random.ts'
import { bundleTransaction } from '../../support/world/transactions.ts'
import type { World } from '../../support/world/world.ts'

const EVERY_MS = 150

export function playRival(world: World, random: Random, forMs: number): void {
  const end = world.now + forMs
  const chain = () => world.members.furthest().chain
  let sent = 0
  const members = world.genesis.clusters.slice(-2).map(({ cluster }) => cluster)
  const rival = new Rival(random, members, {
    chain,
    send(sender, actions) {
      const until = (chain().tip.height + 10_000) as Height
      const signed = bundleTransaction(world.genesis.network, sender, `r${sent++}`, actions, until)
      world.resubmit(signed)
      return signed.id
    },
  })
  // These cost every node many ms, so each comes once.
  const rare = [() => rival.overwork(), () => rival.succeed()]
  const next = () => {
    if (world.now >= end) return
    world.after(random.between(0, 2) * EVERY_MS, next)
    if (rulesAt(chain().votes, chain().tip.height) < 4) return
    if (random.chance(0.05)) rare.shift()?.()
    else if (random.chance(0.4)) rival.openChanges()
    else rival.act()
  }
  next()
}
