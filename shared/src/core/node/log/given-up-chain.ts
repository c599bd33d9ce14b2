/**
 * RC4: operators may continue the chain without a lost side of a split. A node of that side that comes back has blocks that the network has given
 * up. It cannot undo them, so it is not electable until it is rebuilt.
 */

import { decodeContent } from '../../../formats/log/content-codec.ts'
import { decodeCertificate } from '../../chain/codec/certificate.ts'
import type { CommitCertificate } from '../../chain/types.ts'
import type { CurrentStep } from '../current-step.ts'
import { noteGivenUp } from '../results/results.ts'
import { markResync } from './resync.ts'

/** The log of this cluster has a decision for a height that this node has executed. */
export function compareDecided(step: CurrentStep, { height, block }: CommitCertificate): void {
  const stored = step.state.results.differing === null ? step.context.chain.block(height) : null
  const own = stored === null ? null : decodeCertificate(stored.certificate)
  if (!own?.ok || own.value.block === block) return
  const why = 'it has another block there than its master, from a chain that the network has given up'
  markResync(step, `block ${height} differs from this node's chain: ${why}`)
  noteGivenUp(step, height)
  step.events.push({ kind: 'differs-from-certificate', height, fault: 'previous', why })
}

/** At the start: an earlier process may have found the difference. */
export function compareLastDecided(step: CurrentStep): void {
  const index = step.state.log.executedAt.at(-1)?.index
  const [entry] = index === undefined ? [] : step.context.log.entries(index, index, Number.POSITIVE_INFINITY)
  const content = entry === undefined ? null : decodeContent(entry.kind, entry.body)
  if (!content?.ok || content.value.kind !== 'decided') return
  const certificate = decodeCertificate(content.value.certificate)
  if (certificate.ok) compareDecided(step, certificate.value)
}
