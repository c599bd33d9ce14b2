/**
 * EL14: tells a site that is gone from one that is busy. The kernel of a busy or paused host still answers a connect. So a site is *dark* when the nodes
 * of this cluster there are late, and no node there sends anything or answers a connect. A firewall may drop connects, so only nodes count that have
 * answered one before, and they must be of two members at least.
 */
import type { Instant, NodeId, SiteId } from '../../../base/ids.ts'
import { darkAnswerMs, patienceMs } from '../../../formats/genesis/waits.ts'
import { type CurrentStep, setPeers } from '../current-step.ts'
import type { NodeInput } from '../io.ts'
import type { NodeState } from '../state.ts'
import { isLate } from './doubt.ts'

/** Called at each tick. */
export function watchSites(step: CurrentStep): void {
  const { state, context } = step
  const { far, links, siteSilence, knocks, roundTripsMs } = state.peers
  // From then on, the closed links say the same.
  if (siteSilence?.nodes.some((node) => links.has(node)) === false) setPeers(step, { siteSilence: null })
  if (knocks.nextAt === null || context.now < knocks.nextAt) return
  // A failover takes no longer. Only then do the links count as missing (SP2).
  if (siteSilence?.level === 'dark') setPeers(step, { siteSilence: { ...siteSilence, level: 'cut' } })
  if (siteSilence !== null) return
  const isOwn = (node: NodeId) => links.get(node) === state.config.election.cluster
  for (const site of new Set([...far].flatMap(([node, at]) => (isOwn(node) ? [at] : [])))) {
    const nodes = nodesAt(state, site)
    if (membersOf(state, nodes) < 2) continue
    const untried = nodes.filter((node) => !knocks.answers.has(node))
    if (untried.length > 0) {
      knock(step, untried, patienceMs(state.config.election))
      return
    }
    const answering = nodes.filter((node) => knocks.answers.get(node) && roundTripsMs.has(node))
    const isQuiet = nodes.filter(isOwn).every((node) => answering.includes(node) && isLate(state, node, context.now))
    if (!isQuiet || membersOf(state, answering) < 2) continue
    knock(step, nodes, darkAnswerMs(Math.max(...answering.map((node) => roundTripsMs.get(node)!))))
    setPeers(step, { siteSilence: { level: 'quiet', nodes } })
    return
  }
  if (knocks.hasNewLinks) setPeers(step, { knocks: { ...knocks, hasNewLinks: false } })
}

export function hearKnocks(step: CurrentStep, { results }: Extract<NodeInput, { kind: 'knocked' }>): void {
  const { state, context } = step
  const { siteSilence, knocks, links } = state.peers
  const answers = new Map(knocks.answers)
  for (const [node, result] of results)
    if (links.has(node)) answers.set(node, answers.get(node) || result === 'answered')
  setPeers(step, {
    knocks: { ...knocks, answers, nextAt: (context.now + patienceMs(state.config.election) / 2) as Instant },
  })
  if (siteSilence === null) return
  const isDark = results.every(([node, result]) => result === 'silent' || (result === 'unknown' && !answers.get(node)))
  setPeers(step, { siteSilence: isDark ? { ...siteSilence, level: 'dark' } : null })
  if (isDark) step.events.push({ kind: 'site-dark', nodes: siteSilence.nodes })
}

/** Whatever comes from a silent site ends its silence. Returns whether it has. */
export function hearSite(step: CurrentStep, input: NodeInput): boolean {
  const isFromPeer = input.kind === 'arriving' || (input.kind === 'link' && input.up)
  const from = isFromPeer ? input.peer : 'from' in input ? input.from : null
  const isHeard = step.state.peers.siteSilence?.nodes.some((node) => node === from) === true
  if (isHeard) setPeers(step, { siteSilence: null })
  return isHeard
}

function knock(step: CurrentStep, peers: readonly NodeId[], withinMs: number): void {
  setPeers(step, { knocks: { ...step.state.peers.knocks, nextAt: null } })
  step.send.push({ kind: 'knock', peers, withinMs })
}

function nodesAt({ peers: { far } }: NodeState, site: SiteId): readonly NodeId[] {
  return [...far].flatMap(([node, at]) => (at === site ? [node] : []))
}

function membersOf({ peers: { links } }: NodeState, nodes: readonly NodeId[]): number {
  return new Set(nodes.map((node) => links.get(node))).size
}
