/** The states to which each input may lead. The compiler reports a missing entry, and `invariants.ts` compares every step with this table. */
import type { InputName, StateName } from '@baton/shared/core/chain/consensus/types'

const STARTED: readonly StateName[] = ['waiting', 'running']
/** A message starts the first round, and in a network of one cluster it may also decide. A refused message changes nothing. */
const WOKEN: readonly StateName[] = ['waiting', 'running', 'decided']
/** Only proposals and votes can decide a height. */
const JUDGED: readonly StateName[] = ['running', 'decided']

export const TRANSITIONS: { readonly [S in StateName]: { readonly [I in InputName]: readonly StateName[] } } = {
  idle: {
    start: STARTED,
    work: ['idle'],
    proposal: ['idle'],
    vote: ['idle'],
    timeout: ['idle'],
    value: ['idle'],
    suspectProposer: ['idle'],
    repriseTokens: ['idle'],
  },
  waiting: {
    start: STARTED,
    work: ['running'],
    proposal: WOKEN,
    vote: WOKEN,
    timeout: ['waiting'],
    value: ['waiting'],
    suspectProposer: ['waiting'],
    repriseTokens: ['waiting'],
  },
  running: {
    start: STARTED,
    work: ['running'],
    proposal: JUDGED,
    vote: JUDGED,
    timeout: ['running'],
    value: ['running'],
    suspectProposer: ['running'],
    repriseTokens: ['running'],
  },
  decided: {
    start: STARTED,
    work: ['decided'],
    proposal: ['decided'],
    vote: ['decided'],
    timeout: ['decided'],
    value: ['decided'],
    suspectProposer: ['decided'],
    repriseTokens: ['decided'],
  },
}
