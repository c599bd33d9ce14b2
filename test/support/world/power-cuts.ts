/** Guarantee 8 under repeated power cuts. Each takes the hosts of one member, of two, or all with the control plane, often while the last one is not over. */

import { isLeading, tipHeight } from '@baton/shared/core/node/state'
import { TIMING_PRESETS } from '@baton/shared/formats/genesis/genesis'
import { describeWorld, violations } from './checks.ts'
import type { Host } from './host.ts'
import { Random } from './random.ts'
import { World } from './world.ts'

const BOUND_MS = 45_000
const WRITE_MS = 2_000
/** Around the moments at which a cluster claims, recovers and falls back. */
const SPANS_MS = [30, 300, 1_500, 4_000, 12_000, 35_000]

export interface PowerCuts {
  readonly story: string
  /** From the last boot until every member has voted for a new block. Infinite beyond twice the bound. */
  readonly outageMs: number
  readonly problems: readonly string[]
}

export function playPowerCuts(seed: number): PowerCuts {
  const random = new Random(seed)
  const pick = <One>(all: readonly One[]) => random.pick(all)
  const span = () => Math.ceil(random.next() * pick(SPANS_MS))
  const [clusters, nodes] = [pick([1, 2, 4, 4]), pick([2, 3])]
  const layout = {
    clusters,
    nodes,
    majorities: nodes === 3 ? pick([0, 1, clusters]) : 0,
    durability: pick(['preferred', 'preferred', 'required'] as const),
  }
  const policy = { ...TIMING_PRESETS.lan, settleTimeMs: 60_000 }
  const world = new World({ ...layout, seed, policy, commitMs: 3, jitterMs: 5, codec: false })
  const story = [JSON.stringify(layout)]
  const write = () => {
    world.submit('c1-n1', 'load')
    world.after(WRITE_MS, write)
  }
  world.run(3_000)
  world.moves.measure()
  write()

  let boots: { readonly what: string; readonly at: number }[] = []
  function bootUntil(end: number): void {
    for (const { what, at } of boots.filter((one) => one.at <= end).sort((a, b) => a.at - b.at)) {
      world.run(Math.max(0, at - world.now))
      story.push(`${Math.round(world.now)} ${what} boots`)
      if (what === 'plane') world.mendEdge()
      else world.start(what)
    }
    boots = boots.filter(({ at }) => at > end)
    world.run(Math.max(0, end - world.now))
  }
  for (let cuts = 1 + random.integer(4); cuts > 0; cuts--) {
    bootUntil(world.now + span() + span())
    const scope = pick([['c1'], ['c1'], ['c1', 'c2'], null])
    const hosts = [...world.hosts.values()].filter(({ cluster }) => scope?.includes(cluster) ?? true)
    const names = [...hosts.map(({ node }): string => node), ...(scope === null ? ['plane'] : [])]
    story.push(`${Math.round(world.now)} power cut of ${scope ?? 'all'}`)
    for (const { node } of hosts) world.kill(node)
    if (scope === null) world.cutEdge()
    const [back, spread] = [world.now + span(), span()]
    const booting = names.map((what) => ({ what, at: back + random.next() * spread }))
    boots = [...boots.filter(({ what }) => !names.includes(what)), ...booting]
  }
  bootUntil(Math.max(...boots.map(({ at }) => at)))

  const began = world.now
  const top = Math.max(...[...world.hosts.values()].map(({ disk }) => disk.tip))
  const waiting = new Set<string>(world.clusters.map(({ cluster }) => cluster))
  const hasVoted = ({ alive, state }: Host) =>
    alive &&
    isLeading(state) &&
    state.log.acts.some(({ index, content }) => {
      return (
        content.kind === 'vote' &&
        content.height > top &&
        content.height > tipHeight(state) &&
        index <= state.guard.knownHeld
      )
    })
  const allVote = world.run(2 * BOUND_MS, () => {
    for (const cluster of waiting) if (world.nodesOf(cluster).some(hasVoted)) waiting.delete(cluster)
    return waiting.size === 0 && [...world.hosts.values()].some(({ disk }) => disk.tip > top + 1)
  })
  const outageMs = allVote ? Math.round(world.now - began) : Number.POSITIVE_INFINITY
  const late = outageMs > BOUND_MS ? [`${[...waiting]} after ${outageMs} ms:\n${describeWorld(world)}`] : []
  world.run(2_000)
  return { story: story.join('\n'), outageMs, problems: [...late, ...violations(world)] }
}
