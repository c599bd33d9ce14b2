/** DR1: which masters a drill moves, and what speaks against it. */

import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId, NodeId, SiteId } from '@baton/shared/base/ids'
import { DRILL_MARK } from '@baton/shared/core/mastership/registry/grants/switchover'
import { successors } from '@baton/shared/core/mastership/succession'
import type { OperatorToken } from '@baton/shared/formats/statements/types'
import { type ClusterOutcome, NO_LOSS } from '@baton/shared/insight/cluster-outcome'
import { explainLoss } from '@baton/shared/insight/loss'
import { type ClusterFacts, type NodeFacts, type Overview, sitesOf } from '@baton/shared/insight/overview'
import { roleSuffices } from '@baton/shared/trust/operator-token'
import { VERSION } from '../../platform/program/version.ts'
import { quoted } from '../../platform/text/invisible.ts'
import type { Part, Plan } from './format.ts'
import { isSpread, lacksOf } from './redundancy.ts'
import { span } from './span.ts'

/** What the operator has asked for. */
export interface Wish extends Pick<Plan, 'id' | 'reason' | 'holdMs' | 'bounds'> {
  readonly clusters: readonly string[]
  readonly site: string | null
  readonly despite: readonly string[]
  /** Null: no crash. */
  readonly commands: { readonly stop: string; readonly start: string } | null
  readonly operators: readonly Pick<OperatorToken, 'cluster' | 'name' | 'role' | 'expiresAt'>[]
}

export interface Planned {
  readonly plan: Plan
  /** Of a crash: how long the chain stalls by calculation. */
  readonly stallMs: number | null
  /** Sentences. With any, the drill does not begin. */
  readonly refusals: readonly string[]
}

const GOES_ON: readonly ClusterOutcome['outcome'][] = ['unaffected', 'drops-standby', 'fails-over']

/** @throws BatonError BAD_REQUEST for a name that the network does not have, DRILL_REFUSED when there is nothing to move */
export function planDrill(overview: Overview, wish: Wish): Planned {
  checkNames(overview, wish)
  const { id, reason, holdMs, bounds, commands } = wish
  const affected = overview.clusters.filter((facts) => leaving(facts, wish).length > 0)
  const chosen = overview.clusters.filter((facts) =>
    wish.clusters.length === 0 ? affected.includes(facts) : wish.clusters.includes(facts.cluster),
  )
  const idle = chosen.find((facts) => !affected.includes(facts) || masterOf(facts) === undefined)
  if (idle !== undefined) throw nothingToMove(idle.cluster, masterOf(idle) === undefined ? null : wish.site)
  if (!chosen.some((facts) => moves(facts, wish))) throw nothingToMove('the drill', wish.site)
  const nodes = chosen.flatMap((facts) => leaving(facts, wish).map(({ node }) => node))
  const plan: Plan = {
    id,
    network: overview.network,
    version: VERSION,
    reason,
    site: wish.site as SiteId | null,
    crash: commands && { nodes, ...commands },
    holdMs,
    bounds,
    parts: chosen.map((facts) => partOf(facts, wish)),
    leftOut:
      wish.site === null ? [] : affected.filter((facts) => !chosen.includes(facts)).map(({ cluster }) => cluster),
    despite: [...new Set(wish.despite)] as ClusterId[],
    nodes: overview.clusters.flatMap(({ cluster, nodes }) =>
      nodes.filter(({ up }) => up).map(({ node, site, role }) => ({ node, site, cluster, role })),
    ),
  }
  const crash = commands && crashOutlook(overview, plan)
  const refusals = [
    ...lacksOf(overview, plan),
    ...chosen.flatMap((facts) => [
      ...tokenRefusals(facts, wish, overview.at + longestMs(plan)),
      ...partRefusals(facts, wish),
    ]),
    ...overview.clusters.flatMap((facts) => switchoverRefusal(facts, chosen.includes(facts))),
    ...(crash?.refusals ?? []),
  ]
  return { plan, stallMs: crash?.stallMs ?? null, refusals }
}

/** From the beginning until the network is whole, if every bound is used up. */
export function longestMs({ crash, parts, holdMs, bounds }: Plan): number {
  return (crash === null ? 0 : bounds.returnMs) + parts.length * bounds.switchMs + holdMs + bounds.returnMs
}

function checkNames({ network, clusters }: Overview, wish: Wish): void {
  const check = (what: string, names: readonly string[], known: readonly string[]) => {
    const unknown = names.find((name) => !known.includes(name))
    if (unknown === undefined) return
    throw new BatonError('BAD_REQUEST', `network ${network} has no ${what} ${quoted(unknown)}`, {
      remedy: `give one of ${known.join(', ')}`,
    })
  }
  check(
    'cluster',
    [...wish.clusters, ...wish.despite],
    clusters.map(({ cluster }) => cluster),
  )
  check('site', wish.site === null ? [] : [wish.site], sitesOf(clusters.flatMap(({ nodes }) => nodes)))
}

function nothingToMove(who: string, site: string | null): BatonError {
  return new BatonError('DRILL_REFUSED', `${who} has no master${site === null ? '' : ` at site ${site}`} to move`, {
    remedy: '`baton status` shows where the masters are',
  })
}

export function masterOf({ nodes }: ClusterFacts): NodeFacts | undefined {
  return nodes.find(({ role }) => role === 'master')
}

/** The nodes that the cluster must do without: in a crash of a site all of them there, otherwise only a master. */
function leaving({ nodes }: ClusterFacts, { site, commands }: Wish): readonly NodeFacts[] {
  if (site === null) return nodes.filter(({ role }) => role === 'master')
  return nodes.filter((node) => node.site === site && (node.role === 'master' || (commands !== null && node.up)))
}

function moves(facts: ClusterFacts, wish: Wish): boolean {
  return leaving(facts, wish).some(({ role }) => role === 'master')
}

/** One at another site is preferred, and a drill of a site takes no other. */
function heirOf(facts: ClusterFacts, wish: Wish): NodeFacts | undefined {
  if (!moves(facts, wish)) return undefined
  const standbys = successors(facts.nodes, masterOf(facts)!.site).filter(({ role, up }) => role === 'standby' && up)
  return standbys.find(({ site }) => site !== masterOf(facts)!.site) ?? (wish.site === null ? standbys[0] : undefined)
}

function partOf(facts: ClusterFacts, wish: Wish): Part {
  const { cluster } = facts
  const [{ node, site, engine }, heir] = [masterOf(facts)!, heirOf(facts, wish)]
  return {
    cluster,
    operator: wish.operators.find((operator) => operator.cluster === cluster)?.name ?? '',
    home: { node, site },
    heir: heir === undefined ? null : { node: heir.node, site: heir.site },
    isSpread: isSpread(facts),
    engine: engine?.kind ?? null,
  }
}

function tokenRefusals({ cluster }: ClusterFacts, { operators, clusters }: Wish, endsAt: number): readonly string[] {
  const token = operators.find((operator) => operator.cluster === cluster)
  if (token === undefined) {
    const otherwise = clusters.length === 0 ? ', or name the clusters that take part' : ''
    return [`Only an operator of ${cluster} can drill ${cluster}: add a token of that member with --token${otherwise}.`]
  }
  if (!roleSuffices(token.role, 'operator'))
    return [`The token for ${cluster} needs the role operator, not ${token.role}.`]
  return token.expiresAt > endsAt ? [] : [`The token for ${cluster} could expire before the masters have returned.`]
}

function partRefusals(facts: ClusterFacts, wish: Wish): readonly string[] {
  const { cluster, policy } = facts
  return [
    wish.despite.includes(cluster) && `${cluster} takes part in the drill, so --despite cannot name it.`,
    moves(facts, wish) &&
      heirOf(facts, wish) === undefined &&
      `${cluster} has no standby${wish.site === null ? '' : ` outside site ${wish.site}`}.`,
    wish.bounds.returnMs <= policy.settleTimeMs &&
      `A switch back of ${cluster} may wait ${span(policy.settleTimeMs)} (settleTimeMs), so --max-return must be longer.`,
  ].filter((refusal) => refusal !== false)
}

export function isOfDrill({ switchover }: ClusterFacts, { id }: Plan): boolean {
  return switchover?.id.startsWith(`${DRILL_MARK}${id}`) === true
}

/** A drill plans its return at the arbiter, so two drills see each other. */
export function switchoverRefusal({ cluster, switchover }: ClusterFacts, takesPart: boolean): readonly string[] {
  if (switchover === null) return []
  if (switchover.id.startsWith(DRILL_MARK)) return [`Another drill of ${cluster} has not returned yet.`]
  return takesPart || switchover.due ? [`A switchover of ${cluster} is planned.`] : []
}

function crashOutlook(overview: Overview, { crash, parts, bounds }: Plan): Omit<Planned, 'plan'> {
  const { chain, stallMs, clusters } = explainLoss(overview, { ...NO_LOSS, nodes: crash!.nodes })
  const stuck = clusters.filter(
    ({ cluster, outcome }) => parts.some((part) => part.cluster === cluster) && !GOES_ON.includes(outcome),
  )
  const refusals = [
    ...stuck.map(({ cluster }) => `${cluster} would not go on by a failover after this crash.`),
    stallMs === null &&
      `${chain === 'stops' ? 'This crash would stop' : 'It is unknown what this crash does to'} the chain.`,
    (stallMs ?? 0) > bounds.outageMs &&
      `This crash may stall the chain for ${span(stallMs!)}, which is more than --max-outage.`,
  ]
  return { stallMs, refusals: refusals.filter((refusal) => refusal !== false) }
}

/** DR5: a master keeps a standby at a third site, so the node at the home site may never return to the sync set. With two sites it must. */
export function mayStayAway(nodes: Plan['nodes'], { cluster, home }: Part, master: NodeId): boolean {
  const own = nodes.filter((one) => one.cluster === cluster)
  const at = own.find(({ node }) => node === master)?.site
  return at !== undefined && own.some(({ site }) => site !== at && site !== home.site)
}
