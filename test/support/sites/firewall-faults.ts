/** Faults of networks with members behind a firewall, or with a relay. They begin and end like those of `faults.ts`. */
import { deepStrictEqual, ok } from 'node:assert'
import { setTimeout as sleep } from 'node:timers/promises'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import type { Layout, SitesNetwork } from './network.ts'
import type { Way } from './places.ts'

const BETWEEN_SITES: readonly Way[] = ['xy', 'yx']
const CUT_MS_MAX = 5_000
/** The first blocks of new processes are slow, which is no cost of the cut. */
const WARM_UP_WRITES = 20
/** Without a relay, the control plane has chosen a side by then. */
const CUT_LASTS_MS = 12_000
const FAILOVER_MS_MAX = 20_000
const RESTART_MS_MAX = 60_000
const RETURN_MS_MAX = 30_000

export const FIREWALL_FAULTS: Readonly<
  Record<string, { readonly layout: Layout; run(network: SitesNetwork): Promise<void> }>
> = {
  'a member accepts no inbound connection': { layout: { closed: { c4: 'w' } }, run: needClosedMember },
  'two members accept no inbound connection, and share a relay': {
    layout: { closed: { c3: 'v', c4: 'w' }, relay: true },
    run: needClosedMember,
  },
  'the link between the sites is cut, and a relay reaches both': { layout: { relay: true }, run: goAroundCut },
}

/** RL1: without c2, no block is decided without the vote of c4: first of its master, then of its standby. */
async function needClosedMember(network: SitesNetwork): Promise<void> {
  const lost = ['c2-n1', 'c2-n2']
  await Promise.all(lost.map((node) => network.kill(node)))
  await network.writes('x', 'y')
  await failOver(network, 3)
  for (const node of lost) network.start(node)
  await network.whole(RESTART_MS_MAX)
}

/** RL5, RL6. */
async function goAroundCut(network: SitesNetwork): Promise<void> {
  const before = await network.epochs()
  for (let write = 0; write < WARM_UP_WRITES; write++) await network.writes('x', 'y')
  await network.wires.change(BETWEEN_SITES, { cut: true })
  const cutAt = performance.now()
  await network.writes('x', 'y')
  const costMs = Math.round(performance.now() - cutAt)
  console.log(`writes went on ${costMs} ms after the cut`)
  ok(costMs < CUT_MS_MAX, `the cut has cost ${costMs} ms`)
  await sleep(CUT_LASTS_MS - costMs)
  await Promise.all([network.whole(), network.writes('x', 'y')])
  deepStrictEqual(await network.epochs(), before, 'a master has moved during the warm-up or the cut')

  // Its standby is beyond the cut.
  const successor = await failOver(network, 0)
  ok(
    network.logOf(successor).includes('is suspected: refused'),
    `${successor} has not noticed the crash before the silence`,
  )
  await network.whole(RESTART_MS_MAX)

  const after = await network.epochs()
  await network.wires.change(BETWEEN_SITES, { cut: false })
  await waitFor('all links to be direct again', RETURN_MS_MAX, async () => (await network.relayedLinks()) === 0)
  await network.writes('x', 'y')
  deepStrictEqual(await network.epochs(), after, 'a master has moved when the links returned')
  const blaming = network.files.nodes.flatMap(({ node }) => (network.logOf(node).includes('not-serving') ? node : []))
  deepStrictEqual(blaming, [], 'a standby has taken the cut for a fault of its master’s API')
}

/** Kills the master of the cluster with this index, and starts it again when the chain has gone on. Returns its successor. */
async function failOver(network: SitesNetwork, cluster: number): Promise<string> {
  const { node } = (await network.masters())[cluster]!
  await network.kill(node)
  const successor = await waitFor(
    `a successor of ${node}`,
    FAILOVER_MS_MAX,
    async () => (await network.masters())[cluster],
  )
  await network.writes('x', 'y')
  network.start(node)
  return successor.node
}
