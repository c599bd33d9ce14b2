/** SG8: whether a cluster votes in the chain of its engine, from what its nodes report now. */

import type { NodeId } from '../base/ids.ts'
import type { ChainReport, NodeEngine, Standing } from '../formats/engine-report.ts'
import { asksForAdoption } from '../formats/messages.ts'
import { type ClusterFacts, hasAlert, type Overview } from './overview.ts'

/** A takeover costs up to two blocks. */
const MISSED_IN_ROW = 3
/** Of the last blocks, in a row or not. */
const MISSED_MANY = 5

/**
 * `takes-part`: by the probe of an `exec` or `guarded` engine, whose blocks Baton does not see. `held-back`: the engine of the master cannot take part. `misses`: the
 * last blocks lack the vote.
 */
export const VOTING_STATES = [
  'votes',
  'takes-part',
  'jailed',
  'out-of-set',
  'held-back',
  'misses',
  'stalled',
  'unknown',
] as const

export interface Voting {
  readonly state: (typeof VOTING_STATES)[number]
  /** Why the engine of the master cannot take part; null if it can, or if that is unknown. */
  readonly why: string | null
  /** The cluster has never signed. */
  readonly isNew?: true
  /** The program of the master has read its log from the cluster (WL6). */
  readonly isGuarded?: true
  /** Null when no node can tell now. */
  readonly chain: (Standing & Pick<ChainReport, 'blocks' | 'missed'>) | null
}

/** @param engines only reports that are fresh */
export function votingOf(engines: readonly NodeEngine[], master: NodeId | null): Voting {
  const seen = engines.flatMap(({ chain }) =>
    chain?.standing === undefined ? [] : [{ ...chain.standing, blocks: chain.blocks, missed: chain.missed }],
  )
  // A node that is cut off from the chain takes it for stalled.
  seen.sort((a, b) => b.height - a.height)
  const own = engines.find(({ node }) => node === master)
  // During a fork, a node may still have the old chain, which is longer.
  const present = own?.chain?.standing?.id
  const chain = seen.find(({ id }) => id === (present ?? id)) ?? null
  const why =
    own === undefined || own.problem === null ? null : `the engine of ${master} cannot take part: ${own.problem}`
  const isNew = own?.cause === 'not-adopted' || asksForAdoption(own?.problem ?? '')
  const isGuarded = own?.kind === 'guarded' && own.problem === null && own.isIdle !== true
  return { state: stateOf(chain, own), why, chain, ...(isNew && { isNew }), ...(isGuarded && { isGuarded }) }
}

/** Null when no node of the cluster reports an engine. */
export function votingIn(facts: ClusterFacts): Voting | null {
  const voting = votingByEngines(facts)
  // An engine that waits for a signature gets no new block, so its last blocks still have the vote.
  const master = facts.nodes.find((node) => node.role === 'master' && node.up && hasAlert(node, 'stalled'))
  if (voting === null || !(voting.state === 'votes' || voting.isGuarded) || master === undefined) return voting
  const { isGuarded: _, ...rest } = voting
  return { ...rest, state: 'held-back', why: `its master ${master.node} waits for a standby` }
}

/** From the reports of the engines alone. Null when there are none. */
export function votingByEngines({ nodes, master }: ClusterFacts): Voting | null {
  const engines = nodes.flatMap(({ node, engine }) => (engine === undefined ? [] : [{ node, ...engine }]))
  return engines.length === 0 ? null : votingOf(engines, master?.node ?? null)
}

/** SG10: the votes of the validator, if the network exists only for it. Null for any other network. */
export function validatorOf({ clusters }: Pick<Overview, 'clusters'>): Voting | null {
  const [only, other] = clusters
  if (only === undefined || other !== undefined) return null
  return only.nodes.some(({ engine }) => engine?.kind === 'cometbft') ? votingIn(only) : null
}

function stateOf(chain: Voting['chain'], master: NodeEngine | undefined): Voting['state'] {
  if (chain?.membership === 'jailed') return 'jailed'
  if (chain?.membership === 'out') return 'out-of-set'
  if (master !== undefined && master.problem !== null) return 'held-back'
  const isProgram = master?.kind === 'exec' || master?.kind === 'guarded'
  if (chain === null) return isProgram && master.isIdle !== true ? 'takes-part' : 'unknown'
  if (chain.stalled) return 'stalled'
  if (chain.missedInRow >= MISSED_IN_ROW) return 'misses'
  return chain.missed < chain.blocks ? 'votes' : 'unknown'
}

export function votes({ state }: Voting): boolean {
  return state === 'votes' || state === 'takes-part'
}

export function missesMany({ chain }: Voting): boolean {
  return chain !== null && chain.missed >= MISSED_MANY
}

/** The cluster has never signed, and no block shows that the validator's old signer has stopped. */
export function awaitsAdoption({ state, isNew, chain }: Voting): boolean {
  return state === 'held-back' && isNew === true && ['votes', 'unknown'].includes(stateOf(chain, undefined))
}
