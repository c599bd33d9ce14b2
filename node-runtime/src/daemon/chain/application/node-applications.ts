/** LE38: the applications of one node: that of the first blocks, and the modules in its data folder. */

import { pathToFileURL } from 'node:url'
import { BatonError, messageOf } from '@baton/shared/base/errors'
import type { Hash, Height } from '@baton/shared/base/ids'
import type { Application } from '@baton/shared/core/chain/application'
import type { ChainState } from '@baton/shared/core/chain/chain'
import type { AgreedModule, Applications } from '@baton/shared/core/chain/execution/module-votes'
import { lackedModule, nextApplication } from '@baton/shared/core/chain/execution/module-votes'
import { KeyedQueue } from '../../../platform/keyed-queue.ts'
import type { NodeConfig } from '../../../setup/config/types.ts'
import { loadApplication, loadModule } from './load.ts'
import type { ModuleFile } from './module-file.ts'
import { readModuleFile } from './module-file.ts'
import { installedIn, markOf, notedFirst, readInstalled } from './module-folder.ts'
import { runsOf } from './run-anew.ts'

type Config = Pick<NodeConfig, 'genesis' | 'applicationFile' | 'dataFolder'>
/** `module` is null for the built-in application. `load` makes another instance. */
type Wrap = (application: Application, module: Hash | null, load: Load) => Application | Promise<Application>
type Load = () => Promise<Application>

export class NodeApplications implements Applications {
  readonly application: Application
  readonly modules = new Map<Hash, Application>()
  /** The hashes of the first module, and of the file that the configuration names. Null: the built-in application. */
  readonly first: Hash | null
  readonly configured: ModuleFile | null
  /** Why an installed module cannot run. */
  readonly failed = new Map<Hash, string>()
  /** The state of each file when it was last loaded. One that was still being copied, or could not be read, is tried again when it changes. */
  readonly #tried = new Map<Hash, string>()
  readonly #config: Config
  readonly #wrap: Wrap
  /** The fetches of each module have their own queue, so that a silent peer delays nothing else. */
  readonly #queues = new KeyedQueue<Hash | 'loads'>()

  /** Writes nothing. @throws BatonError APPLICATION_INVALID */
  static async open(config: Config, wrap: Wrap = (application) => application): Promise<NodeApplications> {
    const { genesis, applicationFile } = config
    const configured = applicationFile === null ? null : readModuleFile(applicationFile)
    const load = loaderOfFirst(config, configured)
    const opened = new NodeApplications(
      config,
      wrap,
      await wrap(await load(), genesis.module ?? configured?.hash ?? null, load),
      configured,
    )
    await opened.look()
    return opened
  }

  private constructor(config: Config, wrap: Wrap, application: Application, configured: ModuleFile | null) {
    this.#config = config
    this.#wrap = wrap
    this.application = application
    this.configured = configured
    this.first = config.genesis.module ?? configured?.hash ?? null
    if (config.genesis.module !== undefined) this.modules.set(config.genesis.module, application)
  }

  /** Loads what was installed since. */
  look(): Promise<void> {
    return this.#queues.run('loads', () => this.#loadInstalled())
  }

  /** Calls `fetch` when earlier fetches of the module have ended, unless it is loaded by then. */
  fetchUnlessLoaded(module: Hash, fetch: () => Promise<void>): Promise<void> {
    return this.#queues.run(module, async () => {
      if (!this.modules.has(module)) await fetch()
    })
  }

  async #loadInstalled(): Promise<void> {
    const { dataFolder } = this.#config
    const installed = installedIn(dataFolder)
    for (const hash of this.failed.keys()) if (!installed.includes(hash)) this.failed.delete(hash)
    for (const hash of installed) {
      if (this.modules.has(hash)) continue
      const mark = markOf(dataFolder, hash)
      if (this.failed.has(hash) && this.#tried.get(hash) === mark) continue
      this.#tried.set(hash, mark)
      try {
        const load = loaderOf(readInstalled(dataFolder, hash), this.#config)
        this.modules.set(hash, await this.#wrap(await load(), hash, load))
        this.failed.delete(hash)
      } catch (error) {
        this.failed.set(hash, messageOf(error))
      }
    }
  }

  /** That of the block after the tip. @throws BatonError APPLICATION_INVALID */
  next(chain: ChainState): Application {
    const application = nextApplication(chain, this)
    if (application === null) throw this.lacking(lackedModule(chain, this)!)
    return application
  }

  lacking({ module, from }: AgreedModule): BatonError {
    return lacking({ module, from }, this.failed.get(module) ?? 'this node does not have it')
  }
}

/** Whether genesis names a module that the node has neither in its data folder nor by its configuration. @throws BatonError APPLICATION_INVALID */
export function lacksFirstModule({ genesis: { module }, dataFolder, applicationFile }: Config): boolean {
  if (module === undefined || installedIn(dataFolder).includes(module)) return false
  return applicationFile === null || readModuleFile(applicationFile).hash !== module
}

/** Keeps the bytes, so that a stopped instance is replaced whatever happens to the file. */
function loaderOf(module: ModuleFile, { genesis }: Config): Load {
  return () => loadModule(module, genesis)
}

function loaderOfFirst(config: Config, configured: ModuleFile | null): Load {
  const { genesis, dataFolder } = config
  const installed = installedIn(dataFolder)
  const { module } = genesis
  if (module !== undefined) {
    if (configured?.hash === module) return loaderOf(configured, config)
    if (installed.includes(module)) return loaderOf(readInstalled(dataFolder, module), config)
    const has = configured === null ? 'this node does not have it' : `${configured.file} is ${configured.hash}`
    throw lacking({ module, from: 1 as Height }, has)
  }
  const noted = notedFirst(dataFolder)
  if (configured !== null && installed.includes(configured.hash) && noted !== undefined && noted !== configured.hash) {
    const why = `\`application\` names ${configured.file}, which is installed for a vote, but it must name the module of the first blocks`
    throw new BatonError('APPLICATION_INVALID', why, {
      remedy: `${noted === null ? 'remove the setting' : `put back the module ${noted}`}: the node changes by itself at the agreed height`,
    })
  }
  if (configured === null) return () => loadApplication(config)
  const run = runsOf(pathToFileURL(configured.file).href, () => {
    if (readModuleFile(configured.file).hash !== configured.hash) throw new Error('it has changed during the start')
  })
  return () => loadApplication(config, run)
}

function lacking({ module, from }: AgreedModule, why: string): BatonError {
  return new BatonError(
    'APPLICATION_INVALID',
    `the members have agreed on the module ${module} from height ${from} on, but ${why}`,
    {
      remedy:
        'start a node of this cluster that has it; or get its file from another member, and run: baton application install FILE --config baton.toml',
      details: { module, from },
    },
  )
}
