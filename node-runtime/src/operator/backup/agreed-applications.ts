/** The applications with which `baton verify` executes a folder. A folder can have any code in it, so a module is loaded only when the chain names its hash. */
import { resolve } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import type { Hash } from '@baton/shared/base/ids'
import type { Application } from '@baton/shared/core/chain/application'
import { modulesAhead } from '@baton/shared/core/chain/execution/module-votes'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { loadApplication, loadModule } from '../../daemon/chain/application/load.ts'
import { readModuleFile } from '../../daemon/chain/application/module-file.ts'
import { installedIn, readInstalled } from '../../daemon/chain/application/module-folder.ts'
import type { HeightApplications } from '../application/replay.ts'

export interface ModuleSources {
  readonly genesis: Genesis
  /** The user's own file. It executes the first blocks, unless genesis names their module. */
  readonly application?: string | undefined
  /** Whether the user lets the modules in the folder run. */
  readonly execute?: boolean | undefined
  /** AR9: has the blocks that the folder lacks. */
  readonly archive?: string | undefined
}

/** @throws BatonError APPLICATION_INVALID, and so does `next` */
export async function agreedApplications(
  folder: string,
  { genesis, application: file, execute }: ModuleSources,
): Promise<HeightApplications> {
  const given = file === undefined ? null : readModuleFile(resolve(file))
  const loaded = new Map<Hash, Application>()
  async function agreed(module: Hash): Promise<Application> {
    if (!loaded.has(module)) loaded.set(module, await loadModule(fileOf(module), genesis))
    return loaded.get(module)!
  }
  function fileOf(module: Hash) {
    if (given?.hash === module) return given
    const isInstalled = installedIn(folder).includes(module)
    if (isInstalled && execute === true) return readInstalled(folder, module)
    const why = isInstalled ? 'runs only with --execute' : 'the folder does not have'
    throw new BatonError('APPLICATION_INVALID', `the blocks need the module ${module}, which ${why}`, {
      remedy: `get it from a node, copy it to applications/${module}.mjs in the folder, and add --execute`,
    })
  }
  const application = await (genesis.module === undefined
    ? loadApplication({ genesis, applicationFile: given?.file ?? null })
    : agreed(genesis.module))
  return {
    application,
    next(chain) {
      const [first] = modulesAhead(chain)
      return first === undefined || first.from > chain.tip.height + 1 ? application : agreed(first.module)
    },
  }
}
