/** `baton backup` (BK1): copies the data of a node, whether it runs or not. */

import { BatonError } from '@baton/shared/base/errors'
import { loadConfig } from '../../daemon/load-config.ts'
import { takeBackup } from '../../operator/backup/take-backup.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import { stageProgress } from '../stage-progress.ts'
import { exitOnSignal } from '../stop-signal.ts'
import type { Options } from './commands.ts'

/** @throws BatonError BAD_REQUEST, and as `takeBackup` */
export async function backup(data: string | undefined, options: Options['backup']): Promise<void> {
  const { out, json } = options
  const { dataFolder, genesisFile, engine } = nodeOf(data, options.config)
  const { node, height, time, files } = await copy(dataFolder, options)
  if (json) return printJson({ out, node, height, time, files })
  print(`${out} has the data of ${node ?? dataFolder} at height ${height} (${time}): ${Object.keys(files).join(', ')}`)
  if (options.incomplete)
    print(`The node may have had later blocks, with acknowledged transactions. They are not in it.`)
  print(`Not in it: private keys, the configuration${engine ? ", the engine's own data" : ''} and the search index.`)
  print(`Next: baton verify ${shellWord(out)} --genesis ${shellWord(genesisFile)}`)
}

async function copy(dataFolder: string, options: Options['backup']) {
  exitOnSignal()
  // A process that is suspended while it reads would keep the node from its checkpoints.
  process.on('SIGTSTP', () => undefined)
  using progress = stageProgress(options)
  const megabytes = (bytes: number) => Math.ceil(bytes / 1e6)
  const show = (done: number, all: number) => progress.show('MB', megabytes(done), megabytes(all))
  return await takeBackup(dataFolder, options.out, show, options.incomplete)
}

function nodeOf(
  data: string | undefined,
  file: string | undefined,
): Partial<NodeConfig> & { dataFolder: string; genesisFile: string } {
  if (data !== undefined && file === undefined) return { dataFolder: data, genesisFile: 'genesis.json' }
  if (data !== undefined || file === undefined) {
    throw new BatonError('BAD_REQUEST', 'name the node either with --config or by its data folder', {
      remedy: 'for example: baton backup --config baton.toml --out FOLDER',
    })
  }
  const loaded = loadConfig(file)
  if (!loaded.ok) throw loaded.error
  return loaded.value
}
