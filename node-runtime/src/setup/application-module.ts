/**
 * `@baton/node/application`: the default export of a module that the configuration of a node names as its application
 * (`application = "./mine.ts"`). All nodes of a network run the same application, which genesis names.
 *
 * ```ts
 * import type { ApplicationModule } from '@baton/node/application'
 * export default { interface: 1, create: ({ builtIn }) => builtIn() } satisfies ApplicationModule
 * ```
 */
import type { Application } from '@baton/shared/core/chain/application'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'

export type * from '@baton/shared/core/chain/application'
export type { Argument, Arguments } from '@baton/shared/core/chain/transactions/actions'
export type { Receipt, Transaction } from '@baton/shared/core/chain/types'
export type { Genesis } from '@baton/shared/formats/genesis/genesis'

/** Version of the interface between node and application, raised by each breaking change. */
export const APPLICATION_INTERFACE = 1

export interface ApplicationContext {
  readonly genesis: Genesis
  /** Creates the default application, so that a module can extend it. */
  readonly builtIn: () => Application
}

export interface ApplicationModule {
  readonly interface: typeof APPLICATION_INTERFACE
  /** Called once, when the node loads the module. */
  create(context: ApplicationContext): Application | Promise<Application>
}
