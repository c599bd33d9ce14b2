/** `baton restore freeze` (RG8). */

import type { OperationOptions } from './commands.ts'
import { connectAndPerform } from './perform.ts'

export async function freeze(cluster: string, options: OperationOptions): Promise<void> {
  const danger = `The registry of ${cluster} will be frozen: the master continues, but no other node can take over until every node has answered.`
  await connectAndPerform(options, { name: 'freeze', cluster, danger })
}
