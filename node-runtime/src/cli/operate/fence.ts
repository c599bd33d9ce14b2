/** `baton fence` (RG6, RG13). */

import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import { connected } from '../operator-connection.ts'
import type { OperationOptions } from './commands.ts'
import { lookUntil } from './look-until.ts'
import { perform } from './perform.ts'

/** A host that has just gone off still counts as heard, so the command waits for its silence. */
export async function fence(nodes: readonly string[], options: OperationOptions): Promise<void> {
  await connected({ node: nodes[0]! }, options, async ({ client, operator: { cluster } }) => {
    let running: string | undefined
    const isOff = await lookUntil(2 * LIMITS.standbySilentMs, async () => {
      const heard = (await client.status(cluster)).heard.filter(({ node }) => nodes.includes(node))
      running = heard.find(
        (one) => one.session === 'open' && (one.reportAgeMs ?? Infinity) < LIMITS.standbySilentMs,
      )?.node
      return running === undefined || null
    })
    if (isOff === null) {
      throw new BatonError('BAD_REQUEST', `${running} still reports to the arbiter: nothing was done`, {
        remedy: `switch its host off, or leave it out. If it has lost its disk, run \`baton recovery continue ${cluster}\``,
      })
    }
    const danger = `You state that no process of ${nodes.join(', ')} runs. If one does, it may contradict the votes of ${cluster}.`
    await perform(client, { name: 'fence', cluster, fields: { nodes }, danger }, options)
  })
}
