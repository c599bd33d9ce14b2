/** FL1, FL4: how each message travels on a link with flow control, and how large a block the links carry. For the drivers. */
import type { NodeId } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { quorum } from '../../../base/quorum.ts'
import type { LinkWidth, PeerMessage, Traffic } from '../../../formats/peer-messages.ts'
import { requiredOthers } from '../../mastership/guard/held.ts'
import type { GuardState } from '../../mastership/guard/state.ts'
import type { NodeInput } from '../io.ts'
import type { NodeState } from '../state.ts'
import { votersNow } from '../voters.ts'
import { votingMasters } from './masters.ts'

const URGENT: Traffic = { lane: 'urgent' }
const CHAIN: Traffic = { lane: 'chain' }
const BACKGROUND: Traffic = { lane: 'background', yields: true }
const REPEATED: Traffic = { ...URGENT, repeated: true }
/** A block crosses a link in about so many round trips. */
const WINDOWS_PER_BLOCK = 4

/** @param feed gives the node an input */
export function trafficOf(
  guard: GuardState,
  peer: NodeId,
  message: PeerMessage,
  feed: (input: NodeInput) => void,
): Traffic {
  switch (message.t) {
    case 'append':
    case 'legacy':
      // Nothing waits for an ordinary node.
      if (message.t === 'append' && !standbysOf(guard).includes(peer)) return { ...CHAIN, yields: true }
      return { ...CHAIN, onProgress: () => feed({ kind: 'sending', peer, message }) }
    case 'proposal':
    case 'logShown':
      return CHAIN
    // The client of a burst waits, so it does not yield.
    case 'submit':
      return message.isBulk === true ? { lane: 'background' } : CHAIN
    // The log entry that follows must not pass it.
    case 'voteAsked':
      return standbysOf(guard).includes(peer) ? CHAIN : { ...CHAIN, yields: true }
    // These three must not pass the log entries that were sent before them.
    case 'behind':
    case 'handover':
    case 'submitResult':
      return CHAIN
    case 'addresses':
    case 'blocks':
    case 'statePage':
    case 'transactions':
      return BACKGROUND
    case 'wantHeight':
    case 'delayed':
      return REPEATED
    default:
      return URGENT
  }
}

/**
 * The most bytes of transactions that this master puts into a block. It follows the narrowest link that the block must cross: those to the standbys,
 * and those to the fastest masters that make a quorum. So f slow or lying masters do not make blocks small.
 *
 * A forgotten window still counts for a block of up to twice the recent size. Otherwise each of many members would begin every turn with a small block.
 *
 * @param widthOf of the link with a node; null without a link or without flow control
 */
export function proposedBytes(state: NodeState, widthOf: (node: NodeId) => LinkWidth | null): number {
  const recentBytes = Math.max(0, ...state.heights.roundTime.recent.map(({ bytes }) => bytes))
  const recentWindow = (2 * recentBytes) / WINDOWS_PER_BLOCK
  const windowOf = (width: LinkWidth | null) =>
    width === null ? LIMITS.proposedBytes : Math.max(width.windowBytes, Math.min(width.lastUsedBytes, recentWindow))
  const windows = (nodes: readonly NodeId[]) => nodes.map((node) => windowOf(widthOf(node)))
  const fastest = windows(votingMasters(state).map(({ node }) => node)).sort((a, b) => b - a)
  const needed = [...windows(standbysOf(state.guard)), ...fastest.slice(0, quorum(votersNow(state).length) - 1)]
  return Math.min(LIMITS.proposedBytes, WINDOWS_PER_BLOCK * Math.min(...needed))
}

function standbysOf({ policy, role }: GuardState): readonly NodeId[] {
  return role.kind === 'leading' ? requiredOthers(policy, role) : []
}
