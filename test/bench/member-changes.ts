/** How long writes wait while the members change from four to five and back, with a master killed during each change. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { ClusterId } from '@baton/shared/base/ids'
import type { DemoNetwork } from '../../node-runtime/src/trial/local-network/network.ts'
import { nowMs } from '../../node-runtime/src/trial/local-network/now.ts'
import { waitFor } from '../../node-runtime/src/trial/local-network/wait.ts'
import { withNetwork } from './bench-network.ts'
import { steadyWriter } from './client-outage.ts'
import { round } from './statistics.ts'

/** The longest wait of a write, in ms. */
export type MemberChangeFigures = Record<'admit' | 'promote' | 'leave', number>

const WRITES_PER_SECOND = 50
const WARM_UP_MS = 5_000
const LOOK_MS = 2
const PROVEN_MS_MAX = 30_000
const LEAVING = 'c4' as ClusterId

export function measureMemberChanges(): Promise<MemberChangeFigures> {
  return withNetwork({ nodesPerCluster: 2, injectFsyncMs: 0 }, async ({ network }) => {
    const urls = network.files.nodes.filter(({ cluster }) => cluster !== LEAVING).map(({ apiAddress }) => apiAddress)
    const writer = await steadyWriter(network, urls, WRITES_PER_SECOND)
    await sleep(WARM_UP_MS)
    async function during<Result>(cluster: string, change: () => Promise<Result>) {
      const first = writer.writes.length
      const result = await losingMaster(network, cluster, change)
      const waits = writer.writes.slice(first).map(({ beganAt, endedAt }) => endedAt - beganAt)
      return { result, longestMs: round(Math.max(...waits), 0) }
    }
    const admit = await during('c1', () => network.admitMember('c5'))
    const promote = await during('c2', () => network.promoteMember(admit.result))
    const leave = await during('c3', () => network.removeMember(LEAVING))
    await writer.stop()
    return { admit: admit.longestMs, promote: promote.longestMs, leave: leave.longestMs }
  })
}

async function losingMaster<Result>(network: DemoNetwork, cluster: string, change: () => Promise<Result>) {
  const { node, epoch } = await network.master(cluster)
  const since = nowMs()
  const lose = async () => {
    // The first node has the proof, so the new members are about to decide their first block.
    await waitFor('the change', PROVEN_MS_MAX, () => network.timeline.hasChangedMembers(since), LOOK_MS)
    await node.kill()
    await network.promoted([{ cluster, epoch }])
    await network.restart([node])
  }
  const [result] = await Promise.all([change(), lose()])
  await network.whole()
  return result
}
