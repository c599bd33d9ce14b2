import type { NodeProcess } from '../../../node-runtime/src/trial/local-network/node-process.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'

/** Stops a node and its daemon as systemd does. */
export async function stopCleanly(node: NodeProcess): Promise<void> {
  process.kill(node.pid!, 'SIGTERM')
  await waitFor('the end of the node', 60_000, () => !node.running)
}
