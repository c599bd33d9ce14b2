/** RT11: reads decided blocks from a log. A node with wrong results has its later blocks only there. */

import type { Hash, LogIndex } from '../../../base/ids.ts'
import type { HashFunction } from '../../../base/step.ts'
import { decodeContent } from '../../../formats/log/content-codec.ts'
import type { LogEntry } from '../../../formats/log/types.ts'
import { decodeBlock } from '../../chain/codec/block.ts'
import { decodeCertificate } from '../../chain/codec/certificate.ts'
import type { Block } from '../../chain/types.ts'
import type { CurrentStep } from '../current-step.ts'

export interface ReadableLog {
  /** The entries are above `base`, and none is above `last`. */
  readonly base: number
  readonly last: number
  entry(index: LogIndex): LogEntry | undefined
}

export function logOf({ state: { guard }, context }: CurrentStep): ReadableLog {
  const entry = (index: LogIndex) => context.log.entries(index, index, Number.POSITIVE_INFINITY)[0]
  return { base: guard.base.index, last: guard.last.index, entry }
}

/** The blocks from this height on, until the first one that the log lacks. */
export function* loggedBlocks(log: ReadableLog, hash: HashFunction, from: number) {
  for (const { body, decision } of loggedDecisions(log, hash, from))
    yield { block: body.bytes, certificate: decision.certificate }
}

/** The same, decoded and with their places in the log. */
export function* loggedDecisions(log: ReadableLog, hash: HashFunction, from: number) {
  const bodies = new Map<Hash, { readonly body: Block; readonly logged: LogIndex }>()
  let next = from
  // A body can be logged before the decision of the height below it.
  for (const entry of entriesAfter(log, lastDecisionBelow(log, from - 1)?.index ?? log.base)) {
    const content = entry.kind === 'body' ? decodeContent(entry.kind, entry.body) : null
    const body = content?.ok && content.value.kind === 'body' ? decodeBlock(hash, content.value.block) : null
    if (body?.ok) bodies.set(body.value.hash, { body: body.value, logged: entry.index })
    const decision = decisionIn(entry)
    if (decision === null || decision.height < next) continue
    const decided = bodies.get(decision.block)
    if (decided?.body.header.height !== next) return
    yield { ...decided, decision }
    next += 1
    for (const [known, { body }] of bodies) if (body.header.height < next) bodies.delete(known)
  }
}

/** A binary search, because such a log is never compacted. */
export function lastDecisionBelow(log: ReadableLog, height: number): ReturnType<typeof decisionIn> {
  let found: ReturnType<typeof decisionIn> = null
  for (let [low, high] = [log.base, log.last]; low < high;) {
    const middle = Math.floor((low + high) / 2)
    let decision: ReturnType<typeof decisionIn> = null
    for (const entry of entriesAfter({ ...log, last: high }, middle)) {
      decision = decisionIn(entry)
      if (decision !== null) break
    }
    if (decision === null || decision.height >= height) high = middle
    else [found, low] = [decision, decision.index]
  }
  return found
}

function* entriesAfter({ entry, last }: ReadableLog, after: number): Generator<LogEntry> {
  for (let index = after + 1; index <= last; index++) {
    const read = entry(index as LogIndex)
    if (read === undefined) return
    yield read
  }
}

function decisionIn({ kind, body, index }: LogEntry) {
  const content = kind === 'decided' ? decodeContent(kind, body) : null
  if (!content?.ok || content.value.kind !== 'decided') return null
  const { certificate } = content.value
  const read = decodeCertificate(certificate)
  return read.ok
    ? { index, certificate, decoded: read.value, height: read.value.height, block: read.value.block }
    : null
}
