/** The CometBFT node beside this one, with this node as its signer (SG1 to SG3). */

import { signStateOf } from '@baton/shared/core/node/log/signatures'
import { isLeading } from '@baton/shared/core/node/state'
import type { Node } from '../../node.ts'
import type { ChainEngine, EngineContext } from '../chain-engine.ts'
import { ClusterSigner } from '../cluster-signer.ts'
import { LastingRefusal } from '../lasting-refusal.ts'
import { SignRequests } from '../sign-requests.ts'
import { CometbftEngine } from './engine.ts'
import type { CometbftConfig } from './kind.ts'
import { ValidatorKeys } from './validator-keys.ts'

/** SG6: CometBFT follows no blocks while it waits for a signature. Shorter than the time after which it counts as hung. */
const SIGN_MS_MAX = 15_000
const ORDER_LOOK_MS = 1_000
const NO_KEY =
  'it starts when this node has the key of the validator. Start a node that has the key, or add a share: baton cometbft add-share'

export function open(config: CometbftConfig, node: Node, { changed, othersHeight }: EngineContext): ChainEngine {
  const { state, enqueue, metrics, log } = node
  const { dataFolder } = node.config
  // A chain that needs a refused vote waits for a restart of the process, which Baton can do only for its own.
  const requests = new SignRequests(enqueue, config.remote === null ? SIGN_MS_MAX : null)
  const signer = new ClusterSigner({
    state,
    requests,
    committed: () => node.driver.committed,
    home: config.home,
    awaitsAdoption: config.awaitsAdoption === true,
    dataFolder,
    behind: () => engine.behind(),
    chain: () => engine.signed(),
    protocolOf: (peer) => node.links().protocolOf(peer),
    now: node.clock.now,
    log,
  })
  node.job({ everyMs: ORDER_LOOK_MS }, () => signer.forgetDoneOrders())
  const refusal = new LastingRefusal(node.clock.now)
  const engine: CometbftEngine = new CometbftEngine({
    config,
    validator: () => keys.validator(),
    signing: (ask, bytes) => keys.signing(ask, bytes),
    dataFolder,
    ask: (request, logging) => signer.ask(request, logging),
    objectionToChain: (chain) => signer.objectionToChain(chain),
    asked({ height }, answer, ms) {
      // The state shows a mastership before `promote`, and the refusals of a standby are no news.
      if (isLeading(state())) refusal.answered(height, answer)
      else refusal.forget()
      metrics.add('baton_signatures_total', 1, { outcome: answer.signs ? 'signed' : 'refused' })
      if (answer.signs) metrics.observe('baton_signature_seconds', ms / 1_000)
    },
    changed,
    // A process that waits for a signature is not at fault.
    othersHeight: () => (requests.isWaiting ? 0 : othersHeight()),
    wouldRefuse: () => signer.needsOperator() || signer.hasClosed(engine.height + 1) || requests.isWaiting,
    voted: (counted) => metrics.add('baton_engine_votes_total', 1, { outcome: counted ? 'counted' : 'missed' }),
    signedHeight: () => signStateOf(state()).last?.height ?? 0,
    evidence(misconduct, isOwn) {
      const who = isOwn ? 'this validator' : misconduct.validators.join(', ')
      const why = `block ${misconduct.height} of the engine's chain proves that ${who} has signed twice`
      log.warn({ event: 'engine-evidence', ...misconduct }, why)
      if (isOwn) node.alerts.raise({ code: 'signed-twice', why: `${why}: look for another signer with its key` })
    },
    log,
  })
  const keys = new ValidatorKeys(config, node, () => engine.chain()?.standing ?? null, changed)
  return {
    start() {
      void keys.whole
        .there()
        .then((there) => there && engine.start())
        .catch(node.fail)
    },
    behind: () => (keys.whole.isAwaited ? NO_KEY : (engine.behind() ?? keys.shares.lack)),
    chain: () => engine.chain(),
    isConfirmed: () => signer.isConfirmed(),
    missedBlocks: () => engine.missedBlocks(),
    share: () => keys.shares.inUse,
    promote() {
      signer.mastershipBegan()
      refusal.forget()
      keys.shares.forgetFailures()
      engine.promote()
    },
    demote() {
      signer.mastershipEnded()
      engine.demote()
    },
    async stop() {
      signer.mastershipEnded()
      await Promise.all([keys.stop(), engine.stop()])
    },
    heldBack: () =>
      isLeading(state()) ? (signer.objection ?? keys.shares.failure ?? refusal.why(engine.height)) : null,
    signing: {
      take: (send) => requests.take(send),
      onKey: (from, message) => keys.whole.onPeer(from, message),
      onShares: (from, message) => keys.shares.onPeer(from, message),
    },
  }
}
