import { sep } from 'node:path'
import type { EngineConfig, EngineSettings } from '../../setup/config/engine-table.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import type { EngineModule } from './chain-engine.ts'

/**
 * All that the rest of Baton knows about one kind of engine. It is the file `kind.ts` in the engine's folder, and a row of `kinds.ts`. Every command that
 * reads a baton.toml loads that file, so it imports the engine's other files only with `import()`.
 */
export interface EngineKind<Table = object, Config extends EngineConfig = EngineConfig>
  extends EngineSettings<Table, Config> {
  /** What the cluster's log keeps for the engine: what it has signed (SG1), or its write-ahead log (WL1). */
  readonly guards: 'signatures' | 'records' | 'nothing'
  load(): Promise<EngineModule<Config>>
  /** How much longer than usual the engine may take to stop. */
  stopMs?(config: Config): number
  /** For `baton config check`: whether the engine can run on this host. Returns warnings. @throws BatonError CONFIG_INVALID */
  checkHost?(config: Config, node: NodeConfig): Promise<readonly string[]>
  /** RL8: the port at which it listens on this host for the engines of the other nodes; null if that is not known. @throws BatonError CONFIG_INVALID */
  peerPort?(config: Config): Promise<number | null>
  /** SG7: the table for a node that joins, without what belongs to this node alone. */
  tableForJoiner(config: Config, portable: PortablePaths): Table
  /** What the operator of a node that joins must still put on its host. Paths start at the folder of the node. */
  stepsForJoiner(table: Table): readonly string[]
}

/** Rewrites paths in the folder of this node, so that they fit the folder of another node. */
export interface PortablePaths {
  file(path: string): string
  command(words: readonly string[]): string[]
}

/** Stands for the folder of the node in an argument. */
export const NODE_FOLDER = '{folder of the node}'

/** Replaces whole names only: `/baton/n1` is not in `/baton/n10`. */
export function replaceFolder(argument: string, folder: string, other: string): string {
  return argument === folder || argument.endsWith(`=${folder}`)
    ? argument.slice(0, -folder.length) + other
    : argument.replaceAll(folder + sep, other + sep)
}
