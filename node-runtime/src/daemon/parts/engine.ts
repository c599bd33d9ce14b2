/** The foreign consensus engine of this cluster, if it has one. It takes part in its chain only while this node is master. */

import type { NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { NodeSend } from '@baton/shared/core/node/io'
import { isLeading, type NodeState } from '@baton/shared/core/node/state'
import type { EngineReport, NodeEngine } from '@baton/shared/formats/engine-report'
import { type Voting, votingOf } from '@baton/shared/insight/voting'
import type { ExecConfig } from '../../setup/config/types.ts'
import type { ChainEngine } from '../engines/chain-engine.ts'
import { EngineNodes } from '../engines/engine-nodes.ts'
import { ExecEngine } from '../engines/exec/engine.ts'
import { type CometbftPorts, engineForCometbft } from '../engines/for-cometbft.ts'
import { missingEngine } from '../engines/missing-engine.ts'
import { PeerEngines, type PeerEnginesPorts } from '../engines/peer-engines.ts'
import type { PeerInboxPorts } from '../links/peer-inbox.ts'
import type { Base } from './base.ts'

export interface EnginePart extends Pick<ChainEngine, 'start' | 'stop' | 'behind'>, Pick<PeerEngines, 'linkOpened'> {
  /** Why the cluster signs nothing for the engine; null when it does (SG3). */
  signsNothing(): string | null
  take(send: Extract<NodeSend, { kind: 'signature' | 'notSigned' | 'mastership' }>): void
  onPeer: PeerInboxPorts['onEngine']
  /** Undefined while this node knows of no engine in its cluster, like `voting`. */
  report(): EngineReport | undefined
  /** Of this node and the others of its cluster, as far as they are fresh. */
  reports(): readonly NodeEngine[]
  voting(): Voting | undefined
}

export type EngineNeeds = Pick<
  CometbftPorts,
  'state' | 'enqueue' | 'committed' | 'linked' | 'send' | 'alert' | 'fail'
> &
  Pick<PeerEnginesPorts, 'refused'>

const RESIGN_EVERY_MS = 1_000
/** The engines of a cluster that starts get ready one after the other, which is no reason to hand over. */
const START_MS = 15_000

/** @throws BatonError CONFIG_INVALID, STORAGE_FAILED */
export function enginePart(base: Base, needs: EngineNeeds): EnginePart {
  const { config, log, metrics, clock } = base
  const { state, enqueue } = needs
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
  const ports = { ...needs, dataFolder, cluster, log, metrics, now: clock.now, changed, othersHeight }
  const signing = settings?.kind === 'cometbft' ? engineForCometbft(settings, ports) : null
  const others = new EngineNodes(dataFolder, (why) => base.work.note('engine-list', why))
  const engine =
    settings?.kind === 'exec' ? execEngine(base, state, settings, changed) : (signing ?? missingEngine(others))
  const report = (): EngineReport | undefined => {
    const problem = (engine.behind() ?? engine.heldBack())?.slice(0, LIMITS.whyCharacters) ?? null
    if (settings === null && problem === null) return undefined
    return { kind: settings?.kind ?? 'missing', problem, chain: engine.chain() }
  }
  const heard = (node: NodeId, hasEngine: boolean) => {
    const wasBehind = engine.behind() !== null
    others.heard(node, hasEngine, (other) => hasLeft(state(), other))
    if (wasBehind !== (engine.behind() !== null)) changed()
  }
  const peers = new PeerEngines({ ...needs, cluster, own: report, heard, now: clock.now })
  const reports = (): readonly NodeEngine[] => {
    const own = report()
    return own === undefined ? [] : [{ node: config.node, ...own }, ...peers.reports()]
  }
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
    behind: () => engine.behind(),
    linkOpened: (peer) => peers.linkOpened(peer),
    onPeer: (from, message) =>
      message.t === 'engineReport' ? peers.onPeer(from, message) : signing?.onKey(from, message),
    signsNothing: () => signing?.heldBack() ?? null,
    report,
    reports,
    voting() {
      const engines = reports()
      return engines.length === 0 ? undefined : votingOf(engines, state().election.own?.node ?? null)
    },
    take(send) {
      if (send.kind !== 'mastership') signing?.take(send)
      else if (send.master) engine.promote()
      // A master that is granted its own next epoch leads again in the same step, and its chain need not notice. But a signer must answer the
      // requests of the old epoch.
      else if (signing !== null || !isLeading(state())) engine.demote()
    },
  }
}

function hasLeft({ election: { revoked, view } }: NodeState, node: NodeId): boolean {
  return revoked.has(node) || view?.quarantine?.some((bar) => bar.node === node && bar.evicted) === true
}

function execEngine(base: Base, state: EngineNeeds['state'], settings: ExecConfig, changed: () => void): ChainEngine {
  const { node, cluster, dataFolder } = base.config
  return new ExecEngine({
    config: settings,
    node,
    dataFolder,
    environment: () => ({ BATON_NODE: node, BATON_CLUSTER: cluster, BATON_EPOCH: String(state().guard.token.epoch) }),
    changed,
    now: base.clock.now,
    log: base.log,
  })
}
