/**
 * The faults between sites. Each begins with a whole network, in which c1 and c2 have their masters at x, and c3 and c4 at y. Each says what must
 * hold while it lasts. `run.ts` then mends every wire, and judges that the network becomes whole and has lost nothing.
 */
import { ok } from 'node:assert'
import { setTimeout as sleep } from 'node:timers/promises'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import type { SitesNetwork } from './network.ts'
import type { Way } from './places.ts'

export const BETWEEN_SITES: readonly Way[] = ['xy', 'yx']
const OUT_OF_X: readonly Way[] = ['xy', 'xz']
const INTO_X: readonly Way[] = ['yx', 'zx']
export const AROUND_X = [...OUT_OF_X, ...INTO_X]
/** TCP then repeats a packet only after about 25 s more, so a connection that waits for it misses the time limit. */
const LONG_MS = 28_000
const UP_MS = 1_000
/** Two masters and four standbys need each record from beyond the link. */
export const BURST = { records: 20, bytes: 30_000, receivers: 6 } as const
const FAILOVER_MS_MAX = 20_000

export const FAULTS: Readonly<Record<string, (network: SitesNetwork) => Promise<void>>> = {
  'a site falls silent': (network) => loseX(network, AROUND_X),
  'nothing gets out of a site': (network) => loseX(network, OUT_OF_X),
  'nothing gets into a site': (network) => loseX(network, INTO_X),

  'the link between the sites is cut': (network) => split(network, BETWEEN_SITES),
  'the link between the sites fails in one direction': (network) => split(network, ['xy']),

  async 'a firewall forgets its connections'(network) {
    await network.wires.forget(BETWEEN_SITES)
    await network.writes('x', 'y')
  },

  async 'the links of a site flap, and then stay down'(network) {
    await flap(network, AROUND_X, [300, 800, 1_200, 1_200, 1_400])
    await network.wires.change(AROUND_X, { cut: true })
    await network.writes('y')
  },

  'the link between the sites flaps': (network) => flap(network, BETWEEN_SITES, [1_200, 2_500, 5_000, 500, 5_000]),

  async 'a burst of large records meets a narrow link'(network) {
    const { wires } = network
    await wires.change(BETWEEN_SITES, { bitsPerSecond: 10e6 })
    const before = await wires.bytes(BETWEEN_SITES)
    await Promise.all(Array.from({ length: BURST.records }, () => network.write('x', 'v'.repeat(BURST.bytes))))
    await Promise.all([network.writes('x', 'y'), network.whole()])
    const copies = ((await wires.bytes(BETWEEN_SITES)) - before) / (BURST.records * BURST.bytes)
    ok(copies <= 3 * BURST.receivers, `the records crossed the link ${copies} times`)
  },

  async 'a site loses the control plane'(network) {
    await network.wires.change(['xz', 'zx'], { cut: true })
    await network.writes('x', 'y')
    // Its standby is at x, and claims while its session still seems open.
    await network.kill('c3-n1')
    await waitFor('a new master of c3', FAILOVER_MS_MAX, async () => (await network.masters())[2])
    // Without c2, the chain needs that master, and the master of c1, which must first remove its standby. Only c4-n1 is left as a carrier.
    const lost = ['c1-n2', 'c2-n1', 'c2-n2']
    await Promise.all(lost.map((node) => network.kill(node)))
    await network.writes('x')
    for (const node of [...lost, 'c3-n1']) network.start(node)
  },
}

/** SP1: the control plane chooses the side with the master of the first cluster. */
async function split(network: SitesNetwork, ways: readonly Way[]): Promise<void> {
  await network.wires.change(ways, { cut: true })
  const since = performance.now()
  await network.writes('x')
  ok(!network.hasWritten('y', since), 'a write was acknowledged at the site that was not chosen')
}

async function loseX(network: SitesNetwork, ways: readonly Way[]): Promise<void> {
  await network.wires.change(ways, { cut: true })
  const since = performance.now()
  await Promise.all([network.writes('y'), sleep(LONG_MS)])
  await network.writes('y')
  ok(!network.hasWritten('x', since), 'a write was acknowledged at the site that is cut off')
}

/** After each time down, the wires work until both sites have written, and at least for `UP_MS`. */
async function flap(network: SitesNetwork, ways: readonly Way[], downsMs: readonly number[]): Promise<void> {
  for (const downMs of downsMs) {
    await network.wires.change(ways, { cut: true })
    await sleep(downMs)
    await network.wires.change(ways, { cut: false })
    await Promise.all([network.writes('x', 'y'), sleep(UP_MS)])
  }
}
