/** Loads the application of a node: the built-in one, or the module that the configuration names. No other file of the daemon knows the built-in ledger. */

import { pathToFileURL } from 'node:url'
import { BatonError, messageOf } from '@baton/shared/base/errors'
import type { Application, StateView } from '@baton/shared/core/chain/application'
import { type Demands, PLAIN_DEMANDS } from '@baton/shared/core/chain/transactions/demands'
import { RECORDS_AND_TRANSFERS, RecordsAndTransfers } from '@baton/shared/core/ledger/built-in/records-and-transfers'
import { ownedDemands } from '@baton/shared/core/ledger/owned/demands'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { APPLICATION_INTERFACE, type ApplicationModule } from '../../../setup/application-module.ts'
import type { NodeConfig } from '../../../setup/config/types.ts'
import { withMethods } from './with-methods.ts'

const METHODS = ['check', 'execute', 'query'] as const

/** @throws BatonError APPLICATION_INVALID when the module cannot be loaded, fails, has a wrong interface, or is not the one of genesis */
export async function loadApplication({
  genesis,
  applicationFile,
}: Pick<NodeConfig, 'genesis' | 'applicationFile'>): Promise<Application> {
  const builtIn = () => new RecordsAndTransfers(genesis)
  const application = applicationFile === null ? builtIn() : await loaded(applicationFile, { genesis, builtIn })
  if (application.name === genesis.application) return application
  const runs = applicationFile === null ? `the built-in application, ${RECORDS_AND_TRANSFERS}` : applicationFile
  throw invalid(
    `the network runs the application "${genesis.application}", but ${runs} is "${application.name}"`,
    'set `application` to the module of that application: application = "./FILE.js"',
  )
}

/** A module that wraps the built-in ledger has its layout of the state, and so its members and proposals. */
export function mempoolDemands(application: Application, genesis: Genesis, tip: () => StateView): Demands {
  return application.snapshot === new RecordsAndTransfers(genesis).snapshot ? ownedDemands(genesis, tip) : PLAIN_DEMANDS
}

async function loaded(file: string, context: Parameters<ApplicationModule['create']>[0]): Promise<Application> {
  let module: { readonly default?: unknown }
  try {
    module = await import(pathToFileURL(file).href)
  } catch (error) {
    throw invalid(`the application ${file} cannot be loaded: ${messageOf(error)}`, 'correct the module', error)
  }
  const made = module.default as Partial<ApplicationModule> | null | undefined
  if (typeof made !== 'object' || made === null || typeof made.create !== 'function') {
    throw invalid(
      `${file} has no application as its default export`,
      `export default { interface: ${APPLICATION_INTERFACE}, create: (context) => application }`,
    )
  }
  if (made.interface !== APPLICATION_INTERFACE) {
    throw invalid(
      `${file} needs version ${String(made.interface)} of the application interface, but this node has version ${APPLICATION_INTERFACE}`,
      Number(made.interface) > APPLICATION_INTERFACE
        ? 'upgrade Baton on this host'
        : 'install a newer version of the application',
    )
  }
  let application: unknown
  try {
    application = await made.create(context)
  } catch (error) {
    throw invalid(`the application ${file} could not be created: ${messageOf(error)}`, 'correct the module', error)
  }
  const wrong = shapeProblem(application)
  if (wrong !== null) throw invalid(`${file} does not create an application: ${wrong}`, 'correct the module')
  return withLedgerReaders(application as Application, context.builtIn())
}

/** LE34: a module with the layout of the built-in ledger stores nothing that this ledger cannot read, also if it does not pass `canRead` on. */
function withLedgerReaders(application: Application, ledger: Application): Application {
  if (application.snapshot !== ledger.snapshot) return application
  const canRead: Application['canRead'] = (key, value) =>
    ledger.canRead!(key, value) && (application.canRead?.(key, value) ?? true)
  return withMethods(application, { canRead })
}

function shapeProblem(value: unknown): string | null {
  if (typeof value !== 'object' || value === null) return `it is ${value === null ? 'null' : typeof value}`
  const application = value as Record<string, unknown>
  for (const name of ['name', 'snapshot']) {
    if (typeof application[name] !== 'string' || application[name] === '') return `it has no ${name}`
  }
  const absent = METHODS.find((name) => typeof application[name] !== 'function')
  return absent === undefined ? null : `it has no method ${absent}`
}

function invalid(message: string, remedy: string, cause?: unknown): BatonError {
  return new BatonError('APPLICATION_INVALID', message, { remedy, cause })
}
