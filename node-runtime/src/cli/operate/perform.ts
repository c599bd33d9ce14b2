/** One operation of an operator (CLI9): a dry run, a confirmation if the operation is dangerous, then the operation itself. */

import { BatonError } from '@baton/shared/base/errors'
import type { OperatorAction } from '@baton/shared/core/mastership/registry/messages'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import type { AuthorityClient, OperationAnswer } from '../../client/authority-client.ts'
import { printJson, printLines, printWarning } from '../../platform/program/command-io.ts'
import { confirm } from '../../platform/program/confirm.ts'
import { connected } from '../operator-connection.ts'
import type { OperationOptions } from './commands.ts'

export interface Operation {
  readonly name: OperatorAction['act']
  readonly cluster: string
  readonly fields?: Readonly<Record<string, unknown>>
  /** The consequence, as a sentence. If given, a person must confirm the operation. */
  readonly danger?: string
  /** The part of the registry that the decision depends on. If it has changed since the dry run, the operation is not done (RG1). */
  readonly seen?: (state: RegistryView) => unknown
  /** What an operator has recorded before and this operation replaces, in words; null for nothing. It counts as `seen` too. */
  readonly replaces?: (state: RegistryView) => string | null
}

/** The registry may also change in a part that does not matter for this operation: then the operation is repeated with the new version. */
const ATTEMPTS = 5

/** Prints the answer of the authority. Returns null for a dry run. @throws BatonError of the authority; BAD_REQUEST when not confirmed */
export async function perform(
  client: AuthorityClient,
  operation: Operation,
  options: OperationOptions,
): Promise<OperationAnswer | null> {
  const { name, cluster, fields = {}, danger, replaces } = operation
  const seen = replaces
    ? (state: RegistryView) => JSON.stringify([operation.seen?.(state), replaces(state)])
    : operation.seen
  const why = options.reason ?? `baton ${name}`
  const before = seen === undefined ? null : (await client.status(cluster)).state
  const would = await client.operate(cluster, name, { ...fields, why, dryRun: true })
  const replaced = before === null || would.state?.version === before.version ? null : (replaces?.(before) ?? null)
  if (replaced !== null) printWarning(`this replaces ${replaced}`, options)
  if (danger !== undefined) process.stderr.write(`${danger}\n`)
  if (options.dryRun === true) {
    report(would, true, options)
    return null
  }
  if (danger !== undefined) await confirm(cluster, options.yes)
  for (let attempt = 1; ; attempt += 1) {
    const now = seen === undefined ? null : (await client.status(cluster)).state
    if (before !== null && now !== null && seen?.(now) !== seen?.(before)) {
      throw new BatonError(
        'STALE_VERSION',
        `the registry of ${cluster} changed after you looked at it: nothing was done`,
        {
          remedy: `check again with \`baton explain ${cluster}\`, then repeat the command`,
        },
      )
    }
    try {
      const against = now === null ? {} : { against: now.version }
      const done = await client.operate(cluster, name, { ...fields, why, dryRun: false, ...against })
      report(done, false, options)
      return done
    } catch (error) {
      if (!(error instanceof BatonError) || error.code !== 'STALE_VERSION' || attempt === ATTEMPTS) throw error
    }
  }
}

/** For an operation that needs nothing from the registry or the token. */
export async function connectAndPerform(options: OperationOptions, operation: Operation): Promise<void> {
  await connected(operation, options, async ({ client }) => void (await perform(client, operation, options)))
}

function report({ state, events }: OperationAnswer, dryRun: boolean, { json }: OperationOptions): void {
  if (json === true) {
    printJson({ dryRun, events, state })
    return
  }
  for (const { event, who, why } of events) printLines(`${dryRun ? 'dry run: ' : ''}${event} (${who}: ${why})`)
  if (state === null) return
  const { cluster, master, syncSet, bars, frozen } = state
  if (typeof frozen === 'string') {
    // The recorded master and sync set are void while the registry is frozen (RG8).
    printLines(
      `the registry is frozen, so no other node can take over: ${frozen}. What to do: baton explain ${cluster}`,
    )
    return
  }
  const barred = bars.length === 0 ? '' : `, barred ${bars.join(', ')}`
  printLines(`master ${master}, sync set ${syncSet.join(', ')}${barred}`)
}
