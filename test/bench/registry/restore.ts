/** RG13: the time from the start of an empty control plane until the master of every member has a new grant. */
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { bringUp, makeNodes } from './measure.ts'
import { startNetworks } from './network.ts'

/** The nodes then connect at their slowest rate. */
const OUTAGE_MS = 5_000

export async function measureRestore(members: number): Promise<{ readonly members: number; readonly ms: number }> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'baton-registry-'))
  const network = (await startNetworks(members, folder.path))[0]!
  const pairs = network.members.map((member) => ({ ...member, nodes: member.nodes.slice(0, 2) }))
  const clusters = makeNodes({ ...network, members: pairs })
  let { authority } = network
  try {
    await bringUp([network], clusters)
    await authority.stop()
    await sleep(OUTAGE_MS)
    const since = performance.now()
    authority = await network.startEmpty()
    await Promise.all(clusters.map(([master]) => master!.renew()))
    return { members, ms: Math.round(performance.now() - since) }
  } finally {
    await Promise.all(clusters.flat().map((node) => node.stop()))
    await authority.stop()
  }
}
