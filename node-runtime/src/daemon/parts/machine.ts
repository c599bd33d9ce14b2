/** The node's machine: the driver that runs it, the outbox that carries out its outputs, and the detection of stalls. */
import { openNode } from '@baton/shared/core/node/open'
import { sha256 } from '@baton/shared/crypto/hash-node'
import { nodeSigner } from '../../adapters/signer.ts'
import { stallDetector } from '../../adapters/stall-detector.ts'
import { Driver } from '../driver.ts'
import { rulesEnd } from '../host/known-rules.ts'
import { underThisKey } from '../host/under-this-key.ts'
import { Outbox } from '../outbox.ts'
import { tellRejected } from '../peers/rejected-inputs.ts'
import { logEvent } from '../status/event-log.ts'
import { countEvent } from '../status/node-metrics.ts'
import type { NodeParts } from './parts.ts'

export interface MachinePart {
  readonly driver: Driver
  readonly outbox: Outbox
  start(): void
  stop(): void
}

export function machinePart(node: NodeParts): MachinePart {
  const { config, log, clock, identity, application, metrics, store, credentials, refusals, core, chain } = node.base
  const { mempool, filler, gossip, submissions } = node.transactions
  const { bridge, member, clocks, results, findings } = node.control
  const { links, wire, blocks, inbox } = node.peers
  const outbox = new Outbox({
    state: node.state,
    network: config.genesis.network,
    privateKey: identity.keys.privateKey,
    links,
    wire,
    arbiter: member ?? bridge,
    signer: nodeSigner(identity.keys),
    blocks,
    credentials,
    mempool,
    filler,
    gossip,
    submissions,
    inbox,
    blockTime: clocks.blockTime,
    metrics,
    results,
    engine: () => node.engine,
    fetchesBlocks: () => !node.snapshots.isTaking(),
  })
  const driver = new Driver(openNode(core, underThisKey(store.load(), identity), chain, sha256, clock.now()), {
    now: clock.now,
    hash: sha256,
    store,
    application,
    perform: (send, to) => outbox.perform(send, to),
    checkStall: () => void stalls.check(),
    flush: () => links.flush(),
    executed: (transactions, ms) => mempool.executed(transactions, ms),
    observe: (event) => {
      countEvent(metrics, event)
      logEvent(log, event)
      node.status.alerts.observe(event)
      node.status.chain.observe(event)
      findings.observe(event)
      node.home.observe(event)
      if (event.kind === 'mastership-known') filler.hurry()
      if (event.kind === 'executed') endBeforeUnknownRules()
    },
    rejected: (rejection, input) => tellRejected({ metrics, refusals, log }, rejection, input),
    fail: node.fail,
  })
  const endBeforeUnknownRules = () => {
    const end = rulesEnd(driver.state.chain)
    if (end !== null) node.fail(end)
  }
  const stalls = stallDetector({
    clock,
    thresholdMs: config.timing.suspectAfterMs,
    onStall: (ms) => {
      metrics.observe('baton_stall_seconds', ms / 1_000)
      driver.enqueueFirst({ kind: 'stalled', ms })
      node.identity.twins.stalled()
    },
  })
  return {
    driver,
    outbox,
    start: () => stalls.start(),
    stop() {
      driver.stop()
      stalls.stop()
    },
  }
}
