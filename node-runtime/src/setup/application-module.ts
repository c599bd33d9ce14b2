/**
 * `@baton/node/application`: the default export of a module, and helpers that a bundler copies into it. All nodes of a network run the same application, which genesis names.
 *
 * ```ts
 * import type { ApplicationModule } from '@baton/node/application'
 * export default { interface: 1, create: ({ builtIn }) => builtIn() } satisfies ApplicationModule
 * ```
 */

import type { Hash, PublicKey } from '@baton/shared/base/ids'
import type {
  Acceptance,
  Application,
  ArgumentKind,
  ArgumentType,
  CallOutcome,
  OwnAction,
  StateView,
} from '@baton/shared/core/chain/application'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'

export type * from '@baton/shared/core/chain/application'
export type { Argument, Arguments } from '@baton/shared/core/chain/transactions/actions'
export type { Receipt, Transaction } from '@baton/shared/core/chain/types'
export type { Genesis } from '@baton/shared/formats/genesis/genesis'

/** Version of the interface between node and application, raised by each breaking change. */
export const APPLICATION_INTERFACE = 1

/** Declared as a class, so that the compiler knows that a spread loses its methods. */
declare class BuiltInLedger implements Application {
  readonly name: string
  readonly snapshot: string
  readonly actions?: Required<Application>['actions']
  accept(...given: Parameters<Required<Application>['accept']>): Acceptance
  canRead(key: string, value: Uint8Array): boolean
  check(...given: Parameters<Application['check']>): ReturnType<Application['check']>
  execute(...given: Parameters<Application['execute']>): ReturnType<Application['execute']>
  query(...given: Parameters<Application['query']>): ReturnType<Application['query']>
}

export interface ApplicationContext {
  readonly genesis: Genesis
  /** Creates the default application, so that a module can extend it. */
  readonly builtIn: () => BuiltInLedger
}

export interface ApplicationModule {
  readonly interface: typeof APPLICATION_INTERFACE
  /** Called once, when the node loads the module. */
  create(context: ApplicationContext): Application | Promise<Application>
}

/** The built-in ledger with some properties replaced or added. */
export function extend(ledger: BuiltInLedger, changes: Partial<Application>): Application {
  return {
    name: ledger.name,
    snapshot: ledger.snapshot,
    accept: (...given) => ledger.accept(...given),
    check: (...given) => ledger.check(...given),
    execute: (...given) => ledger.execute(...given),
    query: (...given) => ledger.query(...given),
    ...changes,
  }
}

type ValueOf<Type> = Type extends `${infer Given}?`
  ? ValueOf<Given> | undefined
  : Type extends `${infer Item}[]`
    ? readonly ValueOf<Item>[]
    : { text: string; integer: number; count: number; flag: boolean; account: PublicKey; hash: Hash }[Type &
        ArgumentKind]

/** Gives `execute` the types of the declared arguments, which the chain has checked by then. */
export function defineAction<const Declared extends Readonly<Record<string, ArgumentType>>>(action: {
  readonly arguments: Declared
  execute(
    given: { readonly [Name in keyof Declared]: ValueOf<Declared[Name]> },
    context: Parameters<OwnAction['execute']>[1],
    view: StateView,
  ): CallOutcome
}): OwnAction {
  return action as unknown as OwnAction
}
