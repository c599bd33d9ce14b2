/** GU2: how far a log shows the chain. The sync set holds a precommit before it leaves the cluster, so a block with that precommit is within this reach. */

import type { EntryContent } from '../../../formats/log/entry-content.ts'
import { decodeCertificate } from '../../chain/codec/certificate.ts'
import type { NodeState } from '../state.ts'

/** The reach of a log with one more entry. Null: a log that begins at a later base has shown no height yet. */
export function reachAfter(reach: number | null, content: EntryContent): number | null {
  // A transferred log replaces the precommits before it.
  if (content.kind === 'legacy' && content.part === 'begin') return content.height
  const height = heightShown(content)
  return height === null ? reach : Math.max(reach ?? 0, height)
}

function heightShown(content: EntryContent): number | null {
  if (content.kind === 'legacy') return content.height
  if (content.kind === 'vote') return content.type === 'precommit' && content.block !== null ? content.height : null
  const certificate = content.kind === 'decided' ? decodeCertificate(content.certificate) : null
  return certificate?.ok ? certificate.value.height : null
}

/** A log that shows no height after its base is taken to reach the tip. */
export function logReach({ log, guard, chain }: NodeState): number {
  return log.reach.at(-1)?.height ?? (guard.base.index === 0 ? 0 : chain.tip.height)
}
