/**
 * SG13: decides after which signature another signer may continue, when the key leaves a stopped cluster. One node's
 * log is not enough: a master that has crashed, or was cut off, does not know that another node has signed since.
 */

import { compareTokens, type NodeId, type Token } from '../../../base/ids.ts'
import type { ChainSignState, SignPlace } from '../../../formats/log/sign-state.ts'
import { comparePlaces } from './sign-rules.ts'

/** What a master knows when it is told to stop. */
export interface StoppingMaster {
  readonly token: Token
  /** The other nodes of its required set. Only they can take over without a recovery. */
  readonly standbys: readonly NodeId[]
  /** SG9: whether the other nodes could together recover and sign, with no operator. */
  readonly othersCanRecover: boolean
  /** The nodes that have said that they stop, and have been seen to be down ever since, each with its highest token. */
  readonly stopped: ReadonlyMap<NodeId, Token>
  /** Whether its engine's chain has a vote of the validator that its log lacks. */
  readonly seesLaterVote: boolean
}

/** Whether no other node can have become master, because the nodes that this would need have stopped first. */
export function stopsLast({ token, standbys, othersCanRecover, stopped, seesLaterVote }: StoppingMaster): boolean {
  if (seesLaterVote || [...stopped.values()].some((theirs) => compareTokens(theirs, token) > 0)) return false
  // A recovery without this master needs every other node, so one that has stopped rules it out.
  return standbys.every((node) => stopped.has(node)) && (!othersCanRecover || stopped.size > 0)
}

/** The sign state on the disk of one stopped node. */
export interface StoredSignState extends Pick<ChainSignState, 'lost'> {
  readonly last: SignPlace | null
}

export interface ReleaseFacts {
  readonly own: StoredSignState
  /** Whether `stopsLast` was true when this node stopped, and it has not run since. */
  readonly hasStoppedLast: boolean
  /** Every other node of the cluster, with its sign state if the operator has brought it. */
  readonly others: ReadonlyMap<NodeId, StoredSignState | null>
  /** The last signature according to the operator. */
  readonly declared: SignPlace | null
}

export type ReleaseDecision =
  | { readonly kind: 'continue-after'; readonly place: SignPlace }
  /** These nodes may have signed more than any known sign state has. */
  | { readonly kind: 'unknown-states'; readonly nodes: readonly NodeId[] }
  | { readonly kind: 'log-lost' | 'never-signed' }

export function decideRelease({ own, hasStoppedLast, others, declared }: ReleaseFacts): ReleaseDecision {
  const states = [own, ...[...others.values()].filter((state) => state !== null)]
  const places = [declared, ...states.map(({ last }) => last)].filter((place) => place !== null)
  const place = places.toSorted(comparePlaces).at(-1)
  if (declared === null) {
    const unknown = [...others].flatMap(([node, state]) => (state === null ? [node] : []))
    if (unknown.length > 0 && !hasStoppedLast) return { kind: 'unknown-states', nodes: unknown }
    // A later signature shows that the loss of a log has ended.
    const isNewest = ({ last }: StoredSignState) => place === undefined || (last && comparePlaces(last, place)) === 0
    if (states.some((state) => state.lost && (state === own || isNewest(state)))) return { kind: 'log-lost' }
  }
  if (place === undefined) return { kind: 'never-signed' }
  return { kind: 'continue-after', place: { height: place.height, round: place.round, step: place.step } }
}
