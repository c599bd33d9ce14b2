/** `baton restore`: for a cluster whose registry is an old copy. */

import { randomUUID } from 'node:crypto'
import { BatonError } from '@baton/shared/base/errors'
import { connected } from '../operator-connection.ts'
import type { OperationOptions, Options } from './commands.ts'
import { connectAndPerform, perform } from './perform.ts'

/** RG8. */
export async function freeze(cluster: string, options: OperationOptions): Promise<void> {
  const danger = `The registry of ${cluster} will be frozen: the master continues, but no other node can take over until the generation is raised.`
  await connectAndPerform(options, { name: 'freeze', cluster, danger })
}

/** RG8. */
export async function raiseGeneration(cluster: string, options: Options['restore']['raiseGeneration']): Promise<void> {
  await connected(options, async ({ client }) => {
    const { state, nextGeneration } = await client.status(cluster)
    const generation = options.to ?? nextGeneration ?? (state === null ? null : state.generation + 1)
    if (generation === null) {
      throw new BatonError('BAD_REQUEST', 'the registry is empty, so it cannot number the next generation', {
        remedy: 'give --to N, higher than every generation that `baton status` shows',
      })
    }
    const danger = `Generation ${generation} voids the recorded master and sync set: no node can take over until all have shown what they have stored.`
    const orders = (options.order ?? []).map((node) => {
      return { id: randomUUID(), node, cause: 'operator', why: options.reason ?? 'repeated in a restore' }
    })
    const fields = { generation, bars: options.bar ?? [], orders }
    await perform(client, { name: 'raise-generation', cluster, fields, danger }, options)
  })
}

/** RG8. */
export async function acceptIncomplete(cluster: string, options: OperationOptions): Promise<void> {
  const danger = `The restore of ${cluster} will ignore nodes that have not shown what they have stored: fence them first. If the sync set has one of them, the next master must recover before it votes.`
  await connectAndPerform(options, { name: 'accept-incomplete-restore', cluster, danger })
}
