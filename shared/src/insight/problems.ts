/** DG2: every problem that the diagnosis knows. Causes come before what follows from them. Other languages have the sentences in the console. */

import { holdsVote, waitLine } from '../core/mastership/registry/operators/explain-wait.ts'
import { describeErrors, dueErrors } from '../formats/node-errors.ts'
import { remedyOfAlert } from './alert-remedies.ts'
import { alertRow, hasTrait } from './alerts.ts'
import { continuing, remedyOfLostLogs } from './lost-log-remedies.ts'
import {
  awaitsRecovery,
  byCause,
  differingResults,
  isAlone,
  lacksLogs,
  lostLogs,
  lostSites,
  nobodyHeard,
  unlinkedMasters,
  waitingForControlPlane,
} from './network-findings.ts'
import { hasProcess, lags, missesMaster, nodesOf, unheardOf } from './node-state.ts'
import { type ClusterFacts, hasAlert, knowsRegistry, lacksPolicy, namesOf } from './overview.ts'
import type { AtNode, Found, InCluster, InNetwork, ProblemRow, Scene } from './problem.ts'
import {
  beforeRecovery,
  endBar,
  endFreeze,
  explain,
  findMaster,
  masterOf,
  ofEngine,
  ofObstacle,
  rebuildNext,
  replaceMaster,
  restoreFailover,
  waits,
} from './remedies.ts'
import { act, decide, FORK_PAGE, names, reachControlPlane, remedy, resume, revive, settle } from './steps.ts'
import { missesMany, validatorOf } from './voting.ts'

/** What follows when nodes do not reach each other. */
const OF_CUT = ['master-cut-off', 'node-cut-off', 'authority-down', 'catch-up-stuck', 'snapshot-stuck']
const OF_SILENCE = ['no-master', 'master-unknown', 'direct-link-stuck']

const state = (isDown: boolean) => (isDown ? 'down' : 'unreachable')
const page = (name: string) => () => remedy([decide(name)])
const bringBack = ({ nodes }: Scene<InNetwork>) => revive(nodes)
const reconnect = ({ found }: Scene<InNetwork>) => remedy([act('fix-network', found.nodes ?? [])])
const removeObstacle = (place: InCluster) => ofObstacle(place, place.now) ?? waits(place)

function ofSplit(state: string) {
  const find = ({ overview: { split } }: InNetwork) => split?.state === state && { subject: split.sites.join(', ') }
  return { of: 'network', isWide: true, explains: OF_CUT, find, remedy: reconnect } as const
}

function ofVoting(...states: readonly string[]) {
  const find = ({ voting }: InCluster) =>
    voting !== null && states.includes(voting.state) && { detail: voting.why, broken: true }
  return { of: 'cluster', severity: 'outage', find } as const
}

const TABLE = {
  forked: {
    of: 'network',
    isWide: true,
    severity: 'unsafe',
    explains: ['history-differs', 'differs-from-network'],
    find: ({ overview }) => byCause(overview, 'fork'),
    sentence: (nodes) => `The chain has forked, and no operator has ordered that. The other side is at ${nodes}.`,
    remedy: () => remedy([FORK_PAGE]),
  },
  'nobody-heard': {
    of: 'network',
    isWide: true,
    severity: 'outage',
    find: nobodyHeard,
    // Only an answer names the network, and its nodes.
    sentence: (network) =>
      network === ''
        ? 'No node that was asked answers. Others may run: ask one with --url HOST:PORT.'
        : 'No node of the network is heard.',
    remedy: ({ nodes }) =>
      nodes.length > 0 ? revive(nodes) : remedy([decide('operate/operating.md#something-is-wrong-start-here')]),
  },
  alone: {
    of: 'network',
    isWide: true,
    severity: 'outage',
    explains: [...OF_CUT, ...OF_SILENCE],
    find: isAlone,
    sentence: (nodes) => `No other member is heard by ${nodes}.`,
    remedy: ({ overview, nodes }) =>
      remedy([act('fix-network', names(nodesOf(overview.clusters).filter(({ up }) => up))), ...revive(nodes).steps]),
  },
  'results-differ': {
    of: 'network',
    isWide: true,
    severity: 'outage',
    find: differingResults,
    sentence: (nodes) => `Masters have different results of the last block: ${nodes}.`,
    remedy: rebuildNext,
    note: 'Then ask again. If its program or module differs, correct that before the start.',
  },
  'control-site-down': {
    of: 'network',
    isWide: true,
    severity: 'outage',
    find: (place) => lostSites(place, true),
    sentence: (site, isDown) => `Site ${site} is ${state(isDown)}, and with it the control plane.`,
    remedy: ({ nodes }) =>
      remedy([act('start-control-plane', []), ...revive(nodes).steps], [decide('network/control-plane.md')]),
    note: 'Failovers wait for the control plane. Restore it elsewhere only if its host is switched off and stays away.',
  },
  'site-down': {
    of: 'network',
    isWide: true,
    severity: 'outage',
    // One silent node shows nothing about its site, and its own problem says more.
    find: (place) => lostSites(place, false).filter(({ unheard }) => unheard?.length !== 1),
    sentence: (site, isDown) => `Site ${site} is ${state(isDown)}: none of its nodes is heard.`,
    remedy: bringBack,
  },
  'side-lost': {
    of: 'network',
    isWide: true,
    severity: 'outage',
    find: ({ overview: { split } }) =>
      split?.state === 'side-lost' && {
        subject: split.lost.join(', '),
        nodes: split.lost,
        ...continuing(split.clusters),
      },
    sentence: (nodes) => `The side that ran the chain is not heard: ${nodes}.`,
    remedy: remedyOfLostLogs,
    note: 'Then nothing is lost. If they are only cut off, they still decide blocks, so fix their network. Going on without them rolls back the blocks that only they have.',
  },
  'split-stops': {
    ...ofSplit('stops'),
    severity: 'outage',
    sentence: (sites) => `The network is split (sites: ${sites}), and no side can continue.`,
    note: 'Nothing is lost meanwhile.',
  },
  'split-stalls': {
    ...ofSplit('stalls'),
    severity: 'outage',
    sentence: (sites) => `The network is split (sites: ${sites}), and no side is chosen yet.`,
    note: 'The control plane chooses a side within seconds. Nothing is lost.',
  },
  split: {
    ...ofSplit('continues'),
    severity: 'risk',
    sentence: (sites) => `The network is split (sites: ${sites}).`,
    note: 'The nodes beyond the cut run, and catch up by themselves.',
  },
  'control-plane-needed': {
    of: 'network',
    isWide: true,
    severity: 'outage',
    find: (place) =>
      Boolean(waitingForControlPlane(place)?.length) && {
        subject: waitingForControlPlane(place)!.join(', '),
        ...keepRunning(votingWithoutArbiter(place)),
      },
    sentence: (names) => `The control plane is out of reach, and ${names} cannot vote without it.`,
    remedy: ({ overview, nodes }) => reachControlPlane(overview, nodes),
  },
  'logs-lost': {
    of: 'network',
    isWide: true,
    severity: 'outage',
    explains: ['archive-gap', 'recovery-stuck', 'differs-from-network'],
    find: lostLogs,
    sentence: (names) =>
      `No node of ${names} has a complete log, as after a restore. Nothing runs until an operator acts.`,
    remedy: remedyOfLostLogs,
    note: 'A recovery needs the role owner, and rolls back all blocks that no running node has.',
  },
  'blocks-at-stake': {
    of: 'network',
    isWide: true,
    severity: 'outage',
    explains: ['archive-gap'],
    find: ({ overview }) => !lacksLogs(overview) && byCause(overview, 'archive-unexecuted'),
    sentence: (nodes) => `A folder of ${nodes} has later blocks than the chain, and they cannot be executed.`,
    remedy: ({ nodes }) => remedy([decide('storage/copies.md#later-blocks-that-a-node-cannot-execute', names(nodes))]),
  },
  'node-cannot-start': {
    of: 'node',
    severity: 'outage',
    explains: OF_SILENCE,
    find: ({ node: { up, role, blockers = [] }, chain }) =>
      !up &&
      blockers.length > 0 && {
        broken: role === 'master' || chain !== 'moves',
        detail: blockers.map(({ why }) => why).join('; '),
      },
    sentence: (name) => `${name} cannot start.`,
    remedy: bringBack,
  },
  'node-hangs': {
    of: 'node',
    severity: 'outage',
    explains: OF_SILENCE,
    find: ({ node: { up, role, silence }, chain }) =>
      !up && silence === 'hangs' && { broken: role === 'master' || chain !== 'moves' },
    sentence: (name) => `${name} hangs: it accepts connections and does not answer.`,
    remedy: bringBack,
  },
  'engine-jailed': {
    ...ofVoting('jailed'),
    sentence: (name) => `${name} is jailed by the chain of its engine.`,
    remedy: page('validator/validator-status.md'),
    note: 'Fix the cause, then send the unjail transaction.',
  },
  'engine-out-of-set': {
    ...ofVoting('out-of-set'),
    sentence: (name) => `${name} is not in the validator set of its chain.`,
    remedy: page('validator/validator-status.md'),
    note: 'Check its stake, and that engine.key is its key.',
  },
  'master-cut-off': {
    of: 'mastership',
    severity: 'outage',
    explains: OF_CUT,
    find: ({ overview, cluster, now, isLed, cutOff }) =>
      isLed && (overview.split ? now.reasons.includes('cut-off') : cluster.nodes.some((node) => node === cutOff)),
    sentence: (name) => `The master of ${name} runs, but is cut off from the other masters.`,
    remedy: ({ cluster }) => remedy([act('fix-network', masterOf(cluster))]),
    note: 'A standby that reaches the others takes over by itself.',
  },
  'masters-unlinked': {
    of: 'network',
    severity: 'notice',
    find: unlinkedMasters,
    sentence: (pairs) => `Masters run, but have no link: ${pairs}.`,
    remedy: reconnect,
  },
  'member-down': {
    of: 'cluster',
    severity: 'outage',
    find({ cluster }) {
      const nodes = nodesOf([cluster])
      return nodes.length > 0 && !nodes.some(hasProcess) && unheardOf(nodes)
    },
    sentence: (name, isDown) => `${name} is ${state(isDown)}: none of its nodes is heard.`,
    remedy: bringBack,
  },
  'master-waits': {
    of: 'mastership',
    severity: 'outage',
    find: (place) => place.now.reasons.includes('master-waits') && waitOf(place),
    sentence: (name) => `The master of ${name} has restarted, and does not vote yet.`,
    remedy: removeObstacle,
  },
  'no-master': {
    of: 'cluster',
    severity: 'outage',
    find: ({ cluster }) => cluster.master === null && knowsRegistry(cluster) && cluster.frozen === null,
    sentence: (name) => `${name} has no master.`,
    remedy: findMaster,
  },
  'master-unknown': {
    of: 'cluster',
    severity: 'outage',
    find: ({ cluster, overview }) => cluster.master === null && cluster.source === 'outside' && !overview.split,
    sentence: (name) => `The nodes that answer do not know the master of ${name}.`,
    // If its nodes run and have not answered, only the way to them is missing.
    remedy: (scene) =>
      scene.nodes.length > 0 && scene.nodes.every(({ up, height }) => up && height === null)
        ? remedy([act('fix-network', names(scene.nodes))], explain(scene))
        : findMaster(scene),
  },
  'master-down': {
    of: 'mastership',
    severity: 'outage',
    find: (place) => !place.isLed && { ...waitOf(place), ...heldUp(place) },
    sentence: (name) => `The master of ${name} is not heard.`,
    remedy(scene) {
      const { steps, otherwise } = removeObstacle(scene)
      const isNamed = (node: string) => steps.some((step) => step.kind === 'act' && step.on.includes(node))
      return remedy(
        [...steps, ...revive(scene.nodes.filter(({ node, role }) => role === 'master' && !isNamed(node))).steps],
        otherwise,
      )
    },
  },
  'not-voting': {
    of: 'mastership',
    severity: 'outage',
    find: (place) =>
      isActive(place) && place.now.reasons.some((one) => one !== 'cut-off' && one !== 'no-side') && heldUp(place),
    sentence: (name) => `The master of ${name} waits for a standby and cannot vote.`,
    remedy: removeObstacle,
  },
  recovering: {
    of: 'cluster',
    severity: 'outage',
    explains: ['recovery-stuck'],
    find(place) {
      const { cluster, overview } = place
      if (cluster.recovering) return waitOf(place)
      const awaits = awaitsRecovery(cluster) && !cluster.observer && !validatorOf(overview) && !lacksLogs(overview)
      return awaits && { detail: 'no node of its sync set has a complete log' }
    },
    sentence: (name) => `${name} is recovering and does not vote.`,
    remedy: (scene) =>
      awaitsRecovery(scene.cluster) ? (beforeRecovery(scene) ?? waits(scene)) : removeObstacle(scene),
  },
  'engine-absent': {
    ...ofVoting('held-back', 'misses'),
    explains: ['signs-nothing'],
    sentence: (name) => `${name} does not vote in the chain of its engine.`,
    remedy: ofEngine,
  },
  'engine-stalled': {
    ...ofVoting('stalled'),
    sentence: (name) => `The engines of ${name} get no new block.`,
    remedy: ({ nodes }: Scene<InCluster>) => remedy([act('fix-engine', names(nodes))]),
    note: 'The chain itself may have stalled: compare the height with that of another validator.',
  },
  'engine-unknown': {
    ...ofVoting('unknown'),
    sentence: (name) => `It is unknown whether ${name} votes in the chain of its engine.`,
    remedy: ofEngine,
  },
  'control-plane-down': {
    of: 'network',
    severity: 'risk',
    find: (place) =>
      waitingForControlPlane(place)?.length === 0 &&
      keepRunning(place.overview.clusters.filter(({ arbiters }) => arbiters === null)),
    sentence: () => 'The control plane is out of reach.',
    remedy: ({ overview, nodes }) => reachControlPlane(overview, nodes),
    note: 'Until then, only clusters with their own arbiter can fail over or drop a standby.',
  },
  'cluster-unknown': {
    of: 'cluster',
    severity: 'risk',
    find: ({ cluster }) => cluster.source === 'nobody',
    sentence: (name) => `Nothing is known about ${name}.`,
    remedy: page('network/control-plane.md'),
  },
  frozen: {
    of: 'cluster',
    severity: 'risk',
    find: ({ cluster }) => cluster.frozen !== null && keepRunning([cluster], cluster.frozen),
    sentence: (name) => `The registry of ${name} is frozen, so it cannot fail over.`,
    remedy: ({ cluster }) => endFreeze(cluster),
  },
  'order-waits': {
    of: 'mastership',
    severity: 'risk',
    find({ cluster, overview }) {
      const due = cluster.switchover?.due ? undefined : dueErrors(cluster, cluster.master!.epoch, overview.at)
      const detail = cluster.orders[0]?.why ?? (due && describeErrors(due))
      return detail !== undefined && { detail, ...(cluster.pause !== null && { remedy: 'paused' }) }
    },
    sentence: (name) => `The master of ${name} must be replaced.`,
    remedy: replaceMaster,
  },
  paused: {
    of: 'mastership',
    severity: 'risk',
    find: ({ cluster: { pause } }) => pause !== null && { detail: `${pause.by}: ${pause.why}` },
    sentence: (name) => `Switches of ${name} are paused, so it cannot fail over.`,
    remedy: ({ cluster }) => resume(cluster),
  },
  'node-waits': {
    of: 'node',
    severity: 'risk',
    find: ({ node: { node, role, waits }, cluster, isLed }) =>
      waits !== undefined &&
      !holdsVote(waits) &&
      (role !== 'standby' || isLed) && {
        detail: waitLine(waits, node, cluster.cluster),
        mustRun: names(cluster.nodes.filter((other) => other.up && other.node !== node)),
      },
    sentence: (name) => `${name} has restarted, and is not ready for a fault yet.`,
    remedy: removeObstacle,
    note: 'Stop no other node of its cluster meanwhile.',
  },
  'node-down': {
    of: 'node',
    severity: 'risk',
    explains: OF_SILENCE,
    find: ({ node }) =>
      !hasProcess(node) &&
      !node.blockers?.length &&
      node.role !== 'master' &&
      (node.silence === 'starts'
        ? { detail: 'its process is starting' }
        : node.silence !== 'refused' || { isDown: true }),
    sentence: (name, isDown) => `${name} is ${state(isDown)}.`,
    remedy: bringBack,
  },
  'node-cut-off': {
    of: 'node',
    severity: 'risk',
    find: ({ node, cluster, overview }) => missesMaster(cluster, node) && !overview.split,
    sentence: (name) => `${name} runs, but has no link with its master.`,
    remedy: ({ node, cluster }) => remedy([act('fix-network', [node.node, ...masterOf(cluster)])]),
  },
  'node-barred': {
    of: 'node',
    severity: 'risk',
    // A node with wrong results cannot verify itself, so its alert has the remedy.
    find: ({ node }) =>
      node.obstacles.includes('barred') && !hasAlert(node, 'differs-from-network') && { detail: node.bar?.why ?? null },
    sentence: (name) => `${name} is quarantined, and cannot be elected.`,
    remedy: endBar,
  },
  'node-unhealthy': {
    of: 'node',
    severity: 'risk',
    find: ownAlerts,
    sentence: (name) => `${name} reports a problem.`,
    // While the chain moves, the masters that this node misses run, and no switch gives it a link with them.
    remedy: ({ found: { alert = '' }, node: { node, role, isLinking }, cluster }) =>
      alert === 'no-quorum' && role !== 'master' && !isLinking
        ? remedy([act('fix-network', [node])])
        : remedyOfAlert(alert, node, cluster),
  },
  'node-lags': {
    of: 'node',
    severity: 'risk',
    find: ({ node, cluster }) => lags(node) && !missesMaster(cluster, node),
    sentence: (name) => `${name} lags behind its cluster.`,
    remedy: ({ node, cluster }) => remedy([settle([cluster])], [act('fix-host', [node.node])]),
  },
  'node-old-policy': {
    of: 'node',
    severity: 'risk',
    find: ({ node, cluster }) => lacksPolicy(cluster, node),
    sentence: (name) => `${name} lacks the newest policy of its cluster.`,
    remedy: (scene) => waits(scene),
  },
  'engine-misses': {
    of: 'cluster',
    severity: 'notice',
    find: ({ voting }) => voting?.state === 'votes' && missesMany(voting),
    sentence: (name) => `${name} has missed blocks in the chain of its engine.`,
    remedy: ({ cluster }) => remedy([], [act('fix-host', masterOf(cluster))]),
  },
  'no-failover': {
    of: 'mastership',
    severity: 'risk',
    find(place) {
      const { cluster, next } = place
      const isExplained =
        !isActive(place) ||
        cluster.pause !== null ||
        cluster.frozen !== null ||
        next.reasons.includes('no-control-plane')
      // An auditor needs no standby.
      const needsStandby = cluster.observer !== true || cluster.nodes.length > 1
      if (isExplained || !needsStandby || !knowsRegistry(cluster) || next.outcome === 'fails-over') return false
      if (next.reasons.includes('standby-required'))
        return { detail: 'durability is "required", so the next master needs a standby too' }
      return cluster.policy.syncReplicas > 0 || { detail: 'its policy asks for no standby' }
    },
    sentence: (name) => `${name} cannot fail over now.`,
    remedy: restoreFailover,
  },
  'chain-stands': {
    of: 'network',
    severity: 'outage',
    find: ({ chain, overview }) => chain === 'stands' && (overview.split?.state ?? 'continues') === 'continues',
    sentence: () => 'The chain has stalled.',
    remedy: ({ overview }) => remedy([settle(overview.clusters)], [decide('operate/operating.md')]),
  },
} satisfies Record<string, ProblemRow>

export type ProblemCode = keyof typeof TABLE
export type NotedCode = {
  [Code in ProblemCode]: (typeof TABLE)[Code] extends { note: string } ? Code : never
}[ProblemCode]

export const PROBLEMS: Readonly<Record<ProblemCode, ProblemRow>> = TABLE
export const PROBLEM_CODES = Object.keys(TABLE) as readonly ProblemCode[]

/** Those that still vote while the control plane is away. */
function votingWithoutArbiter({ overview, outcomes }: InNetwork): readonly ClusterFacts[] {
  return overview.clusters.filter(({ arbiters }, at) => arbiters === null && outcomes[at]!.outcome === 'unaffected')
}

/** EL13: without its arbiter, a master needs its whole sync set, and after a restart every node. */
function keepRunning(clusters: readonly ClusterFacts[], ...said: readonly string[]): Found {
  const needed = clusters.flatMap(({ nodes }) => {
    const needsAll = nodes.some(({ waits }) => waits?.kind === 'every-node')
    return nodes.filter(({ up, role }) => up && (needsAll || role === 'master' || role === 'standby'))
  })
  const warning =
    needed.length === 0 ? [] : [`do not stop ${names(needed).join(', ')}: each would cost its member's vote`]
  return { detail: [...said, ...warning].join('; ') || null, mustRun: names(needed) }
}

/** Its master runs, and is past any restart or recovery. */
function isActive({ cluster, now, isLed }: InCluster): boolean {
  return isLed && !cluster.recovering && !now.reasons.includes('master-waits')
}

/** Without a master, the cluster waits for whatever its restarted standby does. */
function waitOf({ cluster: { cluster, nodes }, isLed }: InCluster): Found {
  const waiting = nodes.find(({ role, waits }) => role === (isLed ? 'master' : 'standby') && waits !== undefined)
  return waiting?.waits === undefined ? {} : { detail: waitLine(waiting.waits, waiting.node, cluster) }
}

/** What keeps a standby from taking over, or a master from going on alone. The quickest to fix comes first. */
function heldUp({ now }: InCluster): Found {
  const reason = (['paused', 'frozen', 'no-control-plane', 'no-majority'] as const).find((one) =>
    now.reasons.includes(one),
  )
  return reason === undefined ? {} : { remedy: reason === 'no-control-plane' ? 'control-plane-needed' : reason }
}

/** The alerts that no other row repeats. */
function ownAlerts({ overview, chain, hasControlPlane, cluster, isLed, node }: AtNode): readonly Found[] {
  const said: readonly string[] = namesOf({
    'authority-down': !hasControlPlane,
    'no-quorum': chain !== 'moves',
    'not-following': missesMaster(cluster, node) || !isLed,
    stalled: cluster.nodes.some(({ role, up }) => role === 'standby' && !up),
  })
  const traits = namesOf({ 'of-voting': true, 'own-problem': true, 'of-wait': node.waits !== undefined })
  return node.health
    .filter(({ code }) => !said.includes(code) && !traits.some((trait) => hasTrait(code, trait)))
    .map(({ code, why }) => {
      // If the chain stands, the alert of a master says more than the stall itself.
      const broken = overview.chain?.stands === true && node.role === 'master' && alertRow(code)?.health === 'unhealthy'
      return { broken, detail: `${code}: ${why}`, alert: code }
    })
}
