/** Explains to operators whether the cluster could fail over now, to which node, and what is missing. Decides nothing. */

import { formatToken, type Instant, type NodeId } from '../../../../base/ids.ts'
import { describeLag, describePolicy } from '../../../../formats/genesis/cluster-policy.ts'
import { type ErrorLists, listsAt } from '../../../../formats/node-errors.ts'
import { areLinked } from '../../placement/sides.ts'
import { firstClaimants } from '../../succession.ts'
import { electionRefusal, hasRestarted, logIsShort, successorsIn } from '../eligibility/electable.ts'
import { unconfirmedRefusal, whyFrozen } from '../eligibility/freeze.ts'
import { masterLastHeard } from '../eligibility/hearing.ts'
import { pauseAt } from '../eligibility/pause.ts'
import { permissionsInForce } from '../eligibility/permissions.ts'
import { awaiting } from '../eligibility/restore-best.ts'
import { missingFirstNodes } from '../grants/founding.ts'
import { heirOf } from '../grants/switchover.ts'
import type { RegistryContext } from '../messages.ts'
import { freshReport } from '../nodes/cut.ts'
import { memoryOf } from '../planner/memory.ts'
import type { Registry } from '../types.ts'
import { type Created, type FoundedRegistry, type Hearing, type RegistryState, tokenOf } from '../types.ts'
import { errorLines } from './explain-errors.ts'
import { type ExplainContext, lostLogLines, recoveryLine, waitLines } from './explain-recovery.ts'
import { holdsVote } from './explain-wait.ts'
import { heardInSessionAt, reportedWait, silentAfterMs, standbyLastHeard } from './presence.ts'
import { whyStill } from './self-restore.ts'

export interface CandidateView {
  readonly node: NodeId
  readonly inSyncSet: boolean
  /** Why the node could not take over from a dead master; empty: it could. */
  readonly missing: readonly string[]
}

export interface Explanation extends ErrorLists {
  /** Whether a standby could take over if the master died now. */
  readonly couldFailOver: boolean
  readonly to: NodeId | null
  /** EL4: the standbys that have no link with `to`, and take over in its place if they claim first. Missing if there are none. */
  readonly rivals?: readonly NodeId[]
  /** Sentences for an operator, the most urgent first. */
  readonly lines: readonly string[]
  /** All nodes except the master, those of the sync set first. */
  readonly candidates: readonly CandidateView[]
  /** The node to which a planned switchover would go now, or why none is possible. */
  readonly switchover: { readonly to: NodeId | null; readonly why: string | null }
  readonly masterHeardMs: number | null
  /** Time since the start of the arbiter, which knows of no silence that is longer. */
  readonly listenedMs: number
  /** EL6: the nodes that report an incomplete log. Missing if there are none. */
  readonly shortLogs?: readonly NodeId[]
  /** RG2: the master has read all logs, and waits for a grant because its disk is stale. */
  readonly hasStaleMaster?: true
}

const RESTARTED = 'it has restarted, so it needs the whole log of a leading master first, or a recovery'
const ONLY_CARRIED = 'it runs, but does not reach the arbiter: check its network'

/** Why the foreign engine of a node keeps it from taking over; null if it does not (SG4). */
type EngineObstacle = (node: NodeId) => string | null

export function explain(
  { registry, hearing }: RegistryState,
  context: ExplainContext,
  ofEngine: EngineObstacle = () => null,
  whyNoneIsReady = 'no standby is ready',
): Explanation {
  const shortLogs = [...hearing.reports.keys()].filter((node) => logIsShort(hearing, node))
  const listenedMs = Math.round(context.now - hearing.startedAt)
  if (registry.status !== 'founded') {
    const restoring = registry.status === 'absent' ? [] : restoreLines(registry, hearing, context)
    const lines = restoring.length > 0 ? restoring : [whyUnfounded(registry)]
    const switchover = {
      to: null,
      why: restoring.length > 0 ? 'the registry is not restored yet' : 'the cluster has no master',
    }
    return { couldFailOver: false, to: null, lines, candidates: [], switchover, masterHeardMs: null, listenedMs }
  }
  const candidates = candidatesOf(registry, hearing, context, ofEngine)
  const blocked = blockers(registry, hearing, context)
  const able = blocked.length === 0 ? candidates.filter(({ missing }) => missing.length === 0) : []
  const linkable = able.map(({ node }) => ({
    node,
    links: freshReport(registry, hearing, node, context.now)?.links ?? null,
  }))
  const heirs = firstClaimants(linkable, areLinked).map(({ node }) => node)
  const [to = null, ...rivals] = heirs
  const heard = masterLastHeard(registry, hearing)
  const masterHeardMs = heard === null ? null : Math.round(context.now - heard)
  const wait = reportedWait(registry, hearing, registry.master, context.now)
  const lost = lostLogLines(registry, hearing, context)
  const isWaiting = lost.length > 0 || (wait !== null && holdsVote(wait))
  return {
    couldFailOver: to !== null,
    to,
    ...(rivals.length > 0 && { rivals }),
    lines: [
      ...verdict(registry, heirs, candidates, blocked, masterHeardMs, isWaiting, whyNoneIsReady),
      ...waitLines(registry, hearing, context),
      ...cutLines(registry, hearing, context),
      ...lost,
      ...restoreLines(registry, hearing, context),
      masterLine(registry, hearing, masterHeardMs),
      ...candidates.map(candidateLine),
      ...errorLines(memoryOf(registry), context.wallClock),
      ...activeOperations(registry, hearing, context),
      ...policyLines(registry, hearing, context),
    ],
    ...listsAt(memoryOf(registry), context.wallClock),
    candidates,
    switchover: switchoverNow(registry, hearing, context, ofEngine),
    masterHeardMs,
    listenedMs,
    ...(shortLogs.length > 0 && { shortLogs }),
    ...(wait?.isStale && { hasStaleMaster: true }),
  }
}

/** The nodes that report to the arbiter, as the master does, and have no link with it. */
function beyondCut(registry: FoundedRegistry, hearing: Hearing, { now }: RegistryContext): readonly NodeId[] {
  const linkable = (node: NodeId) => {
    const report = freshReport(registry, hearing, node, now)
    return report === null ? [] : [{ node, links: report.links ?? null }]
  }
  const [master] = linkable(registry.master)
  if (master === undefined) return []
  return [...registry.nodes.keys()].flatMap(linkable).flatMap((one) => (areLinked(master, one) ? [] : [one.node]))
}

function cutLines(registry: FoundedRegistry, hearing: Hearing, context: RegistryContext): readonly string[] {
  const { master, nodes } = registry
  const named = (node: NodeId) => `${node} at site ${nodes.get(node)?.site}`
  const lines = beyondCut(registry, hearing, context).map(
    (node) =>
      `${named(node)} runs, but is beyond a cut: it has no link with ${named(master)}. Fix the connection between them.`,
  )
  if (freshReport(registry, hearing, master, context.now)?.stranded !== true) return lines
  return [
    `${master} reaches too few masters to decide a block: they are down, or beyond a cut. baton status says which.`,
    ...lines,
  ]
}

/** PO6. Nothing while the cluster has the policy of genesis. */
function policyLines(registry: FoundedRegistry, hearing: Hearing, { now }: RegistryContext): readonly string[] {
  const { policy, policyChange, nodes } = registry
  if (policyChange === undefined) return []
  const behind = [...nodes.keys()].sort().flatMap((node) => {
    const report = freshReport(registry, hearing, node, now)
    const isBehind = report !== null && report.policy < policyChange.sequence
    return isBehind ? [`${describeLag(node, report.policy)}.`] : []
  })
  return [`Policy ${policyChange.sequence} is in force: ${describePolicy(policy)}.`, ...behind]
}

function switchoverNow(
  registry: FoundedRegistry,
  hearing: Hearing,
  { now, wallClock }: RegistryContext,
  ofEngine: EngineObstacle,
): Explanation['switchover'] {
  const still = whyFrozen(registry)
  if (still !== null) return { to: null, why: `the registry is frozen or being restored (${still})` }
  const heir = heirOf(registry, hearing, null, wallClock)
  if ('code' in heir) {
    const wait = heir.code === 'SETTLING' && heir.retryAfterMs ? `; wait ${span(heir.retryAfterMs)}` : ''
    return { to: null, why: `${heir.why}${wait}` }
  }
  const obstacle = absenceOf(registry, hearing, heir.node, now) ?? ofEngine(heir.node)
  return obstacle === null
    ? { to: heir.node, why: null }
    : { to: null, why: `it would go to ${heir.node}, but ${obstacle}` }
}

function whyUnfounded(registry: Exclude<Registry, FoundedRegistry>): string {
  const none = 'No master is recorded for this cluster, so no node can take over'
  if (registry.status === 'absent' || registry.founding === undefined)
    return `${none}: its founder, which genesis names, has not registered. Start that node.`
  const missing = missingFirstNodes(registry)
  return `${none}. An empty disk looks like a new one, so the founder begins only when all first nodes have answered. ${awaiting(missing)}`
}

/** RG8: how to end a freeze or a restore. */
function restoreLines(registry: Created, hearing: Hearing, { now }: RegistryContext): readonly string[] {
  const why = whyStill({ registry, hearing }, now)
  const what = `The registry is ${registry.frozen === null ? 'being restored' : 'frozen'}, so no other node can take over`
  return why === null ? [] : [`${what}. A living master continues while all nodes of its sync set run. Cause: ${why}`]
}

function candidatesOf(
  registry: FoundedRegistry,
  hearing: Hearing,
  { now, wallClock }: RegistryContext,
  ofEngine: EngineObstacle,
): readonly CandidateView[] {
  const others = [...registry.nodes.keys()].filter((node) => node !== registry.master)
  return successorsIn(registry, others).map((node): CandidateView => {
    const registered = registry.nodes.get(node)!
    const missing: string[] = []
    const inSyncSet = registry.syncSet.includes(node)
    if (!inSyncSet) missing.push('it is not in the sync set, so its log may lack entries')
    const refusal = electionRefusal(registry, registered, wallClock)
    if (refusal !== null) missing.push(refusal.why)
    const absent = absenceOf(registry, hearing, node, now)
    if (logIsShort(hearing, node)) missing.push('its log is incomplete until it has re-synced')
    else if (inSyncSet && absent === null && hasRestarted(hearing, node)) missing.push(RESTARTED)
    if (absent !== null) {
      missing.push(
        mayBeCarried(registry, hearing, node, now)
          ? ONLY_CARRIED
          : `${absent}: start it or check its network, and restart it if it hangs`,
      )
    }
    const engine = absent === null ? ofEngine(node) : null
    if (engine !== null) missing.push(engine)
    return { node, inSyncSet, missing }
  })
}

/** RG12: the standby runs, because its master hears it. Whether another node will carry its claim is not known here. */
function mayBeCarried(registry: FoundedRegistry, hearing: Hearing, node: NodeId, now: Instant): boolean {
  const at = standbyLastHeard(registry, hearing, node)
  return at !== null && now - at < silentAfterMs(registry) && hearing.reports.has(node)
}

function absenceOf(registry: FoundedRegistry, hearing: Hearing, node: NodeId, now: Instant): string | null {
  const at = heardInSessionAt(hearing, node)
  if (at === null) return 'it has no session with the arbiter'
  return now - at < silentAfterMs(registry) ? null : `the arbiter has not heard it for ${span(now - at)}`
}

/** Why no node could be granted the mastership now. */
function blockers(registry: FoundedRegistry, hearing: Hearing, context: RegistryContext): readonly string[] {
  const { now, wallClock } = context
  const found = registry.syncSet.flatMap((node) =>
    hearing.reports.get(node)?.mayBeRemoved ? (unconfirmedRefusal(registry, hearing, node, context)?.why ?? []) : [],
  )
  const still = whyFrozen(registry)
  if (still !== null) found.push(`the registry is frozen or being restored (${still})`)
  const pause = pauseAt(registry, wallClock)
  if (pause !== null) {
    found.push(
      `${pause.by} has paused switches for another ${span(pause.until - wallClock)} (${pause.why}; to end the ` +
        `pause: baton resume ${registry.cluster})`,
    )
  }
  const graceMs = registry.policy.startupGraceMs - (now - hearing.startedAt)
  if (graceMs > 0) found.push(`the arbiter has just started and waits another ${span(graceMs)} for nodes to report`)
  return found
}

function verdict(
  { cluster, master, policy }: FoundedRegistry,
  heirs: readonly NodeId[],
  candidates: readonly CandidateView[],
  blocked: readonly string[],
  heardMs: number | null,
  isWaiting: boolean,
  whyNoneIsReady: string,
): readonly string[] {
  if (heirs.length > 0) {
    const to = heirs.length === 1 ? heirs[0] : `${heirs.join(' or ')} (they have no link, so the first claim wins)`
    if (isWaiting) return [`Yes: if ${master} dies, ${to} takes over. But ${cluster} does not vote now.`]
    const silent = span(policy.masterTtlMs)
    return [`Yes: if ${master} dies, ${to} takes over at once; if ${master} only stops responding, within ${silent}.`]
  }
  const carried = candidates.find(isOnlyCarried)
  if (carried !== undefined && blocked.length === 0 && !isWaiting) {
    return [
      `PERHAPS: if ${master} died now, ${carried.node} would take over only if another node carries its claim to the arbiter.`,
    ]
  }
  const isAnyReady = candidates.some(({ missing }) => missing.length === 0)
  const reasons = [...blocked, ...(isAnyReady ? [] : [whyNoneIsReady])]
  if (isWaiting) return [`NO: ${cluster} does not vote now, and no other node can take over: ${reasons.join('; ')}.`]
  if (heardMs !== null && heardMs > policy.masterTtlMs) {
    // It may still run and vote, cut off from the arbiter only.
    const now = 'Unless it still runs, the cluster does not vote.'
    return [`NO: ${master} is silent, and no other node can take over: ${reasons.join('; ')}. ${now}`]
  }
  return [`NO: if ${master} died now, no node could take over and the cluster would not vote: ${reasons.join('; ')}.`]
}

function masterLine(registry: FoundedRegistry, hearing: Hearing, heardMs: number | null): string {
  const session = hearing.sessions.get(registry.master)?.state ?? 'none'
  const heard = heardMs === null ? 'not heard since the arbiter started' : `last heard ${span(heardMs)} ago`
  const { master, syncSet } = registry
  return `${master} is master, epoch ${formatToken(tokenOf(registry))}, session ${session}, ${heard}; sync set ${syncSet.join(', ')}.`
}

function isOnlyCarried({ missing }: CandidateView): boolean {
  return missing.length === 1 && missing[0] === ONLY_CARRIED
}

function candidateLine(candidate: CandidateView): string {
  const { node, missing } = candidate
  if (missing.length === 0) return `${node} could take over.`
  return `${node} could not take over${isOnlyCarried(candidate) ? ' by itself' : ''}: ${missing.join('; ')}.`
}

/** Orders, bars, planned switchovers and other operations that still have an effect, and what ends each. */
function activeOperations(registry: FoundedRegistry, hearing: Hearing, context: ExplainContext): readonly string[] {
  const { orders, quarantine, switchover, master, syncSet } = registry
  const { dataLoss, fenced } = permissionsInForce(registry, hearing, context)
  const lines = orders.map(
    ({ id, node, cause, why }) =>
      `Order ${id} (${cause}: ${why}) is active against ${node} until another node is master.`,
  )
  for (const { node, why, evicted, verified, cause } of quarantine) {
    const end =
      evicted || verified !== null ? 'an operator clears it' : 'it has verified the chain, or an operator clears it'
    const shown = verified === null ? '' : ` It has verified the chain up to height ${verified}.`
    lines.push(
      `${node} is ${evicted ? 'evicted' : 'barred'} (${cause}: ${why}) until ${end} (baton clear ${node}).${shown}`,
    )
  }
  if (switchover !== null) {
    const inMs = switchover.at - context.wallClock
    const when = switchover.due ? 'is in progress' : `starts in ${span(inMs)}`
    lines.push(`A switchover to ${switchover.to ?? 'the best standby'} ${when} (${switchover.by}: ${switchover.why}).`)
  }
  if (dataLoss !== null) lines.push(`${dataLoss.by} has allowed ${dataLoss.node} to take over even if data is lost.`)
  if (fenced !== null) lines.push(`${fenced.by} has fenced ${fenced.nodes?.join(', ') || 'the lost hosts'}.`)
  if (syncSet.length === 1 && !logIsShort(hearing, master)) {
    const isLost = absenceOf(registry, hearing, master, context.now) !== null
    const remedy =
      beyondCut(registry, hearing, context).length > 0
        ? 'The master adds a node again when the cut is fixed.'
        : 'Start another node or fix its link, so that the master adds it to the sync set.'
    lines.push(
      `${master} is alone in the sync set: if it is lost for good, another node can take over only by a recovery. ${remedy}${isLost ? ` ${recoveryLine(registry, hearing, context)}` : ''}`,
    )
  }
  return lines
}

/** In a unit that people can judge at once. */
export function span(ms: number): string {
  if (ms < 1_000) return `${Math.max(0, Math.round(ms))} ms`
  if (ms < 180_000) return `${Math.round(ms / 1_000)} s`
  return ms < 3 * 3_600_000 ? `${Math.round(ms / 60_000)} min` : `${Math.round(ms / 3_600_000)} h`
}
