import { connected } from '../operator-connection.ts'
import type { OperationOptions } from './commands.ts'
import { perform } from './perform.ts'

/** Lifts the quarantine of a node (RG9), and ends its wait after a failure (PL4). */
export async function clear(node: string, options: OperationOptions): Promise<void> {
  await connected({ node }, options, async ({ client, operator }) => {
    const danger = `${node} can be elected again, even if it is not fixed, or is quarantined and has not verified its results.`
    await perform(client, { name: 'clear', cluster: operator.cluster, fields: { node }, danger }, options)
  })
}
