/**
 * RC5: operators may continue the chain from an earlier block. A node that has later blocks cannot undo them, so it neither leads nor is electable
 * until it is rebuilt. It learns that from the continuation, or from the log of its master.
 */

import type { Height } from '../../../base/ids.ts'
import { decodeContent } from '../../../formats/log/content-codec.ts'
import { describeContinuation, givenUpBy } from '../../../formats/members/continuation.ts'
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
  markGivenUp(step, height, 'it has another block there than its master, from a chain that the network has given up')
}

function markGivenUp(step: CurrentStep, height: Height, why: string): void {
  markResync(step, `block ${height} differs from this node's chain: ${why}`)
  noteGivenUp(step, height)
  step.events.push({ kind: 'chain-given-up', height, why })
}

/** After every step: the node may have learned of a continuation, executed a block that is given up, or got a grant that it had asked for before. */
export function compareContinuations(step: CurrentStep): void {
  const { givenUpFrom, differing, continuations } = step.state.results
  if (givenUpFrom !== null && differing === null) markGivenUp(step, givenUpFrom, 'the network has given up its chain')
  if (givenUpFrom !== null || continuations.length === 0) return
  const { tip, tokens } = step.state.chain
  const by = givenUpBy(continuations, { height: tip.height, tokens: tokens.entries })
  if (by !== null) markGivenUp(step, (by.height + 1) as Height, describeContinuation(by))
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
