/** SP2: how well this node could do the job of a master, and what its peers say of themselves. */

import type { ClusterId, Instant, NodeId } from '../../../base/ids.ts'
import type { Ability, Fitness } from '../../../formats/fitness.ts'
import type { FitnessMessage } from '../../../formats/peer-messages.ts'
import { lasting } from '../../mastership/election/comparison.ts'
import { isUnheard } from '../../mastership/election/detection.ts'
import type { Placement } from '../../mastership/election/types.ts'
import { isBelow } from '../../mastership/placement/single-move.ts'
import type { Report } from '../../mastership/registry/messages.ts'
import { type CurrentStep, sendTo, setPeers } from '../current-step.ts'
import { isLeading, type NodeState } from '../state.ts'
import { hasLeft, isQuorumWith, membersNow } from '../voters.ts'
import { clusterLedBy, votingMasters } from './masters.ts'
import { BLANK_PEERS } from './types.ts'

/** Also for a node whose program is too old to say. */
const NOTHING_SAID = BLANK_PEERS.told

/** Changes of the master of this cluster. From `free` of them on, a move waits longer. */
const SWITCHES = { free: 4, kept: 7, firstWaitMs: 6_000, forgetMs: 600_000 }

export function saidBy({ peers }: NodeState, node: NodeId): Pick<FitnessMessage, 'fitness' | 'ability'> {
  return peers.fitness.get(node) ?? NOTHING_SAID
}

export function hearFitness(step: CurrentStep, from: NodeId, { fitness, ability }: FitnessMessage): void {
  const { peers } = step.state
  if (!peers.links.has(from)) return
  const known = peers.fitness.get(from)
  const since = known?.fitness === fitness ? known.since : step.context.now
  setPeers(step, { fitness: new Map(peers.fitness).set(from, { fitness, ability, since }) })
}

/** Finds this node's fitness anew, and tells its peers of a change. @param links as they were before this step */
export function tendFitness(step: CurrentStep, links: ReadonlyMap<NodeId, ClusterId>): void {
  const { state } = step
  const { now } = step.context
  const { cluster } = state.config.election
  const asMaster = state.election.role.kind === 'master'
  const fitness = measureFitness(state, asMaster)
  // Other clusters may still take this node for its master.
  const ability = asMaster ? measureAbility(state, now) : 'no'
  const { told } = state.peers
  const isNews = told.fitness !== fitness || told.ability !== ability || told.asMaster !== asMaster
  if (isNews) setPeers(step, { told: { fitness, ability, asMaster } })
  const isUsual = fitness === NOTHING_SAID.fitness && ability === NOTHING_SAID.ability
  for (const [peer, of] of state.peers.links) {
    const needsNews = isNews && (of === cluster || asMaster || told.asMaster)
    if (needsNews || (!isUsual && !links.has(peer))) sendTo(step, peer, { t: 'fitness', fitness, ability })
  }
  notePlacement(step, fitness)
}

function notePlacement(step: CurrentStep, fitness: Fitness): void {
  const { peers, election, config } = step.state
  const before = peers.placement
  const said = election.own === null ? undefined : peers.fitness.get(election.own.node)
  const master = said !== undefined && isBelow(said.fitness, 'linked') ? said : null
  // A standby that loses fitness has had at least the rest of it all the time.
  const hadIt = before !== null && !peers.told.asMaster && isBelow(fitness, before.own.fitness)
  const own =
    before?.own.fitness === fitness ? before.own : { fitness, since: hadIt ? before.own.since : step.context.now }
  const led = election.own?.node ?? null
  const switches = withSwitch(before, led, step.context.now)
  const turn = Math.max(0, membersNow(step.state).indexOf(config.election.cluster))
  if (before?.own !== own || before.master !== master || before.turn !== turn || before.led !== led)
    setPeers(step, { placement: { own, master, turn, led, switches } })
}

function withSwitch(before: Placement | null, led: NodeId | null, now: Instant): readonly Instant[] {
  const recent = (before?.switches ?? []).filter((at) => now - at < SWITCHES.forgetMs)
  return before === null || before.led === null || before.led === led ? recent : [...recent, now].slice(-SWITCHES.kept)
}

/** SP3: a member whose vote is needed can make each master look cut off in turn. So after several switches, a master is ever slower to tell its arbiter. */
function isDueToTell({ own, switches }: Placement, now: Instant): boolean {
  const further = switches.filter((at) => now - at < SWITCHES.forgetMs).length - SWITCHES.free
  return further < 0 || now - own.since >= SWITCHES.firstWaitMs * 2 ** further
}

/** Only this node's own links count, and what each master says of itself. So a member that lies takes only its own vote out of the count (SP3). */
function measureFitness(state: NodeState, asMaster: boolean): Fitness {
  const able = votingMasters(state).filter(
    ({ node }) => clusterLedBy(state, node) !== null && saidBy(state, node).ability !== 'no',
  )
  const isQuorum = (masters: typeof able) => isQuorumWith(state, new Set(masters.map(({ cluster }) => cluster)))
  if (hasLeft(state)) return 'linked'
  if (lacksSecond(state) || !isQuorumWith(state, new Set(state.peers.links.values()))) return 'isolated'
  if (!isQuorum(able)) return 'stranded'
  return !asMaster && isQuorum(able.filter(({ node }) => !isBelow(saidBy(state, node).fitness, 'linked')))
    ? 'settled'
    : 'linked'
}

function measureAbility(state: NodeState, now: Instant): Ability {
  const { guard, election } = state
  if (!isLeading(state) || guard.role.kind !== 'leading' || state.recovery !== null || lacksSecond(state)) return 'no'
  const isAnswered = now - (election.authority.answeredAt ?? Number.NEGATIVE_INFINITY) < election.config.suspectAfterMs
  if (isAnswered || !guard.role.required.syncSet.some((node) => isUnheard(election, node, now))) return 'yes'
  // Other nodes can carry a reshape to the control plane (RG12), but not to arbiter nodes.
  return (state.config.arbiterNodes?.length ?? 0) > 0 ? 'no' : 'unsure'
}

/** RG5. */
function lacksSecond({ guard, election }: NodeState): boolean {
  return guard.policy.durability === 'required' && ![...election.peers.values()].some(({ linkUp }) => linkUp)
}

/** A report names the links of this node only while it is unfit, or lacks one with a voting master, its own master or a node of its sync set. */
export function reportedLinks(state: NodeState, now: Instant): Pick<Report, 'links' | 'stranded' | 'unfit' | 'unable'> {
  const { election } = state
  const { masterships, links, placement } = state.peers
  const isUnfit = placement !== null && isBelow(placement.own.fitness, 'linked')
  const isReached = (node: NodeId) => node === election.config.node || links.has(node)
  const masters = [...votingMasters(state), masterships.get(election.config.cluster)].flatMap((one) => one?.node ?? [])
  if (hasLeft(state) || (!isUnfit && [...masters, ...(election.view?.syncSet ?? [])].every(isReached))) return {}
  const stranded =
    isUnfit && election.role.kind === 'master' && isDueToTell(placement, now)
      ? { stranded: true, unfit: lasting(placement.own, now) }
      : {}
  const unable = votingMasters(state).flatMap(({ node }) => (saidBy(state, node).ability === 'no' ? [node] : []))
  return { links: [...links.keys()], ...stranded, ...(unable.length > 0 ? { unable } : {}) }
}
