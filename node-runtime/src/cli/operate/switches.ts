/** `baton switchover`, `failover`, `evict` and `clear`: change the master, and the nodes that may be elected. */
import { randomUUID } from 'node:crypto'
import { BatonError } from '@baton/shared/errors'
import { LIMITS } from '@baton/shared/limits'
import type { RegistryView } from '@baton/shared/protocol/registry-view'
import type { AuthorityClient } from '../../client/authority-client.ts'
import { parseTime } from '../duration.ts'
import { connected } from '../operator-connection.ts'
import { awaitSwitch } from './await-switch.ts'
import { type ActOptions, perform } from './perform.ts'

export interface SwitchOptions extends ActOptions {
  readonly to?: string
  readonly at?: string
  readonly cancel?: boolean
  readonly wait?: boolean
}

/** A planned switch: no request fails, and no node is barred. @throws BatonError NOT_ELECTABLE, SETTLING, PAUSED … */
export async function switchover(cluster: string, options: SwitchOptions): Promise<void> {
  const now = Date.now()
  const at = options.at === undefined ? 0 : parseTime('--at', options.at, now)
  await connected(options, async ({ client }) => {
    if (options.cancel === true) {
      await perform(client, { name: 'cancel-switchover', cluster }, options)
      return
    }
    const fields = { id: randomUUID(), to: options.to ?? null, at, clock: now }
    if (at !== 0 && at < now - LIMITS.switchoverLateMs) await refusePast(client, cluster, fields)
    const before = await founded(client, cluster)
    const done = await perform(client, { name: 'switchover', cluster, fields, seen: masterOf }, options)
    if (done?.state?.switchover?.due === true && options.wait !== false) {
      await awaitSwitch(client, cluster, before, options)
    }
  })
}

/**
 * The arbiter refuses a time in the past and names both clocks. One of an earlier version would switch at once, and one that cannot be reached says
 * nothing.
 */
async function refusePast(
  client: AuthorityClient,
  cluster: string,
  fields: { at: number; clock: number },
): Promise<never> {
  try {
    await client.act(cluster, 'switchover', { ...fields, why: 'baton switchover', dryRun: true })
  } catch (error) {
    if (error instanceof BatonError && error.code === 'BAD_REQUEST') throw error
  }
  const [at, clock] = [fields.at, fields.clock].map((time) => new Date(time).toISOString())
  throw new BatonError('BAD_REQUEST', `--at ${at} has passed: the clock of this host says ${clock}`, {
    remedy: 'give a time in the future, or leave out --at to switch now',
  })
}

/** A forced switch (RG9): orders the replacement of the master, and bars it. */
export async function failover(cluster: string, options: SwitchOptions): Promise<void> {
  await connected(options, async ({ client }) => {
    const before = await founded(client, cluster)
    const { master } = before
    const danger = `${master} will be replaced as soon as another node can take over, and stays barred until it is verified or cleared.`
    const fields = { id: randomUUID(), node: master }
    const done = await perform(client, { name: 'order', cluster, fields, danger, seen: masterOf }, options)
    if (done !== null && options.wait !== false) await awaitSwitch(client, cluster, before, options)
  })
}

/** Removes a node from the sync set and bars it until an operator clears it (RG9). */
export async function evict(node: string, options: ActOptions): Promise<void> {
  await connected(options, async ({ client, operator }) => {
    const { cluster } = operator
    const { master } = await founded(client, cluster)
    const switches = node === master ? ' It is the master, so another node takes over first.' : ''
    const danger = `${node} stays barred until it is cleared, and leaves the sync set once it can be replaced or its process ends.${switches}`
    const fields = { id: randomUUID(), node }
    await perform(client, { name: 'evict', cluster, fields, danger, seen: masterOf }, options)
  })
}

/** Lifts the bar on a node (RG9). */
export async function clear(node: string, options: ActOptions): Promise<void> {
  await connected(options, async ({ client, operator }) => {
    const danger = `${node} can be elected again, even if it has not verified its results.`
    await perform(client, { name: 'clear', cluster: operator.cluster, fields: { node }, danger }, options)
  })
}

const masterOf = ({ generation, epoch, master }: RegistryView): string => `${generation}.${epoch} ${master}`

async function founded(client: AuthorityClient, cluster: string): Promise<RegistryView> {
  const { state } = await client.status(cluster)
  if (state !== null) return state
  throw new BatonError('NOT_ELECTABLE', `${cluster} has no master yet: the founder named in genesis has not registered`)
}
