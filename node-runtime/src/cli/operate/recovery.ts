/** `baton recovery`: for a cluster that has lost its master and its standby, or has restarted without one of them. */

import { connected } from '../operator-connection.ts'
import type { OperationOptions } from './commands.ts'
import { withAllBlocks } from './continue-without.ts'
import { founded } from './current-master.ts'
import { inventoryLines, inventoryOf } from './known-sources.ts'
import { connectAndPerform, perform } from './perform.ts'

/** RG6. */
export async function confirmFenced(cluster: string, options: OperationOptions): Promise<void> {
  const danger = `You confirm that no lost host of the sync set of ${cluster} can still sign. If one can, it may contradict the cluster.`
  await connectAndPerform(options, { name: 'confirm-fenced', cluster, danger })
}

/** RG6. */
export async function allowDataLoss(node: string, options: OperationOptions): Promise<void> {
  await connected({ node }, options, async ({ client, operator }) => {
    const danger = `${node} may take over once. Log entries that it lacks are lost, and the cluster does not vote until it has recovered.`
    const { cluster } = operator
    await perform(client, { name: 'allow-data-loss', cluster, fields: { node }, danger }, options)
  })
}

/** RC4. */
export async function endRecovery(cluster: string, options: OperationOptions): Promise<void> {
  const danger = `${cluster} will vote at once, although not all clusters know its new master. If the old one still runs, or the new one lacks a log or has an old disk, votes may conflict.`
  await connected({ cluster }, options, async ({ client }) => {
    const { state } = await founded(client, cluster)
    await withAllBlocks(client, state, options)
    const lines = inventoryLines(await inventoryOf(client, cluster))
    await perform(client, { name: 'end-recovery', cluster, danger: `${lines}\n${danger}` }, options)
  })
}
