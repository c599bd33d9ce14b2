/** The foreign consensus engine of this cluster, if it has one. It takes part in its chain only while this node is master. */

import type { NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { isLeading, type NodeState } from '@baton/shared/core/node/state'
import type { EngineReport, NodeEngine } from '@baton/shared/formats/engine-report'
import { hasTrait } from '@baton/shared/insight/alerts'
import { votingOf } from '@baton/shared/insight/voting'
import type { EngineConfig } from '../../setup/config/engine-table.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import type { Node } from '../node.ts'
import type { ChainEngine, EngineContext, EngineModule } from './chain-engine.ts'
import { EngineNodes } from './engine-nodes.ts'
import { watchEngine } from './engine-status.ts'
import { engineKind } from './kinds.ts'
import { PeerEngines, TELL_MS } from './peer-engines.ts'
import { isValidatorOnly } from './validator-only.ts'

export interface Engine extends Required<Pick<ChainEngine, 'start' | 'leave' | 'stop' | 'share'>> {
  /** Undefined while this node knows of no engine in its cluster. */
  readonly report: () => EngineReport | undefined
  /** Of this node and the others of its cluster, as far as they are fresh. */
  readonly reports: () => readonly NodeEngine[]
  readonly isSignerSlow: () => boolean
  /** How long `stop` may take. */
  readonly stopMs: number
}

/** A process of the engine gets 10 s after SIGTERM, and as long after SIGKILL. */
const STOP_MS = 22_000
const RESIGN_EVERY_MS = 1_000
/** The engines of a cluster that starts get ready one after the other, which is no reason to hand over. */
const START_MS = 15_000

/** Loads the code of the node's kind of engine. Null for a node without `[engine]`. */
export async function loadEngine({ engine }: NodeConfig): Promise<EngineModule<EngineConfig> | null> {
  return engine && engineKind(engine).load()
}

/** @throws BatonError CONFIG_INVALID, STORAGE_FAILED */
export function openEngine(node: Node, code: EngineModule<EngineConfig> | null): Engine {
  const { config, log, clock, state, enqueue, send, refused } = node
  const { engine: settings } = config
  // A node without an engine has none to wait for at its start.
  let wasReady = settings === null

  const tellMachine = () =>
    enqueue({ kind: 'engine', ready: engine.behind() === null, goesOn: goesOn(), isConfirmed: isConfirmed() })
  const isConfirmed = () => engine.isConfirmed?.() ?? false
  /** SG9 */
  const goesOn = () => {
    const standing = engine.chain()?.standing
    return standing !== undefined && !standing.stalled && standing.missedInRow > 0
  }
  const changed = () => {
    const behind = engine.behind()
    const ready = behind === null
    tellMachine()
    if (ready)
      log.info(
        { event: 'engine-ready' },
        settings === null ? 'the cluster has no engine any more' : 'the engine is in step with its chain',
      )
    else if (wasReady) log.warn({ event: 'engine-behind', why: behind }, `the engine cannot take part: ${behind}`)
    if (ready) wasReady = true
    else if (wasReady) resign.wake(0)
  }
  /** SG4: a master whose engine cannot take part gives way to a node whose engine can. */
  const resign = node.job({ everyMs: RESIGN_EVERY_MS, firstMs: 'rest' }, () => {
    const behind = engine.behind()
    if (behind === null) return 'rest'
    const why = `the engine cannot take part: ${behind}`
    if (isLeading(state())) enqueue({ kind: 'resign', to: null, leaving: false, why })
    return RESIGN_EVERY_MS
  })
  node.job({ everyMs: TELL_MS }, () => {
    peers.look()
    const { chainGoesOn = false, isConfirmed: wasConfirmed = false } = state().mastership
    if (goesOn() !== chainGoesOn || isConfirmed() !== wasConfirmed) tellMachine()
  })
  const { dataFolder, cluster } = config
  const context: EngineContext = { changed, others: () => peers.reports(), strandedElsewhere: () => peers.stranded() }
  const others = new EngineNodes(dataFolder, (why) => node.work.note('engine-list', why))
  const engine = settings && code ? code.open(settings, node, context) : missingEngine(others)
  const { signing } = engine
  const report = (): EngineReport | undefined => {
    const problem = (engine.behind() ?? engine.heldBack())?.slice(0, LIMITS.whyCharacters) ?? null
    if (settings === null && problem === null) return undefined
    const cause = engine.behind() === null ? undefined : engine.cause?.()
    return {
      kind: (settings?.kind ?? 'missing') as EngineReport['kind'],
      problem,
      ...(cause && { cause }),
      ...(engine.isIdle?.() && { isIdle: true }),
      chain: engine.chain(),
    }
  }
  const heard = (peer: NodeId, hasEngine: boolean) => {
    const wasBehind = engine.behind() !== null
    others.heard(peer, hasEngine, (other) => hasLeft(state(), other))
    if (wasBehind !== (engine.behind() !== null)) changed()
  }
  const linked = () => node.links().open()
  const stranded = () => engine.stranded?.()
  const peers = new PeerEngines({ send, refused, linked, cluster, own: report, stranded, heard, now: clock.now })
  const reports = (): readonly NodeEngine[] => {
    const own = report()
    return own === undefined ? [] : [{ node: config.node, ...own }, ...peers.reports()]
  }
  const voting = () => {
    const engines = reports()
    return engines.length === 0 ? undefined : votingOf(engines, state().election.own?.node ?? null)
  }
  const signsNothing = () => (signing === undefined ? null : engine.heldBack())
  watchEngine(node, { behind: () => engine.behind(), signsNothing, report, voting })
  node.alerts.hide((code) => hasTrait(code, 'of-ledger') && isValidatorOnly(state()))
  node.onPeer('engineReport', (from, message) => peers.onPeer(from, message))
  node.onPeer('wantEngineKey', (from, message) => signing?.onKey(from, message))
  node.onPeer('engineKey', (from, message) => signing?.onKey(from, message))
  node.onPeer('shares', (from, message) => signing?.onShares(from, message))
  node.onPeer('voteAsked', (from, { request, answered }) => signing?.onVoteAsked(from, request, answered))
  node.onPeer('stops', (from, { token }) => signing?.onStops(from, token))
  node.on('linkOpened', (peer) => peers.linkOpened(peer))
  node.on('output', (output) => {
    if (output.kind === 'signature' || output.kind === 'notSigned') signing?.onAnswer(output)
    if (output.kind !== 'mastership') return
    if (output.master) engine.promote()
    // A master that is granted its own next epoch leads again in the same step, and its chain need not notice. But what a guarded engine
    // has asked under the old epoch is void.
    else if (state().config.signs === true || !isLeading(state())) engine.demote()
  })
  return {
    start() {
      resign.wake(START_MS)
      engine.start()
      if (settings === null && engine.behind() !== null) changed()
    },
    leave: () => engine.leave?.(),
    stop: () => engine.stop(),
    report,
    reports,
    isSignerSlow: () => engine.isSignerSlow?.() ?? false,
    share: () => engine.share?.() ?? null,
    stopMs: STOP_MS + ((settings && engineKind(settings).stopMs?.(settings)) ?? 0),
  }
}

function hasLeft({ election: { revoked, view } }: NodeState, node: NodeId): boolean {
  return revoked.has(node) || view?.quarantine?.some((bar) => bar.node === node && bar.evicted) === true
}

/** SG7: stands for the engine of a node without `[engine]`. It is behind as long as the cluster has an engine. */
export function missingEngine(nodes: Pick<EngineNodes, 'names'>): ChainEngine {
  return {
    start() {},
    promote() {},
    demote() {},
    behind: () =>
      nodes.names.length === 0
        ? null
        : `its baton.toml has no [engine], unlike that of ${nodes.names.join(', ')}. Copy that table, and restart the node`,
    heldBack: () => null,
    chain: () => null,
    async stop() {},
  }
}
