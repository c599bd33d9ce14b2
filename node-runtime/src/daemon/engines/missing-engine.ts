/** SG7: stands for the engine of a node without `[engine]`. It is behind as long as the cluster has an engine. */
import type { ChainEngine } from './chain-engine.ts'
import type { EngineNodes } from './engine-nodes.ts'

export function missingEngine(nodes: Pick<EngineNodes, 'names'>): ChainEngine {
  return {
    start() {},
    promote() {},
    demote() {},
    behind: () =>
      nodes.names.length === 0
        ? null
        : `its baton.toml has no [engine], unlike that of ${nodes.names.join(', ')}. Copy that table, and restart the node`,
    heldBack: () => null,
    chain: () => null,
    async stop() {},
  }
}
