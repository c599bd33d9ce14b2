/** The modules of a deployed control plane: the bundled Worker, and the files of its network. */

export interface DeployedNetwork {
  /** Text of genesis.json. */
  readonly genesis: string
  /** Changes of authority keys that owners have signed since genesis, one per line. */
  readonly authorityChanges: string
  /** Where the control plane runs: a site of the nodes, or `outside`. */
  readonly site?: string | undefined
}

interface WorkerModule {
  readonly type: 'esm' | 'text'
  readonly contents: string
}

export const MAIN_MODULE = 'index.js'
export const GENESIS_FILE = 'genesis.json'
export const CHANGES_FILE = 'authority-changes.txt'
export const SITE_FILE = 'site.txt'

/** The files pass as text, because their exact content is signed or hashed. */
const MAIN = `import authorityChanges from './${CHANGES_FILE}'
import { deployWith } from './baton.js'
import site from './${SITE_FILE}'
import genesis from './${GENESIS_FILE}'

export { ClusterAuthority, default, NetworkDirectory } from './baton.js'

deployWith({ genesis, authorityChanges, site })
`

/** By file name. @param worker text of the bundled Worker */
export function workerModules(
  worker: string,
  { genesis, authorityChanges, site = '' }: DeployedNetwork,
): Record<string, WorkerModule> {
  return {
    [MAIN_MODULE]: { type: 'esm', contents: MAIN },
    'baton.js': { type: 'esm', contents: worker },
    [GENESIS_FILE]: { type: 'text', contents: genesis },
    [CHANGES_FILE]: { type: 'text', contents: `${authorityChanges.trim()}\n` },
    [SITE_FILE]: { type: 'text', contents: `${site}\n` },
  }
}
