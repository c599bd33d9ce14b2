/** RL5: kill -9 of the relay with the most links. They move to another relay, and the lost one starts again. */
import type { DemoNetwork } from '../local-network/network.ts'
import { nowMs } from '../local-network/now.ts'
import { waitFor } from '../local-network/wait.ts'
import type { Tell } from './faults.ts'
import type { Fault } from './figures.ts'

const LINKS_MS_MAX = 30_000

export async function loseRelay(network: DemoNetwork, tell: Tell): Promise<Fault> {
  const before = await allLinked(network, [...network.relays.keys()])
  const [lost, links] = [...Map.groupBy(before, (relay) => relay)].sort(([, a], [, b]) => b.length - a.length)[0]!
  const others = [...network.relays.keys()].filter((relay) => relay !== lost)
  tell(
    `kill -9 of the relay ${lost}, which carries ${links.length} of the ${before.length} links between members that only dial`,
  )
  const atMs = nowMs()
  await network.relays.get(lost)!.kill()
  await allLinked(network, others)
  tell(
    `after at most ${Math.round(nowMs() - atMs)} ms, these links go through ${others.join(', ')}: restarting the relay`,
  )
  network.relays.get(lost)!.start()
  await allLinked(network, [...network.relays.keys()])
  await network.whole()
  tell('every node has a session with every relay again')
  return { case: 'relay-lost', atMs, healedAtMs: nowMs(), lostMasters: [] }
}

/** Waits until every node has all its links, and sessions with just these relays. Returns the relay of each link that needs one. */
function allLinked(network: DemoNetwork, relays: readonly string[]): Promise<readonly string[]> {
  return waitFor(`all links through ${relays.join(' or ')}`, LINKS_MS_MAX, async () => {
    const statuses = [...(await network.statuses()).values()]
    const isLinked = statuses.every(
      (status) =>
        status?.peers.connected === statuses.length - 1 &&
        status.links?.relays.every(({ address, problem }) => relays.includes(address) === (problem === null)) &&
        status.links.relayed.every(({ relay, aroundCut }) => relays.includes(relay) && !aroundCut),
    )
    if (!isLinked) return undefined
    // Both nodes of a link name it.
    return statuses.flatMap((status) =>
      status!.links!.relayed.filter(({ node }) => node < status!.node).map(({ relay }) => relay),
    )
  })
}
