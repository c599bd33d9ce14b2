/** A planned switch, requested the way an operator does it: from the control plane, with an operator token signed by the owner (ID7). */

import { randomUUID } from 'node:crypto'
import { AuthorityClient } from '../../client/authority-client.ts'
import { signOperatorToken } from '../../setup/identity/operator-token.ts'
import type { Load } from '../local-network/load/load.ts'
import type { DemoNetwork } from '../local-network/network.ts'
import { nowMs } from '../local-network/now.ts'
import type { ClusterEpoch } from '../local-network/timeline.ts'
import { moreAnswers } from './cases/under-load.ts'
import type { Tell } from './faults.ts'
import type { Fault } from './figures.ts'

const TOKEN_MS = 600_000

export interface AskedSwitchover {
  /** The mastership that the switchover ends. */
  readonly ending: ClusterEpoch
  readonly atMs: number
}

/** Resolves when the request is accepted, not when the switch is complete. @throws BatonError NOT_ELECTABLE, SETTLING, PAUSED, UNREACHABLE … */
export async function askSwitchover(network: DemoNetwork, cluster: string): Promise<AskedSwitchover> {
  const { genesis } = network.files
  const issuedAt = Date.now()
  const operator = { cluster, name: 'demo', role: 'operator', issuedAt, expiresAt: issuedAt + TOKEN_MS } as const
  const { token } = await signOperatorToken(genesis, operator, await network.owner(cluster))
  const { epoch } = await network.master(cluster)
  const client = new AuthorityClient({ url: network.authorityUrl, network: genesis.network, token })
  try {
    const atMs = nowMs()
    await client.operate(cluster, 'switchover', {
      id: randomUUID(),
      to: null,
      at: 0,
      why: 'requested by baton demo',
      dryRun: false,
    })
    return { ending: { cluster, epoch }, atMs }
  } finally {
    await client.close()
  }
}

/** Switches a cluster to another master. The case ends when every request of that time has ended, so that one which hangs is counted too. */
export async function switchOver(network: DemoNetwork, load: Load, cluster: string, tell: Tell): Promise<Fault> {
  const before = await network.master(cluster)
  tell(
    `an operator requests a switchover of ${cluster}: ${before.node.files.node} is master under epoch ${before.epoch}`,
  )
  const { ending, atMs } = await askSwitchover(network, cluster)
  await network.switched([ending])
  tell(`${(await network.master(cluster)).node.files.node} is master of ${cluster}; the old master is a follower`)
  await network.whole()
  // The client asks the nodes in turn.
  await moreAnswers(load, network.nodes.length)
  await load.openEnded()
  return { case: 'planned', atMs, healedAtMs: nowMs(), lostMasters: [ending], planned: true }
}
