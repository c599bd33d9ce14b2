/** LE38: a node loads the modules that are installed while it runs, says when it lacks an agreed one, and stops before the first height that needs it. */

import type { Hash, Height } from '@baton/shared/base/ids'
import {
  lackedModule,
  modulesAhead,
  NO_MODULES,
  nextApplication,
} from '@baton/shared/core/chain/execution/module-votes'
import type { Node } from '../../node.ts'
import { install, notedFirst, noteFirst } from './module-folder.ts'

const LOOK_MS = 1_000

export function followAgreedModules(node: Node): void {
  const { applications, config, state, log } = node
  keepFirst(node)
  const told = new Set<Hash>()
  node.job({ everyMs: LOOK_MS }, async () => {
    // If the folder cannot be listed, the node goes on with the modules that it has. The alert says when one is missing.
    await applications.look().catch(() => undefined)
    for (const [module, why] of applications.failed) {
      if (!told.has(module)) log.error({ event: 'module-refused', module }, why)
      told.add(module)
    }
  })
  node.alert('application-missing', () => {
    const lacked = lackedModule(state().chain, applications)
    if (lacked === null) return null
    const { message, remedy } = applications.lacking(lacked)
    return `${message}. It is not elected, and stops in ${lacked.from - 1 - state().chain.tip.height} blocks: ${remedy}`
  })
  node.onEvent('executed', () => {
    const { chain } = state()
    if (nextApplication(chain, applications) === null)
      node.fail(applications.lacking(lackedModule(chain, applications)!))
  })
  node.status('application', () => {
    const { agreed, named } = state().chain.votes.modules ?? NO_MODULES
    const { module } = config.genesis
    return {
      first: applications.first,
      agreed: module === undefined ? agreed : [{ module, from: 1 as Height }, ...agreed],
      votes: Object.fromEntries(named),
      installed: [...applications.modules.keys()].sort(),
    }
  })
}

/** Keeps the module of genesis, and says when the configuration names another module than the node should run or has run. */
function keepFirst({ applications: { configured }, config: { genesis, dataFolder }, log, state }: Node): void {
  const hash = configured?.hash ?? null
  if (genesis.module !== undefined) {
    if (configured?.hash === genesis.module) install(dataFolder, configured)
    const inForce = modulesAhead(state().chain).find(({ from }) => from <= state().chain.tip.height + 1)?.module
    if (hash === null || hash === genesis.module || hash === inForce) return
    const why = `${configured!.file} is not the agreed module, so this node runs ${inForce ?? genesis.module} from its data folder`
    log.warn({ event: 'application-not-agreed', module: hash }, why)
    return
  }
  const noted = notedFirst(dataFolder)
  if (noted === hash) return
  noteFirst(dataFolder, hash)
  if (noted === undefined) return
  const why = `the application has changed since the last start, from ${noted ?? 'the built-in one'} to ${hash ?? 'the built-in one'}. If its results differ, this node is barred, and with a third of the members the chain stalls. Change a module by vote: baton application vote`
  log.warn({ event: 'application-not-agreed', module: hash }, why)
}
