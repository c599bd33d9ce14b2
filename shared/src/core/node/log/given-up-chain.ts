/**
 * RC5: operators may continue the chain from an earlier block. A node that has later blocks cannot undo them, so it neither leads nor is electable
 * until it is rebuilt. It learns that from the continuation, or from the log of its master.
 */

import type { ClusterId, Hash, Height } from '../../../base/ids.ts'
import { decodeContent } from '../../../formats/log/content-codec.ts'
import {
  type Continuation,
  describeContinuation,
  givenUpBy,
  givesUp,
  isLeftByOrder,
  whyNotGranted,
} from '../../../formats/members/continuation.ts'
import { decodeCertificate } from '../../chain/codec/certificate.ts'
import type { ChainReader } from '../../chain/store.ts'
import type { CommitCertificate } from '../../chain/types.ts'
import type { CurrentStep } from '../current-step.ts'
import { noteContinuations, noteGivenUp } from '../results/results.ts'
import type { NodeState } from '../state.ts'
import { markResync } from './resync.ts'

type Blocks = Pick<ChainReader, 'block'>

/** The log of this cluster has a decision for a height that this node has executed. */
export function compareDecided(step: CurrentStep, { height, block }: CommitCertificate): void {
  const own = step.state.results.differing === null ? storedHash(step.context.chain, height) : null
  if (own === null || own === block) return
  markGivenUp(step, height, 'it has another block there than its master')
}

function markGivenUp(step: CurrentStep, height: Height, why: string): void {
  markResync(step, `block ${height} differs from this node's chain`, 'chain')
  noteGivenUp(step, height)
  step.events.push({ kind: 'chain-given-up', height, why })
}

/** After every step: the node may have learned of a continuation, executed a block that is given up, or got a grant that it had asked for before. */
export function compareContinuations(step: CurrentStep): void {
  const { givenUpFrom, differing, continuations } = step.state.results
  if (givenUpFrom !== null && differing === null) markGivenUp(step, givenUpFrom, 'the network has left its chain')
  if (givenUpFrom !== null || continuations.length === 0) return
  const { tip, tokens } = step.state.chain
  const by = givenUpBy(continuations, { height: tip.height, tokens: tokens.entries })
  // The node may have stored it before it had the kept block.
  if (by !== null && whyOtherBlock(step.state, step.context.chain, by) !== null) {
    noteContinuations(
      step,
      continuations.filter((one) => one !== by),
    )
    return
  }
  if (by !== null) markGivenUp(step, (by.height + 1) as Height, describeContinuation(by))
}

/** RC6: whether operators have ordered that the chain leaves the last blocks of this node. */
export function isOrdered({ election: { view }, results: { continuations }, chain, config }: NodeState): boolean {
  const last = { height: chain.tip.height, tokens: chain.tokens.entries }
  return isLeftByOrder(last, config.election.cluster, {
    continuations,
    overruled: view?.overruled ?? null,
  })
}

/** Why this node must not take a continuation from another process now, or null. It may be of a copy of the network that has the same keys. */
export function whyForeign(
  state: NodeState,
  chain: Blocks,
  cluster: ClusterId,
  continuation: Continuation,
): string | null {
  const { view } = state.election
  const isSigner = continuation.signers.some((signer) => signer.cluster === cluster)
  if (isSigner && view === null) return 'this node has not heard its arbiter yet'
  const notGranted = whyNotGranted(continuation, (signer) => (signer === cluster ? view : null))
  return whyOtherBlock(state, chain, continuation) ?? whyPassed(state, chain, continuation) ?? notGranted
}

/** A chain that has other blocks after the kept one is either given up, or has gone on without the continuation. */
function whyPassed({ chain: { tip, tokens } }: NodeState, chain: Blocks, continuation: Continuation): string | null {
  const next = storedHash(chain, (continuation.height + 1) as Height)
  if (next === null || next === continuation.next) return null
  const isGivenUp = givesUp(continuation, { height: tip.height, tokens: tokens.entries })
  return isGivenUp ? null : 'the chain of this node has gone on without it'
}

/** Null also if this node has no block at that height. */
function whyOtherBlock(state: NodeState, chain: Blocks, { height, block }: Continuation): string | null {
  const own = height === 0 ? state.chain.members.genesis : storedHash(chain, height)
  return own === null || own === block ? null : `this node has another block ${height}`
}

function storedHash(chain: Blocks, height: Height): Hash | null {
  const stored = chain.block(height)
  const certificate = stored === null ? null : decodeCertificate(stored.certificate)
  return certificate?.ok ? certificate.value.block : null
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
