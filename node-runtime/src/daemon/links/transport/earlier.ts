/**
 * ID9, RL5: what a new connection is whose node has a link already. A process closes its old link before it opens a new one, or announces the move
 * there. Any other old link that still answers belongs to another process. A dead socket costs one round trip, because the other host resets it. The
 * newcomer has to wait only if that host does not answer at all.
 */
import type { ProcessInstance } from '@baton/shared/formats/statements/session-proof'
import { type Attempt, twinQuestion } from './instance.ts'
import type { Link } from './link.ts'

export interface Newcomer extends ProcessInstance {
  /** It only asks whether there is a twin, and wants no link. */
  readonly asks: boolean
  /** Null: a question. */
  readonly attempt: Attempt | null
}

export type Earlier =
  | { readonly kind: 'none' }
  /** The process has made a later attempt since. A relay can hold a request back. */
  | { readonly kind: 'later-attempt' }
  | { readonly kind: 'twin'; readonly place: string }

const NONE: Earlier = { kind: 'none' }
const LATER: Earlier = { kind: 'later-attempt' }

/** Never rejects. @param number of this question @param boundMs for each answer */
export async function earlierThan(
  newcomer: Newcomer,
  link: Link | undefined,
  number: number,
  boundMs: number,
): Promise<Earlier> {
  if (link === undefined) return NONE
  // It asks because it had no link, and may have opened this one meanwhile.
  if (newcomer.asks && link.instance.id === newcomer.id) return NONE
  const { attempt } = newcomer
  if (attempt !== null && attempt.series === link.attempt?.series) {
    if (attempt.number < link.attempt.number) return LATER
    // An announcement arrives before the answer to a later ping.
    const isAlive = await link.answers(`baton-moving ${number}`, Math.max(0, boundMs - link.unheardMs()))
    if (attempt.number < link.announced) return LATER
    if (!isAlive || attempt.number === link.announced) return NONE
  }
  return (await link.answers(twinQuestion(number, newcomer.place), boundMs))
    ? { kind: 'twin', place: link.place() }
    : NONE
}
