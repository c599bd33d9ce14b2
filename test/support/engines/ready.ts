import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import type { E2eNetwork } from '../e2e/network.ts'

const READY_MS_MAX = 120_000
const CHANGES = ['started', 'engine-ready', 'engine-behind']

/** Waits until every node could take over: the network is whole, and the foreign engines are in step with their chain. */
export async function enginesReady(network: E2eNetwork): Promise<void> {
  const isReady = (node: string) =>
    network.events(node).findLast(({ event }) => CHANGES.includes(event))?.event === 'engine-ready'
  await network.whole(READY_MS_MAX)
  await waitFor('all engines to be in step', READY_MS_MAX, () =>
    network.nodes.every(({ files }) => isReady(files.node)),
  )
  await network.whole()
}
