/**
 * RG3, RG6, EL6 without an authority: each arbiter node hears the reports of all nodes, and sends what it has heard with its promises. The registry
 * machine then decides with what a majority has heard. It gets all reports in the order of their age, as an authority would have received them.
 */
import { compareTokens, type Instant, type NodeId } from '../../../base/ids.ts'
import { whyFrozen } from '../registry/eligibility/freeze.ts'
import { registryStep } from '../registry/machine.ts'
import type { RegistryContext, RegistryEvent, RegistryInput } from '../registry/messages.ts'
import { type Acknowledged, type Created, type RegistryState, startAuthority } from '../registry/types.ts'
import { majorityOf } from './ballot.ts'
import type { ArbiterHearing, ToldHearing } from './types.ts'

export function toldHearing(hearing: ArbiterHearing, now: Instant): ToldHearing {
  const ageMs = (at: Instant) => Math.max(0, Math.floor(now - at))
  const { foreignSilence: foreign } = hearing
  return {
    listeningMs: ageMs(hearing.since),
    reports: [...hearing.reports].map(([node, { at, ...heard }]) => ({ node, ageMs: ageMs(at), ...heard })),
    links: [...hearing.links].map(([node, { state, at }]) => ({ node, state, ageMs: ageMs(at) })),
    grantedMs: hearing.grantedAt === null ? null : ageMs(hearing.grantedAt),
    foreignSilence:
      foreign === null
        ? null
        : {
            reporters: foreign.reporters,
            clusters: foreign.clusters,
            silentForMs: foreign.silentForMs,
            ageMs: ageMs(foreign.at),
          },
  }
}

export type Told = ReadonlyMap<NodeId, ToldHearing>
type Reports = RegistryState['hearing']['reports']

/** The state of an authority that has heard everything that these arbiter nodes have heard, and the events of the registry machine meanwhile. */
export function hearTogether(
  registry: Created,
  told: Told,
  nodes: readonly NodeId[],
  context: RegistryContext,
): { readonly state: RegistryState; readonly events: readonly RegistryEvent[] } {
  const at = (ageMs: number) => (context.now - ageMs) as Instant
  let state = startAuthority(registry, at(listeningMs(told, nodes)))
  const events: RegistryEvent[] = []
  for (const node of registry.nodes.keys()) {
    for (const { ageMs, input } of heardOf(node, told)) {
      const taken = registryStep(state, input, { ...context, now: at(ageMs) })
      // A report that would freeze the registry is ignored. Freezing (RG8) is for a registry that may be an old copy, but a majority has the newest
      // state.
      if (isFrozen(taken.state)) continue
      state = taken.state
      events.push(...taken.events)
    }
  }
  const granted = [...told.values()].flatMap(({ grantedMs }) => (grantedMs === null ? [] : [grantedMs]))
  const grantedAt = granted.length === 0 ? null : at(Math.max(...granted))
  // A new master may not have reported yet. It counts as heard since the time at which an arbiter node learned of its grant.
  const reports = withLogs(state.hearing.reports, told)
  const hearing = {
    ...state.hearing,
    reports,
    grantedAt,
    masterActedAt: grantedAt,
    // A report that is replayed here has made nobody ask.
    askedAt: null,
    foreignSilence: foreignOf(told, at),
  }
  // RC3: the reports of earlier processes are not replayed, so whether a log was heard to its end is not known here.
  const { registry: heard } = state
  const lengths = heard.status === 'absent' ? [] : [...heard.acknowledged]
  const acknowledged = new Map(lengths.map(([node, { token, durableIndex }]) => [node, { token, durableIndex }]))
  return {
    state: { registry: lengths.length === 0 ? heard : ({ ...heard, acknowledged } as Created), hearing },
    events,
  }
}

/** Whether the registry machine is frozen or being restored. Here no such state is ever accepted. */
export function isFrozen({ registry }: RegistryState): boolean {
  return registry.status !== 'absent' && whyFrozen(registry) !== null
}

/** How long a majority has been listening. An arbiter node that has just started has heard nothing yet, so its silence must not count. */
function listeningMs(told: Told, nodes: readonly NodeId[]): number {
  const longest = [...told.values()].map((hearing) => hearing.listeningMs).sort((a, b) => b - a)
  return longest[Math.min(majorityOf(nodes), longest.length) - 1] ?? 0
}

/** All reports of a node, oldest first. */
function reportsOf(node: NodeId, told: Told): ToldHearing['reports'] {
  const all = [...told.values()].flatMap(({ reports }) => reports.filter((each) => each.node === node))
  return all.sort((a, b) => b.ageMs - a.ageMs)
}

interface Heard {
  readonly ageMs: number
  readonly input: RegistryInput
}

/** The registry inputs for one node: its session, the reports of its newest process, and the closing of its links. */
function heardOf(node: NodeId, told: Told): readonly Heard[] {
  const reports = reportsOf(node, told)
  const links = [...told].filter(([other]) => other !== node).flatMap(([, { links }]) => links)
  const ofNode = links.filter((link) => link.node === node)
  // A node that has sent a promise is running.
  const open = told.has(node) || ofNode.some(({ state }) => state === 'open')
  const closed = ofNode.filter(({ state }) => state === 'closed').map(({ ageMs }) => ageMs)
  const session = reports.at(-1)?.life
  if (session === undefined) return []
  const newest = reports.filter(({ life }) => life === session)
  const heard: Heard[] = [
    { ageMs: newest[0]?.ageMs ?? 0, input: { kind: 'sessionOpened', node, session } },
    ...newest.map(({ ageMs, report }): Heard => ({ ageMs, input: { kind: 'report', node, session, report } })),
  ]
  if (!open && closed.length > 0) {
    heard.push({ ageMs: Math.min(...closed), input: { kind: 'sessionClosed', node, session } })
  }
  return heard
}

/** EL6: a log is incomplete if any arbiter node has seen it longer. Otherwise the last report counts. */
function withLogs(reports: Reports, told: Told): Reports {
  const judged = new Map(reports)
  for (const [node, report] of reports) {
    const heard = reportsOf(node, told).filter(({ life }) => life === report.session)
    const short = heard.filter(({ complete }) => !complete)
    const longest = short.reduce<Acknowledged | null>((best, { acknowledged }) => {
      return best === null || isLonger(acknowledged, best) ? acknowledged : best
    }, null)
    const acknowledged = longest ?? heard.at(-1)?.acknowledged ?? report.acknowledged
    const complete = longest === null && heard.at(-1)?.report.complete !== false
    judged.set(node, { ...report, acknowledged, complete, isUnheard: undefined })
  }
  return judged
}

function isLonger(a: Acknowledged, b: Acknowledged): boolean {
  const order = compareTokens(a.token, b.token)
  return order > 0 || (order === 0 && a.durableIndex > b.durableIndex)
}

function foreignOf(told: Told, at: (ageMs: number) => Instant): RegistryState['hearing']['foreignSilence'] {
  const all = [...told.values()].flatMap(({ foreignSilence }) => (foreignSilence === null ? [] : [foreignSilence]))
  const [newest] = all.sort((a, b) => a.ageMs - b.ageMs)
  if (newest === undefined) return null
  const { ageMs, ...silence } = newest
  return { ...silence, at: at(ageMs) }
}
