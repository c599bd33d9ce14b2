/** Checks the part of an event log that the page has (RG11). */
import { brokenLink, CHAIN_START, type ChainedEvent } from '@baton/shared/core/mastership/registry/event-chain'
import { sha256 } from '../proof/sha256.ts'

/** `whole`: from the first event on. `part`: without a gap. `single`: a filter has left gaps, across which nothing can be checked. */
export type ChainVerdict =
  { readonly state: 'whole' | 'part' | 'single' } | { readonly state: 'broken'; readonly seq: number }

/** @param events newest first @param mayHaveGaps whether a filter was asked for */
export function checkChain(events: readonly ChainedEvent[], mayHaveGaps: boolean): ChainVerdict {
  let hasGaps = false
  for (const [index, event] of events.entries()) {
    const { seq, previous } = event
    const before = events[index + 1]
    const isGap = before !== undefined && before.seq < seq - 1 && mayHaveGaps
    const from = before === undefined || isGap ? { seq: seq - 1, hash: seq === 1 ? CHAIN_START : previous } : before
    if (!follows(event, from)) return { state: 'broken', seq }
    hasGaps ||= isGap
  }
  return { state: hasGaps ? 'single' : events.at(-1)?.seq === 1 ? 'whole' : 'part' }
}

function follows(event: ChainedEvent, from: Pick<ChainedEvent, 'seq' | 'hash'>): boolean {
  try {
    return brokenLink(sha256, [event], from) === null
  } catch {
    // It has a number that canonical CBOR does not have, so it was never hashed.
    return false
  }
}
