import { randomUUID } from 'node:crypto'
import { connected } from '../operator-connection.ts'
import type { OperationOptions } from './commands.ts'
import { founded, masterOf } from './current-master.ts'
import { perform } from './perform.ts'

/** Removes a node from the sync set and bars it until an operator clears it (RG9). */
export async function evict(node: string, options: OperationOptions): Promise<void> {
  await connected({ node }, options, async ({ client, operator }) => {
    const { cluster } = operator
    const { master } = (await founded(client, cluster)).state
    const switches = node === master ? ' It is the master, so another node takes over first.' : ''
    const danger = `${node} stays quarantined until it is cleared, and leaves the sync set once it can be replaced or its process ends.${switches}`
    const fields = { id: randomUUID(), node }
    await perform(client, { name: 'evict', cluster, fields, danger, seen: masterOf }, options)
  })
}
