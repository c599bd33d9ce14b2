/** RL5: kill -9 of the relay with the most links. They move to another relay, and the lost one starts again. */
import { BatonError, messageOf } from '@baton/shared/base/errors'
import type { NodeStatus } from '../../api/node-service.ts'
import type { DemoNetwork } from '../local-network/network.ts'
import { nowMs } from '../local-network/now.ts'
import { waitFor } from '../local-network/wait.ts'
import type { Tell } from './faults.ts'
import type { Fault } from './figures.ts'

const LINKS_MS_MAX = 30_000

export async function loseRelay(network: DemoNetwork, tell: Tell): Promise<Fault> {
  const before = await allLinked(network, [...network.relays.keys()])
  const [busiest] = [...Map.groupBy(before, (relay) => relay)].sort(([, a], [, b]) => b.length - a.length)
  if (busiest === undefined) throw new BatonError('INTERNAL', 'no link needs a relay, so its loss would show nothing')
  const [lost, links] = busiest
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
async function allLinked(network: DemoNetwork, relays: readonly string[]): Promise<readonly string[]> {
  let lacking: readonly string[] = []
  const statuses = await waitFor(`all links through ${relays.join(' or ')}`, LINKS_MS_MAX, async () => {
    const all = await network.statuses()
    lacking = [...all].flatMap(([node, status]) => lackOf(status, all.size - 1, relays)?.replace(/^/, `${node} `) ?? [])
    return lacking.length === 0 && [...all.values()]
  }).catch((error: unknown) => {
    throw new BatonError('INTERNAL', `${messageOf(error)}: ${lacking.join('; ')}`)
  })
  // Both nodes of a link name it. On a busy machine, a link that could be direct may use a relay for a while.
  return statuses.flatMap((status) =>
    status!.links.relayed.filter(({ node, aroundCut }) => node < status!.node && !aroundCut).map(({ relay }) => relay),
  )
}

function lackOf(status: NodeStatus | null, peers: number, relays: readonly string[]): string | null {
  if (status?.links === undefined) return 'does not answer'
  if (status.peers.connected < peers) return `has ${status.peers.connected} of ${peers} links`
  const wrong = status.links.relays.find(({ address, problem }) => relays.includes(address) !== (problem === null))
  if (wrong !== undefined) return `says of ${wrong.address}: ${wrong.problem ?? 'its session is open'}`
  const stale = status.links.relayed.find(({ relay }) => !relays.includes(relay))
  return stale === undefined ? null : `has a link through ${stale.relay}`
}
