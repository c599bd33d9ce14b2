/** `baton pause`, `resume`, `recovery …` and `restore …`: decisions of operators that the registry stores. */
import { randomUUID } from 'node:crypto'
import { BatonError } from '@baton/shared/errors'
import { parseDuration } from '../duration.ts'
import { connected } from '../operator-connection.ts'
import { type Act, type ActOptions, perform } from './perform.ts'

export interface PauseOptions extends ActOptions {
  readonly for: string
}

export interface RaiseOptions extends ActOptions {
  readonly to?: number
  readonly bar?: readonly string[]
  readonly order?: readonly string[]
}

async function act(options: ActOptions, asked: Act): Promise<void> {
  await connected(options, async ({ client }) => void (await perform(client, asked, options)))
}

/** RG10. */
export async function pause(cluster: string, options: PauseOptions): Promise<void> {
  await act(options, { name: 'pause', cluster, fields: { forMs: parseDuration('--for', options.for) } })
}

export async function resume(cluster: string, options: ActOptions): Promise<void> {
  await act(options, { name: 'resume', cluster })
}

/** RG6. */
export async function confirmFenced(cluster: string, options: ActOptions): Promise<void> {
  const danger = `You confirm that no host of the old sync set of ${cluster} can still sign. If one can, it may contradict the cluster.`
  await act(options, { name: 'confirm-fenced', cluster, danger })
}

/** RG6. */
export async function allowDataLoss(node: string, options: ActOptions): Promise<void> {
  await connected(options, async ({ client, operator }) => {
    const danger = `${node} may take over once. Records that it lacks are lost, and the cluster does not vote until it has recovered.`
    const { cluster } = operator
    await perform(client, { name: 'allow-data-loss', cluster, fields: { node }, danger }, options)
  })
}

/** RC4. */
export async function endRecovery(cluster: string, options: ActOptions): Promise<void> {
  const danger = `${cluster} will vote at once, although not all clusters know its new master. If the old one still runs, votes may conflict.`
  await act(options, { name: 'end-recovery', cluster, danger })
}

/** RG8. */
export async function freeze(cluster: string, options: ActOptions): Promise<void> {
  const danger = `The registry of ${cluster} will be frozen: the master continues, but no other node can take over until the generation is raised.`
  await act(options, { name: 'freeze', cluster, danger })
}

/** RG8. */
export async function raiseGeneration(cluster: string, options: RaiseOptions): Promise<void> {
  await connected(options, async ({ client }) => {
    const { state } = await client.status(cluster)
    const generation = options.to ?? (state === null ? null : state.generation + 1)
    if (generation === null) {
      throw new BatonError('BAD_REQUEST', 'the registry is empty, so it cannot number the next generation', {
        remedy: 'give --to N, higher than every generation that `baton status` shows',
      })
    }
    const danger = `Generation ${generation} voids the recorded master and sync set: no node can take over until all have shown their records.`
    const orders = (options.order ?? []).map((node) => {
      return { id: randomUUID(), node, cause: 'operator', why: options.reason ?? 'repeated in a restore' }
    })
    const fields = { generation, bars: options.bar ?? [], orders }
    await perform(client, { name: 'raise-generation', cluster, fields, danger }, options)
  })
}

/** RG8. */
export async function acceptIncomplete(cluster: string, options: ActOptions): Promise<void> {
  const danger = `The restore of ${cluster} will ignore nodes that have not shown their records. The next master must recover before it votes.`
  await act(options, { name: 'accept-incomplete-restore', cluster, danger })
}
