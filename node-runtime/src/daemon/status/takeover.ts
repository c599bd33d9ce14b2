/** Remembers how this node has become master, for the first line of `baton status` and of the console. */

import type { Instant } from '@baton/shared/base/ids'
import { heardAsMasterAt } from '@baton/shared/core/mastership/election/detection'
import type { Takeover } from '@baton/shared/insight/overview'
import type { Node } from '../node.ts'

export function watchTakeover({ state, clock, on, onEvent }: Node): () => Takeover | undefined {
  let claimed: (Pick<Takeover, 'from' | 'cause'> & { readonly heardAt: Instant | null }) | null = null
  let done: (() => Takeover) | null = null
  onEvent('claimSent', ({ why }) => {
    const { election } = state()
    const from = election.own?.node ?? election.config.node
    claimed =
      why === 'own' || from === election.config.node ? null : { from, cause: why, heardAt: heardAsMasterAt(election) }
  })
  on('output', (output) => {
    if (output.kind !== 'mastership') return
    done = null
    if (!output.master || claimed === null) return
    const [{ from, cause, heardAt }, at] = [claimed, clock.now()]
    // A cluster that recovers does not vote yet.
    const withinMs = heardAt === null || state().recovery !== null ? null : Math.ceil(at - heardAt)
    done = () => ({ from, cause, withinMs, msAgo: Math.round(clock.now() - at) })
  })
  return () => done?.()
}
