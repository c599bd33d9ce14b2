/** ID13: the options that follow from the context, and from the key of an owner. */
import { existsSync } from 'node:fs'
import type { OwnerKeyOptions } from '../setup/identity/owner-signer.ts'
import type { Implied } from './implied-options.ts'

const context = async () => (await import('../client/command-context.ts')).commandContext()

export const BY_CONTEXT: readonly Implied[] = [
  {
    option: '--genesis',
    from: 'the context',
    applies: (_, { defaultValue }) => defaultValue !== undefined,
    // A context that the user has named for this shell comes before a file that happens to be here.
    value: async () =>
      existsSync('genesis.json') && !process.env.BATON_CONTEXT ? undefined : (await context()).genesisFile,
  },
  {
    option: '--authority-url',
    from: '$BATON_AUTHORITY_URL, or the context',
    // A new network has a control plane of its own.
    applies: (command, { mandatory }) => mandatory && command.name() !== 'assemble',
    value: async () => process.env.BATON_AUTHORITY_URL || (await context()).authorityUrl,
  },
  {
    option: '--cluster',
    from: 'that of the owner key',
    // The new key of `take-over` belongs to no cluster yet, and `member create` makes one.
    applies: (command, { mandatory }) => mandatory && command.options.some(({ long }) => long === '--owner-changes'),
    value: async (given) =>
      (await import('./owner/own-cluster.ts')).ownCluster(given as unknown as OwnerKeyOptions & { genesis: string }),
  },
]
