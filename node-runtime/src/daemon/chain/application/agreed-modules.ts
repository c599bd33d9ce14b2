/**
 * LE38: a node loads the modules that are installed while it runs, and asks its cluster for agreed ones that it lacks. If it does not get one, it says so, and
 * stops before the first height that needs it.
 */

import { Backoff } from '@baton/shared/base/backoff'
import { messageOf } from '@baton/shared/base/errors'
import type { Hash, Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import {
  lackedModule,
  modulesAhead,
  NO_MODULES,
  nextApplication,
} from '@baton/shared/core/chain/execution/module-votes'
import { isLeading } from '@baton/shared/core/node/state'
import type { Node } from '../../node.ts'
import { install, notedFirst, noteFirst } from './module-folder.ts'
import { type Asker, fetchModule } from './module-transfer.ts'

const LOOK_MS = 1_000
/** Between the questions for a module that no node of the cluster has given. */
const PAUSES = { firstMs: 2_000, mostMs: LIMITS.stuckAfterMs }

export function followAgreedModules(node: Node, peers: () => Asker['peers']): void {
  const { applications, config, state, log, identity, notices, jobs } = node
  keepFirst(node)
  const told = new Set<Hash>()
  async function look(): Promise<void> {
    // If the folder cannot be listed, the node goes on with the modules that it has. The alert says when one is missing.
    await applications.look().catch(() => undefined)
    for (const [module, why] of applications.failed) {
      if (!told.has(module)) log.error({ event: 'module-refused', module }, why)
      told.add(module)
    }
  }
  node.job({ everyMs: LOOK_MS }, look)

  /** Also those of blocks that it has not executed: a rebuild needs them. */
  const absent = () =>
    (state().chain.votes.modules?.agreed ?? [])
      .map(({ module }) => module)
      .filter((module) => !applications.modules.has(module) && !applications.failed.has(module))
  const fetch = (module: Hash) =>
    applications.fetchUnlessLoaded(module, async () => {
      if (jobs.isStopped) return
      await fetchModule(module, { config, tls: identity.tls, trust: notices.trust, peers: peers(), log }).catch(
        (error) => log.warn({ event: 'module-refused', module }, messageOf(error)),
      )
      await look()
    })
  const backoff = new Backoff(PAUSES)
  node.job({ everyMs: LOOK_MS }, async () => {
    for (const module of absent()) await fetch(module)
    if (absent().length > 0) return backoff.next()
    backoff.reset()
    return LOOK_MS
  })

  const needed = () =>
    nextApplication(state().chain, applications) === null ? lackedModule(state().chain, applications) : null
  const lastTry = node.job({ everyMs: 0, firstMs: 'rest' }, async (): Promise<'rest'> => {
    const lacked = needed()
    if (lacked !== null) await fetch(lacked.module)
    if (jobs.isStopped) return 'rest'
    if (lacked !== null && !applications.modules.has(lacked.module)) node.fail(applications.lacking(lacked))
    else node.enqueue({ kind: 'execute' })
    return 'rest'
  })
  node.onEvent('executed', () => {
    const lacked = needed()
    // A node that catches up reaches the height before it has asked. A master must not keep its cluster waiting.
    if (lacked !== null && isLeading(state())) node.fail(applications.lacking(lacked))
    else if (lacked !== null) lastTry.wake()
  })
  node.alert('application-missing', () => {
    const lacked = lackedModule(state().chain, applications)
    if (lacked === null) return null
    const { message, remedy } = applications.lacking(lacked)
    return `${message}. It is not elected, and stops in ${lacked.from - 1 - state().chain.tip.height} blocks: ${remedy}`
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
  const why = `the application has changed since the last start, from ${noted ?? 'the built-in one'} to ${hash ?? 'the built-in one'}. If its results differ, this node is quarantined, and with a third of the members the chain stalls. Change a module by vote: baton application vote`
  log.warn({ event: 'application-not-agreed', module: hash }, why)
}
