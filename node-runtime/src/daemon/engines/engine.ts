/** The foreign consensus engine of this cluster, if it has one. It takes part in its chain only while this node is master. */

import type { NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { isLeading, type NodeState } from '@baton/shared/core/node/state'
import type { EngineReport, NodeEngine } from '@baton/shared/formats/engine-report'
import { votingOf } from '@baton/shared/insight/voting'
import type { Node } from '../node.ts'
import type { ChainEngine } from './chain-engine.ts'
import { isCometbft } from './cometbft/kind.ts'
import { EngineNodes } from './engine-nodes.ts'
import { watchEngine } from './engine-status.ts'
import { ExecEngine } from './exec/engine.ts'
import type { ExecConfig } from './exec/kind.ts'
import { type CometbftPorts, engineForCometbft } from './for-cometbft.ts'
import { engineKind } from './kinds.ts'
import { missingEngine } from './missing-engine.ts'
import { PeerEngines } from './peer-engines.ts'

export interface Engine extends Pick<ChainEngine, 'start' | 'stop'> {
  /** Undefined while this node knows of no engine in its cluster. */
  readonly report: () => EngineReport | undefined
  /** Of this node and the others of its cluster, as far as they are fresh. */
  readonly reports: () => readonly NodeEngine[]
  /** How long `stop` may take. */
  readonly stopMs: number
}

/** A process of the engine gets 10 s after SIGTERM, and as long after SIGKILL. */
const STOP_MS = 22_000
const RESIGN_EVERY_MS = 1_000
/** The engines of a cluster that starts get ready one after the other, which is no reason to hand over. */
const START_MS = 15_000

/** @throws BatonError CONFIG_INVALID, STORAGE_FAILED */
export function openEngine(node: Node): Engine {
  const { config, log, metrics, clock, state, enqueue, send, refused, fail } = node
  const { engine: settings } = config
  // A node without an engine has none to wait for at its start.
  let wasReady = settings === null
  let resigning: NodeJS.Timeout | null = null
  let starting: NodeJS.Timeout | undefined

  const changed = () => {
    const behind = engine.behind()
    const ready = behind === null
    enqueue({ kind: 'engine', ready })
    if (ready)
      log.info(
        { event: 'engine-ready' },
        settings === null ? 'the cluster has no engine any more' : 'the engine is in step with its chain',
      )
    else if (wasReady) log.warn({ event: 'engine-behind', why: behind }, `the engine cannot take part: ${behind}`)
    if (ready) wasReady = true
    else if (wasReady) resign()
  }
  /** SG4: a master whose engine cannot take part gives way to a node whose engine can. */
  const resign = () => {
    const behind = engine.behind()
    if (resigning !== null || behind === null) return
    const why = `the engine cannot take part: ${behind}`
    if (isLeading(state())) enqueue({ kind: 'resign', to: null, leaving: false, why })
    resigning = setTimeout(() => {
      resigning = null
      resign()
    }, RESIGN_EVERY_MS)
  }
  const { dataFolder, cluster } = config
  const othersHeight = (): number => Math.max(0, ...peers.reports().map(({ chain }) => chain?.height ?? 0))
  const needs = { state, enqueue, send, refused, fail, linked: () => node.links().open() }
  const ports: CometbftPorts = {
    ...needs,
    dataFolder,
    cluster,
    log,
    metrics,
    now: clock.now,
    changed,
    othersHeight,
    committed: () => node.driver.committed,
    alert: (alert) => node.alerts.raise(alert),
  }
  const signing = isCometbft(settings) ? engineForCometbft(settings, ports) : null
  const others = new EngineNodes(dataFolder, (why) => node.work.note('engine-list', why))
  const engine =
    settings?.kind === 'exec' ? execEngine(node, settings as ExecConfig, changed) : (signing ?? missingEngine(others))
  const report = (): EngineReport | undefined => {
    const problem = (engine.behind() ?? engine.heldBack())?.slice(0, LIMITS.whyCharacters) ?? null
    if (settings === null && problem === null) return undefined
    return { kind: settings?.kind ?? 'missing', problem, chain: engine.chain() }
  }
  const heard = (peer: NodeId, hasEngine: boolean) => {
    const wasBehind = engine.behind() !== null
    others.heard(peer, hasEngine, (other) => hasLeft(state(), other))
    if (wasBehind !== (engine.behind() !== null)) changed()
  }
  const peers = new PeerEngines({ ...needs, cluster, own: report, heard, now: clock.now })
  const reports = (): readonly NodeEngine[] => {
    const own = report()
    return own === undefined ? [] : [{ node: config.node, ...own }, ...peers.reports()]
  }
  const voting = () => {
    const engines = reports()
    return engines.length === 0 ? undefined : votingOf(engines, state().election.own?.node ?? null)
  }
  watchEngine(node, { behind: () => engine.behind(), signsNothing: () => signing?.heldBack() ?? null, report, voting })
  node.onPeer('engineReport', (from, message) => peers.onPeer(from, message))
  node.onPeer('wantEngineKey', (from, message) => signing?.onKey(from, message))
  node.onPeer('engineKey', (from, message) => signing?.onKey(from, message))
  node.on('linkOpened', (peer) => peers.linkOpened(peer))
  node.on('output', (output) => {
    if (output.kind === 'signature' || output.kind === 'notSigned') signing?.take(output)
    if (output.kind !== 'mastership') return
    if (output.master) engine.promote()
    // A master that is granted its own next epoch leads again in the same step, and its chain need not notice. But a signer must answer the
    // requests of the old epoch.
    else if (signing !== null || !isLeading(state())) engine.demote()
  })
  return {
    start() {
      starting = setTimeout(resign, START_MS)
      engine.start()
      peers.start()
      if (settings === null && engine.behind() !== null) changed()
    },
    async stop() {
      clearTimeout(starting)
      if (resigning !== null) clearTimeout(resigning)
      peers.stop()
      await engine.stop()
    },
    report,
    reports,
    stopMs: STOP_MS + ((settings && engineKind(settings).stopMs?.(settings)) ?? 0),
  }
}

function hasLeft({ election: { revoked, view } }: NodeState, node: NodeId): boolean {
  return revoked.has(node) || view?.quarantine?.some((bar) => bar.node === node && bar.evicted) === true
}

function execEngine({ config, state, clock, log }: Node, settings: ExecConfig, changed: () => void): ChainEngine {
  const { node, cluster, dataFolder } = config
  return new ExecEngine({
    config: settings,
    node,
    dataFolder,
    environment: () => ({ BATON_NODE: node, BATON_CLUSTER: cluster, BATON_EPOCH: String(state().guard.token.epoch) }),
    changed,
    now: clock.now,
    log,
  })
}
