/** `baton restore`: for a cluster whose registry is an old copy. */

import { randomUUID } from 'node:crypto'
import { BatonError } from '@baton/shared/base/errors'
import type { AuthorityClient } from '../../client/authority-client.ts'
import { printWarning } from '../../platform/program/command-io.ts'
import { connected } from '../operator-connection.ts'
import type { OperationOptions, Options } from './commands.ts'
import { connectAndPerform, perform, report } from './perform.ts'

type Status = Awaited<ReturnType<AuthorityClient['status']>>

/** RG8. */
export async function freeze(cluster: string, options: OperationOptions): Promise<void> {
  const danger = `The registry of ${cluster} will be frozen: the master continues, but no other node can take over until the generation is raised.`
  await connectAndPerform(options, { name: 'freeze', cluster, danger })
}

/** RG8. */
export async function raiseGeneration(cluster: string, options: Options['restore']['raiseGeneration']): Promise<void> {
  await connected({ cluster }, options, async ({ client }) => {
    const orders = (options.order ?? []).map((node) => {
      return { id: randomUUID(), node, cause: 'operator', why: options.reason ?? 'repeated in a restore' }
    })
    const bars = options.bar ?? []
    const before = await client.status(cluster)
    warnOfUnknown(cluster, before, options)
    const raiseTo = async (generation: number) => {
      const danger = `Generation ${generation} voids the recorded master and sync set: no node can take over until all have shown what they have stored.`
      await perform(
        client,
        { name: 'raise-generation', cluster, fields: { generation, bars, orders }, danger },
        options,
      )
    }
    if (options.to !== undefined) return raiseTo(options.to)
    const generation = nextGenerationOf(before)
    await raiseTo(generation).catch(async (error: unknown) => {
      if (!(error instanceof BatonError) || error.code !== 'BAD_REQUEST') throw error
      // RG13: a registry that restores itself takes the same generation, and so does a second operator.
      const now = await client.status(cluster)
      const { state } = now
      const next = nextGenerationOf(now)
      if (next <= generation) throw error
      const reached = `generation ${generation} has turned out to be taken`
      if (options.yes !== true) {
        const remedy = `check with \`baton explain ${cluster}\` whether it still needs this command`
        throw new BatonError('BAD_REQUEST', `${reached}: nothing was done`, { remedy })
      }
      const isRestored = state !== null && now.nextGeneration === undefined && typeof state.frozen !== 'string'
      if (isRestored && orders.length === 0 && bars.every((node) => state.bars.some((one) => one === node))) {
        printWarning(`${reached}, and its restore has ended: nothing is left to do`, options)
        return report({ state, events: [] }, options.dryRun === true, options)
      }
      printWarning(reached, options)
      await raiseTo(next)
    })
  })
}

/** No refusal: an old registry does not know the nodes that have joined since. */
function warnOfUnknown(cluster: string, { state, heard }: Status, options: Options['restore']['raiseGeneration']) {
  const named = [...(options.bar ?? []), ...(options.order ?? [])]
  const known: readonly string[] = [...(state?.members ?? []), ...heard].map(({ node }) => node)
  for (const node of new Set(named.filter((one) => !known.includes(one))))
    printWarning(`the registry of ${cluster} knows no node ${node}: check the name`, options)
}

function nextGenerationOf({ state, nextGeneration }: Status): number {
  if (nextGeneration !== undefined) return nextGeneration
  if (state !== null) return state.generation + 1
  throw new BatonError('BAD_REQUEST', 'the registry is empty, so it cannot number the next generation', {
    remedy: 'give --to N, higher than every generation that `baton status` shows',
  })
}

/** RG8. */
export async function acceptIncomplete(cluster: string, options: OperationOptions): Promise<void> {
  const danger = `The restore of ${cluster} will ignore nodes that have not shown what they have stored: fence them first. If the sync set has one of them, the next master must recover before it votes.`
  await connectAndPerform(options, { name: 'accept-incomplete-restore', cluster, danger })
}
