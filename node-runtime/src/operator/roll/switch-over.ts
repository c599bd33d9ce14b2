/** The one planned switchover of a rolling restart, and the arbiter's word for nodes that cannot tell whether they can stop. */

import { randomUUID } from 'node:crypto'
import { BatonError } from '@baton/shared/base/errors'
import type { AuthorityClient } from '../../client/authority-client.ts'

/** These pass by themselves, or when another operator has acted. */
const PASSING = ['UNREACHABLE', 'BUSY', 'STALE_VERSION', 'SETTLING', 'NOT_ELECTABLE', 'PAUSED', 'STARTUP_GRACE']

/** The result of `ask`, or the message of an error that is worth waiting for. */
export async function orPassingError(ask: () => Promise<string | null>): Promise<string | null> {
  try {
    return await ask()
  } catch (error) {
    if (error instanceof BatonError && PASSING.includes(error.code)) return error.message
    throw error
  }
}

/** Each call returns why no switchover is possible now, or null when it is under way. One whose answer was lost is not made twice. */
export function switchOver(client: AuthorityClient, cluster: string, why: string): () => Promise<string | null> {
  const id = randomUUID()
  return () =>
    orPassingError(async () => {
      const { state } = await client.status(cluster)
      if (state === null) return 'the arbiter knows no master'
      const { switchover: planned, version } = state
      if (planned?.id === id) return null
      if (planned) return `${planned.by} has planned a switchover (${planned.why}), which this one would replace`
      const { switchover } = await client.explain(cluster)
      if (switchover.to === null) return switchover.why
      const fields = { id, to: switchover.to, at: 0, clock: Date.now() }
      await client.operate(cluster, 'switchover', { ...fields, why, dryRun: false, against: version })
      return null
    })
}
