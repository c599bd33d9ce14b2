/** A member of some chain that a Baton cluster stands for. `test/e2e/long/engines.test.ts` runs the same cases over all kinds. */
import type { NetworkFiles, NodeFiles } from '../../../node-runtime/src/operator/network/init.ts'
import type { E2eNetwork } from '../e2e/network.ts'

export interface Member {
  /** Before the nodes start. */
  prepare(files: NetworkFiles): Promise<void>
  /** When the nodes run. */
  begin(network: E2eNetwork): Promise<void>
  /** Waits until the chain shows that the member takes part, from now on. */
  takesPart(network: E2eNetwork): Promise<void>
  /** Kills the chain's process beside a node. Null when the node itself runs the chain. */
  readonly killChain: ((files: NodeFiles) => void) | null
  /** Throws when the member has ever acted twice, or the chain has lost something. The nodes still run. */
  isSound(network: E2eNetwork): Promise<void>
  /** When all nodes have ended. */
  end(): void
}
