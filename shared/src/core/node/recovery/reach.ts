/** GU2: how far a log shows the chain. The sync set holds a precommit before it leaves the cluster, so a block with that precommit is within this reach. */

import type { EntryContent } from '../../../formats/log/entry-content.ts'
import { decodeCertificate } from '../../chain/codec/certificate.ts'
import type { Reach } from '../log/types.ts'
import type { NodeState } from '../state.ts'

export const NO_REACH: Reach = { height: 0, decided: 0 }

/** An entry, or only the height of a decision, which saves decoding its certificate again. */
export type Shown = EntryContent | { readonly kind: 'height'; readonly height: number }

/** The reach of a log with one more entry; the same object if that entry shows no height. Null: the log has shown none since its base. */
export function reachAfter(reach: Reach | null, content: Shown): Reach | null {
  const { height, decided } = reach ?? NO_REACH
  const atLeast = (shown: number) => ({ height: Math.max(height, shown), decided: Math.max(decided, shown) })
  switch (content.kind) {
    case 'vote':
      return content.type === 'precommit' && content.block !== null
        ? { height: Math.max(height, content.height), decided }
        : reach
    case 'height':
      return atLeast(content.height)
    case 'decided': {
      const certificate = decodeCertificate(content.certificate)
      return certificate.ok ? atLeast(certificate.value.height) : reach
    }
    case 'legacy': {
      // A transferred log replaces the precommits before it.
      const marked = atLeast(content.height)
      return content.part === 'begin' ? { ...marked, height: marked.decided } : marked
    }
    default:
      return reach
  }
}

/** A log that shows no height after its base is taken to reach the tip. */
export function logReach({ log, guard, chain }: NodeState): number {
  return log.reach.at(-1)?.height ?? (guard.base.index === 0 ? 0 : chain.tip.height)
}
