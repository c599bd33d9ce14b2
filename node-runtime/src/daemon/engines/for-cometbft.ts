/** The CometBFT node beside this one, with this node as its signer (SG1 to SG3). */

import type { ClusterId, Instant } from '@baton/shared/base/ids'
import type { Log } from '@baton/shared/base/log'
import type { NodeInput, NodeSend } from '@baton/shared/core/node/io'
import { signStateOf } from '@baton/shared/core/node/log/signatures'
import { isLeading, type NodeState } from '@baton/shared/core/node/state'
import type { PeerLinks } from '@baton/shared/wire/peer-links'
import type { Metrics } from '../../platform/metrics/metrics.ts'
import type { PeerWire } from '../links/peer-wire.ts'
import type { Alerts } from '../status/alerts.ts'
import type { ChainEngine } from './chain-engine.ts'
import { ClusterSigner } from './cluster-signer.ts'
import { CometbftEngine } from './cometbft/engine.ts'
import { readValidatorKey, validatorKeyOf } from './cometbft/key.ts'
import { KeyFile } from './cometbft/key-file.ts'
import type { CometbftConfig } from './cometbft/kind.ts'
import { SharedKey } from './shared-key.ts'
import { SignRequests } from './sign-requests.ts'

export interface SigningEngine extends ChainEngine {
  take(send: Extract<NodeSend, { kind: 'signature' | 'notSigned' }>): void
  onKey: SharedKey['onPeer']
}

export interface CometbftPorts {
  readonly cluster: ClusterId
  readonly dataFolder: string
  readonly state: () => NodeState
  readonly enqueue: (input: NodeInput) => void
  /** Resolves when the running commit of the machine has ended. */
  readonly committed: () => Promise<void>
  readonly linked: PeerLinks['open']
  readonly send: PeerWire['send']
  readonly alert: Alerts['raise']
  /** Called when the engine has fallen behind its chain, or has caught up. */
  readonly changed: () => void
  /** The last block that the engine of another node of the cluster has executed; 0 when none tells. */
  readonly othersHeight: () => number
  readonly fail: (error: unknown) => void
  readonly now: () => Instant
  readonly metrics: Metrics
  readonly log: Log
}

/** SG6: CometBFT follows no blocks while it waits for a signature. Shorter than the time after which it counts as hung. */
const SIGN_MS_MAX = 15_000

/** @throws BatonError CONFIG_INVALID */
export function engineForCometbft(config: CometbftConfig, ports: CometbftPorts): SigningEngine {
  const { dataFolder, state, enqueue, changed, metrics, log } = ports
  // A chain that needs a refused vote waits for a restart of the process, which Baton can do only for its own.
  const requests = new SignRequests(enqueue, config.remote === null ? SIGN_MS_MAX : null)
  const signer = new ClusterSigner({
    state,
    requests,
    committed: ports.committed,
    home: config.home,
    dataFolder,
    behind: () => engine.behind(),
    chain: () => engine.signed(),
    now: ports.now,
    log,
  })
  const file = new KeyFile(config)
  const engine = new CometbftEngine({
    config,
    keyFile: file,
    dataFolder,
    ask: (request) => signer.ask(request),
    asked(_request, answer, ms) {
      metrics.add('baton_signatures_total', 1, { outcome: answer.signs ? 'signed' : 'refused' })
      if (answer.signs) metrics.observe('baton_signature_seconds', ms / 1_000)
    },
    changed,
    // A process that waits for a signature is not at fault.
    othersHeight: () => (requests.isWaiting ? 0 : ports.othersHeight()),
    wouldRefuse: () => signer.needsOperator() || requests.isWaiting,
    voted: (counted) => metrics.add('baton_engine_votes_total', 1, { outcome: counted ? 'counted' : 'missed' }),
    signedHeight: () => signStateOf(state()).last?.height ?? 0,
    evidence(misconduct, isOwn) {
      const who = isOwn ? 'this validator' : misconduct.validators.join(', ')
      const why = `block ${misconduct.height} of the engine's chain proves that ${who} has signed twice`
      log.warn({ event: 'engine-evidence', ...misconduct }, why)
      if (isOwn) ports.alert({ code: 'signed-twice', why: `${why}: look for another signer with its key` })
    },
    unheard() {
      const why = 'the chain decides without the votes from this host'
      log.warn({ event: 'engine-unheard' }, `${why}: it hands over, if another node can take over`)
      enqueue({ kind: 'resign', to: null, leaving: false, why })
    },
    log,
  })
  const key = new SharedKey({
    file,
    cluster: ports.cluster,
    links: ports.linked,
    send: ports.send,
    objection: objectionToKey,
    log,
  })
  // A wrong file is told at once.
  if (file.exists()) readValidatorKey(file)
  const plain = file.seal()
  if (plain !== null) log.warn({ event: 'engine-key-plain' }, plain)
  return {
    start() {
      void key
        .there()
        .then((there) => there && engine.start())
        .catch(ports.fail)
    },
    onKey: (from, message) => key.onPeer(from, message),
    behind: () => engine.behind(),
    chain: () => engine.chain(),
    promote() {
      signer.mastershipBegan()
      engine.promote()
    },
    demote() {
      signer.mastershipEnded()
      engine.demote()
    },
    async stop() {
      key.stop()
      signer.mastershipEnded()
      await engine.stop()
    },
    heldBack: () => (isLeading(state()) ? signer.objection : null),
    take: (send) => requests.take(send),
  }
}

function objectionToKey(text: string): string | null {
  try {
    validatorKeyOf(text, 'this')
    return null
  } catch (error) {
    return (error as Error).message
  }
}
