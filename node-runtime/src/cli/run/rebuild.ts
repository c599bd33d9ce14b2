/** `baton rebuild` (RG9): a node whose results differ from the network gets the chain again. */

import { configBeforeStart } from '../../daemon/load-config.ts'
import { setDatabaseAside } from '../../daemon/store/set-aside.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { confirm } from '../../platform/program/confirm.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import type { Options } from './commands.ts'

/**
 * For the cluster this equals a lost disk (EL6): the node cannot be elected until it has its log again.
 * @throws BatonError CONFIG_INVALID, BAD_REQUEST, DATA_FOLDER_IN_USE, STORAGE_FAILED
 */
export async function rebuild({ config: file, yes, json }: Options['rebuild']): Promise<void> {
  const { node, cluster, dataFolder } = configBeforeStart(file)
  if (json !== true) {
    print(`${node} will get the chain from its peers again, as a new node does, and check it against the certificates.`)
    print('If it is barred for wrong results, it will execute all blocks from genesis on.')
    print(
      `Until then ${cluster} has one standby less. Rebuild one node at a time, while another node has the whole log.`,
    )
  }
  await confirm(node, yes, 'repeat the command with --yes')
  const aside = setDatabaseAside(dataFolder, new Date())
  if (json) return printJson({ node, aside })
  print(
    `The old database is in ${aside}. Delete it when the node agrees with the network again, and its blocks are kept elsewhere.`,
  )
  print(`Next, correct the program if it gave wrong results. Then: baton run --config ${shellWord(file)}`)
}
