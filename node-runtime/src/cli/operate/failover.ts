import { randomUUID } from 'node:crypto'
import { connected } from '../operator-connection.ts'
import { awaitSwitch } from './await-switch.ts'
import type { Options } from './commands.ts'
import { founded, masterOf } from './current-master.ts'
import { perform } from './perform.ts'

/** A forced switch (RG9): orders the replacement of the master, and bars it. */
export async function failover(cluster: string, options: Options['failover']): Promise<void> {
  await connected({ cluster }, options, async ({ client }) => {
    const { state: before } = await founded(client, cluster)
    const { master } = before
    const danger = `${master} will be replaced as soon as another node can take over, and stays quarantined until it is verified or cleared.`
    const fields = { id: randomUUID(), node: master }
    const done = await perform(client, { name: 'order', cluster, fields, danger, seen: masterOf }, options)
    if (done !== null && options.wait !== false) await awaitSwitch(client, cluster, before, options)
  })
}
