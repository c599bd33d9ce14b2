/** Loads the application of a node: the built-in one, or the module that the configuration names. No other file of the daemon knows the built-in ledger. */

import { pathToFileURL } from 'node:url'
import { BatonError, messageOf } from '@baton/shared/base/errors'
import type { Application, OwnAction, StateView } from '@baton/shared/core/chain/application'
import { isArgumentType } from '@baton/shared/core/chain/execution/calls'
import { CALL_NAME } from '@baton/shared/core/chain/transactions/actions'
import { type Demands, PLAIN_DEMANDS } from '@baton/shared/core/chain/transactions/demands'
import type { TransactionPart } from '@baton/shared/core/chain/types'
import { RECORDS_AND_TRANSFERS, RecordsAndTransfers } from '@baton/shared/core/ledger/built-in/records-and-transfers'
import { ownedDemands } from '@baton/shared/core/ledger/owned/demands'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { TIMED_OUT, withinMs } from '../../../platform/program/time-limit.ts'
import { shellWord } from '../../../platform/text/shell-word.ts'
import { APPLICATION_INTERFACE, type ApplicationModule } from '../../../setup/application-module.ts'
import type { NodeConfig } from '../../../setup/config/types.ts'
import type { ModuleFile } from './module-file.ts'
import { importModule } from './module-file.ts'
import type { RunAnew } from './run-anew.ts'
import { installSeal, leaveSeal, sealed } from './sealed.ts'
import { LOAD, tooSlow, withinLoadTime } from './trial-import.ts'
import { withEachCall, withMethods } from './with-methods.ts'

const METHODS = ['check', 'execute', 'query'] as const

/**
 * The application that a configuration names, as it is: its module can import others, and nothing is sealed.
 * @throws BatonError APPLICATION_INVALID when the module cannot be loaded, fails, has a wrong interface, or is not the one of genesis
 */
export async function loadApplication(
  { genesis, applicationFile: file }: Pick<NodeConfig, 'genesis' | 'applicationFile'>,
  run: RunAnew = () => import(pathToFileURL(file!).href),
): Promise<Application> {
  if (file === null)
    return ofGenesis(new RecordsAndTransfers(genesis), genesis, `the built-in application, ${RECORDS_AND_TRANSFERS}`)
  const module = await imported(file, run)
  return ofGenesis(await created(module, file, genesis), genesis, file)
}

/** A module on which members agree. @throws BatonError APPLICATION_INVALID */
export async function loadModule(module: ModuleFile, genesis: Genesis): Promise<Application> {
  const application = await sealedApplication(await exportOf(module), module.file, genesis)
  return ofGenesis(
    application,
    genesis,
    module.file,
    `every module of this network must have the name "${genesis.application}"`,
  )
}

/** @throws BatonError APPLICATION_INVALID */
export function exportOf(module: ModuleFile): Promise<unknown> {
  return imported(module.file, () => importModule(module), bundling(module))
}

/** Members agree on the hash of the JavaScript that runs, so no node compiles or bundles. */
function bundling({ file, bytes }: ModuleFile): string | undefined {
  const isTypeScript = /\.[cm]?tsx?$/.test(file)
  if (!isTypeScript && !/\bfrom ?['"](?!node:)/.test(Buffer.from(bytes).toString())) return undefined
  const out = file.replace(/\.\w+$|$/, isTypeScript ? '.mjs' : '.bundle.mjs')
  const command = `npx esbuild ${shellWord(file)} --bundle --format=esm --platform=node --outfile=${shellWord(out)}`
  return `a module is one JavaScript file${isTypeScript ? ', and this is TypeScript' : ''}. Make it with this command, and name its output: ${command}`
}

/** LE39. @param exported the default export of a module @throws BatonError APPLICATION_INVALID */
export async function sealedApplication(exported: unknown, file: string, genesis: Genesis): Promise<Application> {
  installSeal()
  return withEachCall(await created(exported, file, genesis, sealed), sealed)
}

function ofGenesis(
  application: Application,
  genesis: Genesis,
  what: string,
  remedy = 'set `application` to the module of that application: application = "./FILE.js"',
): Application {
  if (application.name === genesis.application) return application
  throw invalid(
    `the network runs the application "${genesis.application}", but ${what} is "${application.name}"`,
    remedy,
  )
}

/** A module that wraps the built-in ledger has its layout of the state, and so its members and proposals. */
export function mempoolDemands(application: Application, genesis: Genesis, tip: () => StateView): Demands {
  return application.snapshot === new RecordsAndTransfers(genesis).snapshot ? ownedDemands(genesis, tip) : PLAIN_DEMANDS
}

async function imported(file: string, load: RunAnew, remedy = 'correct the module'): Promise<unknown> {
  try {
    return (await load()).default
  } catch (error) {
    throw invalid(`the application ${file} cannot be loaded: ${messageOf(error)}`, remedy, error)
  }
}

async function created(
  exported: unknown,
  file: string,
  genesis: Genesis,
  around = <Result>(run: () => Result) => run(),
): Promise<Application> {
  const context = { genesis, builtIn: () => new RecordsAndTransfers(genesis) }
  const made = exported as Partial<ApplicationModule> | null | undefined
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
    const creating = withinMs(LOAD.ms, () => around(() => made.create!(context)))
    leaveSeal()
    if (creating === TIMED_OUT) throw tooSlow()
    application = await withinLoadTime(creating)
  } catch (error) {
    throw invalid(`the application ${file} could not be created: ${messageOf(error)}`, 'correct the module', error)
  }
  const wrong = shapeProblem(application)
  if (wrong !== null) {
    const isSpread =
      Object(application).snapshot === context.builtIn().snapshot &&
      METHODS.some((name) => !(name in Object(application)))
    const extend =
      'a spread of builtIn() loses its methods: use extend(builtIn(), { … }) of @baton/node/application, or pass each method on'
    throw invalid(`${file} does not create an application: ${wrong}`, isSpread ? extend : 'correct the module')
  }
  return withLedgerReaders(withOwnActions(application as Application), context.builtIn())
}

/**
 * LE36: a master executes a transaction several times, and other nodes once. So each call gets its own copy of the action: a module that changes it would
 * otherwise make their results differ.
 */
function withOwnActions(application: Application): Application {
  const own = (part: TransactionPart): TransactionPart => ({ ...part, action: copyOf(part.action) })
  return withMethods(application, {
    check: (part, view) => application.check(own(part), view),
    execute: (part, context, view) => application.execute(own(part), context, view),
  })
}

/** Of arrays, plain objects and scalars. `structuredClone` is slow for small values. */
function copyOf<Value>(value: Value): Value {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map(copyOf) as Value
  const copy = { ...value }
  for (const name in copy) copy[name] = copyOf(copy[name])
  return copy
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
  return absent === undefined ? actionsProblem(application.actions) : `it has no method ${absent}`
}

function actionsProblem(actions: unknown): string | null {
  for (const [name, action] of Object.entries<Partial<OwnAction> | null>(Object(actions))) {
    if (typeof action?.execute !== 'function' || typeof action.arguments !== 'object' || action.arguments === null) {
      return `its action ${name} needs \`arguments\` and \`execute\``
    }
    const misnamed = [name, ...Object.keys(action.arguments)].find((one) => !CALL_NAME.test(one))
    if (misnamed !== undefined) return `the name ${misnamed} must have a-z first, then up to 63 letters, digits or -`
    const untyped = Object.entries(action.arguments).find(([, type]) => !isArgumentType(type))
    if (untyped !== undefined) return `the argument ${untyped[0]} of ${name} has the unknown type ${String(untyped[1])}`
  }
  return null
}

function invalid(message: string, remedy: string, cause?: unknown): BatonError {
  return new BatonError('APPLICATION_INVALID', message, { remedy, cause })
}
