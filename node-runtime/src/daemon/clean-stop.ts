import { isLeading } from '@baton/shared/core/node/state'
import type { Node } from './node.ts'

/** How long a clean stop waits for a successor. */
const SUCCESSOR_MS = 3_000
const LOOK_MS = 10

/** Clean stop: the standby becomes master while this node still answers for the old token. EL8 does not delay this switch. */
export async function cleanStop({ state, enqueue, clock: { now } }: Node): Promise<void> {
  enqueue({ kind: 'resign', to: null, leaving: true })
  const until = now() + SUCCESSOR_MS
  while (now() < until) {
    await new Promise((resolve) => setTimeout(resolve, LOOK_MS))
    const { election } = state()
    if (election.role.kind === 'stopped') return
    if (!isLeading(state()) && election.own?.node !== election.config.node) return
  }
}
