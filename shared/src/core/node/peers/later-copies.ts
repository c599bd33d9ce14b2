/**
 * RT11: the nodes of a cluster tell each other how far their copies of the chain reach. A master that may have lost blocks decides none while one of
 * these copies has later ones.
 */

import { compareTokens, type Height, type Instant, type NodeId, sameToken, type Token } from '../../../base/ids.ts'
import type { CopyEnd } from '../../../formats/peer-messages.ts'
import { entryOf } from '../../chain/blocks/tokens.ts'
import { NO_TOKEN } from '../../mastership/election/known.ts'
import { type CurrentStep, sendTo, setPeers } from '../current-step.ts'
import { isGivenUp, isLeading, type NodeState, tipHeight } from '../state.ts'
import { isVoter } from '../voters.ts'

const TELL_MS = 1_000
/** Outlasts a restart of the node that has told. */
const FRESH_MS = 10_000

export function hearCopy(step: CurrentStep, from: NodeId, { height, named }: CopyEnd): void {
  const { copies, copyEnds } = step.state.peers
  const since = copyEnds.get(from)?.since ?? step.context.now
  setPeers(step, { copyEnds: new Map(copyEnds).set(from, { height, named, since }) })
  if (height > 0) setPeers(step, { copies: new Map(copies).set(from, { height, named, at: step.context.now }) })
}

export function noteInFolders(step: CurrentStep, inFolders: CopyEnd | null): void {
  setPeers(step, { inFolders })
}

/** On a new link, also if this node has none: not heard is not none. */
export function tellCopy(step: CurrentStep, to: NodeId): void {
  sendTo(step, to, { t: 'copy', ...(ownEnd(step.state) ?? { height: 0 as Height, named: NO_TOKEN }) })
}

/** With each tick: repeats it to the nodes that are behind, and forgets what others no longer repeat. */
export function repeatCopy(step: CurrentStep): void {
  const { peers, election } = step.state
  if (step.context.now - peers.copyToldAt < TELL_MS) return
  const { now } = step.context
  setPeers(step, { copyToldAt: now, copies: new Map([...peers.copies].filter(([, { at }]) => now - at < FRESH_MS)) })
  const height = ownEnd(step.state)?.height ?? 0
  for (const [node, { linkUp, heartbeat }] of election.peers)
    if (linkUp && (heartbeat?.height ?? 0) < height) tellCopy(step, node)
}

/** Null for a master, whose followers get its blocks with its log. */
function ownEnd(state: NodeState): CopyEnd | null {
  if (isLeading(state) || isGivenUp(state)) return null
  const { inFolders } = state.peers
  const ends = [
    { height: tipHeight(state), named: namedToken(state) },
    { height: onlyLogged(state), named: state.guard.last.token },
    ...(inFolders !== null && isLater(state, inFolders) ? [inFolders] : []),
  ]
  const end = ends.reduce((a, b) => (b.height > a.height ? b : a))
  return end.height === 0 ? null : end
}

/** GU4: the last decided height in the log of a node that cannot execute it, or has not loaded it; 0 if there is none. */
export function onlyLogged(state: NodeState): Height {
  if ((state.results.differing === null && state.log.onDisk === null) || isGivenUp(state)) return 0 as Height
  let last = 0
  for (const [height, { index }] of state.log.decided) if (index !== null && height > last) last = height
  return last as Height
}

/** The other nodes of the cluster that have later blocks than this one. */
export function laterHolders(state: NodeState, now: Instant): readonly NodeId[] {
  return [...state.peers.copies].flatMap(([node, told]) =>
    now - told.at < FRESH_MS && isLater(state, told) ? node : [],
  )
}

export function awaitsCopy(state: NodeState, now: Instant): boolean {
  const { inFolders } = state.peers
  return (inFolders !== null && isLater(state, inFolders)) || laterHolders(state, now).length > 0
}

/**
 * RG13: the nodes that have promised a restored registry, and have later blocks, or have not told this node how far their copies reach. A promise travels through the control
 * plane, and may be faster than the link. Once a block names the generation, no copy is later.
 */
export function unheardPromises(state: NodeState): readonly NodeId[] {
  const { revoked, config } = state.election
  const isHeard = (node: NodeId) => {
    const told = state.peers.copyEnds.get(node)
    return told !== undefined && !isLater(state, told)
  }
  return promisedNodes(state).filter((node) => node !== config.node && !revoked.has(node) && !isHeard(node))
}

/** An observer decides no block, and no block names it. */
function promisedNodes(state: NodeState): readonly NodeId[] {
  const { view } = state.election
  return view?.promised && namedToken(state).generation < view.generation && isVoter(state) ? view.promised : []
}

/** Only an operator lets a master begin the chain again. After a restore, the master of the last block goes on: it has not stopped, or has waited at its restart. */
export function withholdsFirstBlock(state: NodeState, now: Instant): boolean {
  if (state.peers.inFolders === null && state.peers.copies.size === 0 && promisedNodes(state).length === 0) return false
  const { cluster, node } = state.config.election
  const isNew = state.chain.tokens.masterships.get(cluster)?.node !== node
  return beginsAnew(state) && (awaitsCopy(state, now) || (isNew && unheardPromises(state).length > 0))
}

/** A master that has not recovered, and whose last block, if it has one, is from a copy or from before a restore of its registry. */
export function beginsAnew(state: NodeState): boolean {
  const { recovered } = state.log
  if (!isLeading(state) || (recovered !== null && sameToken(recovered, state.guard.token))) return false
  return tipHeight(state) <= state.log.fetchedUpTo || state.guard.token.generation > namedToken(state).generation
}

/** RC5: tokens never fall along a chain, so a copy with a lower one is of another chain. */
function isLater(state: NodeState, { height, named }: CopyEnd): boolean {
  return height > tipHeight(state) && compareTokens(named, namedToken(state)) >= 0
}

/** The token of this cluster that the last block names. */
export function namedToken({ chain, config }: NodeState): Token {
  const { generation, epoch } = entryOf(chain.tokens, config.election.cluster) ?? NO_TOKEN
  return { generation, epoch }
}
