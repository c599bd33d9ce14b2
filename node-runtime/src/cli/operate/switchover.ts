import { randomUUID } from 'node:crypto'
import { BatonError } from '@baton/shared/base/errors'
import { isoDate } from '@baton/shared/base/iso-date'
import { LIMITS } from '@baton/shared/base/limits'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import type { AuthorityClient } from '../../client/authority-client.ts'
import { parseTime, printTime } from '../duration.ts'
import { connected } from '../operator-connection.ts'
import { awaitSwitch } from './await-switch.ts'
import type { Options } from './commands.ts'
import { founded, masterOf } from './current-master.ts'
import { perform } from './perform.ts'

/** A planned switch: no request fails, and no node is quarantined. @throws BatonError NOT_ELECTABLE, SETTLING, PAUSED … */
export async function switchover(cluster: string, options: Options['switchover']): Promise<void> {
  const now = Date.now()
  const at = options.at === undefined ? 0 : parseTime('--at', options.at, now)
  await connected({ cluster }, options, async ({ client }) => {
    if (options.cancel === true) {
      await perform(client, { name: 'cancel-switchover', cluster }, options)
      return
    }
    const fields = { id: randomUUID(), to: options.to ?? null, at, clock: now }
    if (at !== 0 && at < now - LIMITS.switchoverLateMs) await refusePast(client, cluster, fields)
    const { state: before } = await founded(client, cluster)
    const done = await perform(
      client,
      { name: 'switchover', cluster, fields, seen: masterOf, replaces: planned },
      options,
    )
    if (options.at !== undefined) printTime('--at', 'the switch is due at', at, options)
    if (done?.state?.switchover?.due === true && options.wait !== false) {
      await awaitSwitch(client, cluster, before, options)
    }
  })
}

function planned({ switchover }: RegistryView): string | null {
  if (!switchover) return null
  return `the switchover that ${switchover.by} has planned for ${isoDate(switchover.at)} (${JSON.stringify(switchover.why)})`
}

/** The arbiter refuses a time in the past and names both clocks. One that cannot be reached says nothing. */
async function refusePast(
  client: AuthorityClient,
  cluster: string,
  fields: { at: number; clock: number },
): Promise<never> {
  try {
    await client.operate(cluster, 'switchover', { ...fields, why: 'baton switchover', dryRun: true })
  } catch (error) {
    if (error instanceof BatonError && error.code === 'BAD_REQUEST') throw error
  }
  const [at, clock] = [fields.at, fields.clock].map((time) => isoDate(time))
  throw new BatonError('BAD_REQUEST', `--at ${at} has passed: the clock of this host says ${clock}`, {
    remedy: 'give a time in the future, or leave out --at to switch now',
  })
}
