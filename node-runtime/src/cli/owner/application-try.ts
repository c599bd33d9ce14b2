/** `baton application try` (LE38): a dry run of a module over the latest blocks. */

import { tmpdir } from 'node:os'
import { setImmediate } from 'node:timers/promises'
import { BatonError } from '@baton/shared/base/errors'
import { loadModule } from '../../daemon/chain/application/load.ts'
import { readModuleFile } from '../../daemon/chain/application/module-file.ts'
import { NodeApplications } from '../../daemon/chain/application/node-applications.ts'
import { configBeforeStart } from '../../daemon/load-config.ts'
import { openReadOnlyChain } from '../../daemon/store/read-only-chain.ts'
import { replay } from '../../operator/application/replay.ts'
import { restartsOf } from '../../operator/application/restarts.ts'
import { archivedBlocksOf } from '../../operator/archive/archived-blocks.ts'
import { requireReadable } from '../../operator/backup/data-folder.ts'
import { printable } from '../../operator/network/member-file.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import type { Options } from './commands.ts'

const PROGRESS_MS = 5_000

/** @throws BatonError CONFIG_INVALID, APPLICATION_INVALID, NOT_HERE, STORAGE_FAILED */
export async function applicationTry(
  file: string,
  { config, blocks, json }: Options['application']['try'],
): Promise<void> {
  const loaded = configBeforeStart(config)
  const { genesis, dataFolder } = loaded
  const module = readModuleFile(file)
  const tried = await loadModule(module, genesis)
  const restarted = await restartsOf(() => loadModule(module, genesis))
  const applications = await NodeApplications.open(loaded)
  requireReadable(dataFolder)
  const source = openReadOnlyChain(dataFolder)
  source.catchUp()
  let [toldAt, isStopped] = [performance.now(), false]
  for (const signal of ['SIGINT', 'SIGTERM']) {
    process.once(signal, () => {
      isStopped = true
    })
  }
  async function progress(height: number, of: number): Promise<void> {
    // Lets a signal in, so that the database of the replay is removed.
    await setImmediate()
    if (isStopped) throw new BatonError('BAD_REQUEST', `stopped at block ${height} of ${of}`)
    if (performance.now() - toldAt < PROGRESS_MS) return
    toldAt = performance.now()
    process.stderr.write(`block ${height} of ${of}\n`)
  }
  const replayed = await replay({
    genesis,
    source,
    earlier: archivedBlocksOf(loaded.history.from ?? loaded.archive?.folder, loaded, source),
    applications,
    tried,
    restarted,
    blocks,
    scratch: tmpdir(),
    progress,
  }).finally(() => source.close())
  if (json) return printJson({ module: module.hash, ...replayed })
  const { from, to, transactions, differing, shown } = replayed
  for (const { height, transaction, differences } of shown) {
    print(`block ${height}, transaction ${transaction}`)
    for (const difference of differences) print(`  ${printable(difference)}`)
  }
  if (differing > shown.length) print(`and ${differing - shown.length} more`)
  if (transactions === 0) return print(`The latest blocks have no transaction, so nothing is known about ${file}.`)
  print(`${differing} of the ${transactions} transactions in blocks ${from} to ${to} get another result with ${file}.`)
}
