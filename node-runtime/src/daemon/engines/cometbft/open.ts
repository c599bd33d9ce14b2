/**
 * Connects the parts that make this node the signer of its CometBFT process: engine, keys and sign gate (SG1 to SG3).
 */

import { requiredOthers } from '@baton/shared/core/mastership/guard/held'
import { signRules } from '@baton/shared/core/mastership/signer/sign-rules'
import { signStateOf } from '@baton/shared/core/node/log/signatures'
import { isLeading } from '@baton/shared/core/node/state'
import type { Node } from '../../node.ts'
import type { ChainEngine, EngineContext } from '../chain-engine.ts'
import { ClusterSigner } from '../cluster-signer.ts'
import { LastingRefusal } from '../lasting-refusal.ts'
import { SignRequests } from '../sign-requests.ts'
import { confiningCommand, needsConfinement, testConfinement, type ValidatorNode } from './confinement.ts'
import { CometbftEngine } from './engine.ts'
import type { CometbftConfig } from './kind.ts'
import { RecentVotes, unlessLong } from './recent-votes.ts'
import { StopOrder } from './stop-order.ts'
import { ValidatorKeys } from './validator-keys.ts'

/**
 * SG6: how long a sign request may wait for the standbys. CometBFT processes no blocks while it waits for a signature,
 * so the request must fail before the process counts as hung.
 */
const SIGN_MS_MAX = 15_000
const ORDER_POLL_MS = 1_000
const NO_KEY =
  'it starts when this node has the key of the validator. Start a node that has the key, or add a share: baton cometbft add-share'

export function open(config: CometbftConfig, node: Node, context: EngineContext): ChainEngine {
  const { changed, others, strandedElsewhere } = context
  const { state, enqueue, metrics, log } = node
  const { dataFolder } = node.config
  // Time out only if Baton runs the process. A chain that needs the refused vote stalls until the process restarts, and
  // Baton cannot restart a remote one.
  const requests = new SignRequests(enqueue, config.remote === null ? SIGN_MS_MAX : null)
  const signer = new ClusterSigner({
    state,
    requests,
    committed: () => node.driver.committed,
    home: config.home,
    dataFolder,
    behind: () => engine.behind(),
    isStalled: () => engine.isStalled,
    chain: () => engine.signed(),
    now: node.clock.now,
    log,
  })
  node.job({ everyMs: ORDER_POLL_MS }, () => signer.deleteFinishedOrders())
  const refusal = new LastingRefusal(node.clock.now)
  const recentVotes = new RecentVotes((request, answered) => {
    const { policy, role } = state().guard
    const standbys = role.kind === 'leading' ? requiredOthers(policy, role) : []
    const short = { request: unlessLong(request), answered: unlessLong(answered) }
    for (const peer of state().election.peers.keys())
      node.send(peer, { t: 'voteAsked', ...(standbys.includes(peer) ? { request, answered } : short) })
  })
  let passed: { readonly master: string | undefined; readonly stalledAt: number | undefined } | undefined
  node.on('linkOpened', (peer) => {
    if (peer.node === passed?.master) passed = undefined
  })
  node.job({ everyMs: ORDER_POLL_MS }, () => {
    const [master, stalledAt] = [state().election.own?.node, engine.stranded()?.height]
    const isNews = master !== passed?.master || (stalledAt !== undefined && stalledAt !== passed?.stalledAt)
    if (isNews && master !== undefined && master !== node.config.node)
      recentVotes.passOn((request, answered) => node.send(master, { t: 'voteAsked', request, answered }), stalledAt)
    passed = { master, stalledAt }
  })
  const engine: CometbftEngine = new CometbftEngine({
    config,
    validator: () => keys.validator(),
    signing: (ask, bytes) => keys.signing(ask, bytes),
    isSigningCostly: () => keys.isCostly,
    launcher: launcherOf({ ...node.config, engine: config }, node),
    dataFolder,
    ask: (request, beforeLogWrite) => signer.ask(request, beforeLogWrite),
    objectionToChain: (chain) => signer.objectionToChain(chain),
    onAnswered({ height }, answer, ms) {
      // Only a master's refusals count: a standby refuses every request. The state is checked here, because it shows a
      // new mastership before `promote` is called.
      if (isLeading(state())) refusal.answered(height, answer)
      else refusal.forget()
      metrics.add('baton_signatures_total', 1, { outcome: answer.signs ? 'signed' : 'refused' })
      if (answer.signs) metrics.observe('baton_signature_seconds', ms / 1_000)
    },
    changed,
    // A process that waits for its signature falls behind through no fault of its own, so do not compare heights then.
    others: () => (requests.isWaiting ? [] : others()),
    strandedElsewhere,
    recentVotes,
    ruleFor: (request) => signRules(signStateOf(state()), request, state().guard.token).kind,
    wouldRefuse: () => signer.needsOperator() || signer.isHeightClosed(engine.height + 1) || requests.isWaiting,
    voted: (counted) => metrics.add('baton_engine_votes_total', 1, { outcome: counted ? 'counted' : 'missed' }),
    lastSigned: () => signStateOf(state()).last,
    evidence(misconduct, isOwn) {
      const who = isOwn ? 'this validator' : misconduct.validators.join(', ')
      const why = `block ${misconduct.height} of the engine's chain proves that ${who} has signed twice`
      log.warn({ event: 'engine-evidence', ...misconduct }, why)
      if (isOwn) node.alerts.raise({ code: 'signed-twice', why: `${why}: look for another signer with its key` })
    },
    log,
  })
  const keys = new ValidatorKeys(config, node, () => engine.chain()?.standing ?? null, changed)
  const stopOrder = new StopOrder(node)
  return {
    start() {
      void keys.wholeKey
        .waitForKeyOrShare()
        .then((canSign) => canSign && engine.start())
        .catch(node.fail)
    },
    behind: () => (keys.wholeKey.isAwaited ? NO_KEY : (engine.behind() ?? keys.whyCannotSign)),
    cause() {
      const isNew = signStateOf(node.state()).last === null && !signStateOf(node.state()).lost
      if (keys.wholeKey.isAwaited) return isNew ? 'not-adopted' : 'key-missing'
      if (config.hsm && keys.whyCannotSign !== null) return 'hsm'
      return engine.behind() === null
        ? 'shares-missing'
        : (engine.cause() ?? (isNew && !engine.hangs ? 'not-adopted' : undefined))
    },
    chain: () => engine.chain(),
    isConfirmed: () => signer.isConfirmed(),
    isSignerSlow: () => keys.isSlow,
    stranded: () => engine.stranded(),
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
    leave: () => stopOrder.leave(engine.lastVote),
    async stop() {
      stopOrder.announce()
      signer.mastershipEnded()
      await Promise.all([keys.stop(), engine.stop()])
    },
    heldBack: () =>
      isLeading(state()) ? (signer.objection ?? keys.shares.failure ?? refusal.why(engine.height)) : null,
    signing: {
      onAnswer: (send) => requests.onAnswer(send),
      onKey: (from, message) => keys.wholeKey.onPeer(from, message),
      onShares: (from, message) => keys.shares.onPeer(from, message),
      onVoteAsked(from, request, answered) {
        if (state().election.peers.has(from)) recentVotes.heard(request, answered)
      },
      onStops: (from, token) => stopOrder.onStops(from, token),
    },
  }
}

/** SH7: returns the words that precede the daemon's command. If this host cannot confine the daemon, it runs all the same. */
function launcherOf(config: ValidatorNode, { log, alert }: Node): () => Promise<readonly string[]> {
  let isPossible = false
  let warning: string | null = null
  alert('key-shares', () => warning)
  return async () => {
    if (!needsConfinement(config)) return []
    warning = isPossible ? null : await testConfinement(config)
    isPossible = warning === null
    if (warning !== null) log.warn({ event: 'engine-unconfined' }, warning)
    return isPossible ? confiningCommand(config) : []
  }
}
