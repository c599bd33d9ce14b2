/** `baton application install` (LE38): the operator's consent that this node runs a module once the members have agreed on it. */

import { loadModule } from '../../daemon/chain/application/load.ts'
import { readModuleFile, readModuleInput } from '../../daemon/chain/application/module-file.ts'
import { install } from '../../daemon/chain/application/module-folder.ts'
import { configBeforeStart } from '../../daemon/load-config.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import type { Options } from './commands.ts'

/** Installs none if one cannot run. @throws BatonError CONFIG_INVALID, APPLICATION_INVALID, STORAGE_FAILED */
export async function applicationInstall(
  files: readonly string[],
  { config, json }: Options['application']['install'],
): Promise<void> {
  const { node, genesis, dataFolder } = configBeforeStart(config)
  const modules = await Promise.all(files.map((file) => (file === '-' ? readModuleInput() : readModuleFile(file))))
  for (const module of modules) await loadModule(module, genesis)
  const installed = modules.map((module) => ({
    file: module.file,
    module: module.hash,
    isNew: install(dataFolder, module),
  }))
  if (json) return printJson({ node, installed })
  for (const { file, module, isNew } of installed) print(`${node} has ${file} ${isNew ? 'now' : 'already'}: ${module}`)
}
