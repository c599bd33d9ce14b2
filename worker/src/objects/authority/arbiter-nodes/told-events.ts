/**
 * MJ1: checks events that arbiter nodes report. Evidence may have any form, because newer versions may have other kinds.
 * But recorded events are permanent, so one that could not be read back is refused.
 */

import { encodeCanonical } from '@baton/shared/base/codec/cbor'
import { messageOf } from '@baton/shared/base/errors'
import { isDeeper } from '@baton/shared/base/json-text'
import { failure, type Result, success } from '@baton/shared/base/result'
import type { RegistryEvent } from '@baton/shared/core/mastership/registry/messages'

/** Nesting levels of evidence. This version uses at most four. Thousands of levels would make the log permanently unreadable. */
const LEVELS_MAX = 16

/** Fails with `BAD_REQUEST` when one of the events cannot be recorded or passed on. */
export function checkTold(events: readonly RegistryEvent[]): Result<null> {
  for (const { event, evidence } of events) {
    if (isDeeper(evidence, LEVELS_MAX)) {
      return failure('BAD_REQUEST', `the evidence of ${event} is nested more than ${LEVELS_MAX} deep`)
    }
    const unrecordable = whyUnrecordable(evidence)
    if (unrecordable !== null) return failure('BAD_REQUEST', `the evidence of ${event} is ${unrecordable}`)
    // `alertOf` reads this field.
    if (
      evidence?.kind === 'claim' &&
      typeof (evidence.given as { kind?: unknown } | null | undefined)?.kind !== 'string'
    ) {
      return failure('BAD_REQUEST', `the claim in event ${event} has no evidence`)
    }
  }
  return success(null)
}

/** The log hashes each event in canonical CBOR, which has only some of the numbers that JSON has. */
function whyUnrecordable(evidence: RegistryEvent['evidence']): string | null {
  try {
    encodeCanonical(evidence)
    return null
  } catch (error) {
    return messageOf(error)
  }
}
