/** The node's machine: the driver that runs it, the outbox that carries out its outputs, and the detection of stalls. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { openNode } from '@baton/shared/core/node/open'
import { patienceMs } from '@baton/shared/formats/genesis/waits'
import { stallDetector } from '../../platform/stall-detector.ts'
import { nodeSigner } from '../chain/verifier/signer.ts'
import { Driver, type DriverPorts } from '../driver.ts'
import { rulesEnd } from '../host/known-rules.ts'
import { underThisKey } from '../host/under-this-key.ts'
import { tellRejected } from '../links/rejected-inputs.ts'
import { Outbox, type OutboxPorts } from '../outbox.ts'
import type { AvailabilityRecorder } from '../status/availability/recorder.ts'
import { eventLog, misleads } from '../status/event-log.ts'
import { countEvent } from '../status/node-metrics.ts'
import type { Base } from './base.ts'
import type { ControlPart } from './control.ts'
import type { PeerPart } from './peers.ts'
import type { TransactionPart } from './transactions.ts'

export interface MachinePart {
  readonly driver: Driver
  readonly outbox: Outbox
  start(): void
  stop(): void
}

export interface MachineNeeds extends Pick<OutboxPorts, 'engine' | 'fetchesBlocks'> {
  readonly transactions: Pick<
    TransactionPart,
    'mempool' | 'filler' | 'certifying' | 'gossip' | 'submissions' | 'activation'
  >
  readonly control: Pick<ControlPart, 'bridge' | 'arbiterNode' | 'clocks' | 'results' | 'findings'>
  readonly peers: Pick<PeerPart, 'links' | 'wire' | 'blocks' | 'inbox'>
  readonly availability: Pick<AvailabilityRecorder, 'observe'>
  /** Called with each event of the machine, after it is counted and logged. */
  readonly observe: DriverPorts['observe']
  /** Called when this process has not run for longer than others wait for it. */
  readonly onStall: () => void
  readonly fail: (error: unknown) => void
}

export function machinePart(base: Base, needs: MachineNeeds): MachinePart {
  const { config, log, clock, identity, application, metrics, store, credentials, refusals, core, chain } = base
  const { engine, fetchesBlocks, observe, onStall, fail } = needs
  const { mempool, filler, certifying, gossip, submissions, activation } = needs.transactions
  const { bridge, arbiterNode, clocks, results, findings } = needs.control
  const { links, wire, blocks, inbox } = needs.peers
  const outbox = new Outbox({
    state: () => driver.state,
    now: clock.now,
    network: config.genesis.network,
    privateKey: identity.keys.privateKey,
    links,
    wire,
    arbiter: arbiterNode ?? bridge,
    signer: nodeSigner(identity.keys),
    blocks,
    credentials,
    mempool,
    filler,
    certifying,
    gossip,
    submissions,
    inbox,
    blockTime: clocks.blockTime,
    metrics,
    results,
    engine,
    fetchesBlocks,
  })
  const stored = underThisKey(store.load(), identity)
  let master = stored.own?.node
  const logEvent = eventLog(log, clock.now)
  const driver: Driver = new Driver(openNode(core, stored, chain, sha256, clock.now()), {
    now: clock.now,
    hash: sha256,
    store,
    application,
    perform(send, to) {
      outbox.perform(send, to)
      needs.availability.observe(send)
      if (send.kind === 'executed' || send.kind === 'mastership') activation.wake()
    },
    checkStall: () => void stalls.check(),
    flush: () => links.flush(),
    executed: (transactions, ms) => mempool.executed(transactions, ms),
    observe: (event) => {
      countEvent(metrics, event)
      if (!misleads(event, driver.state, fetchesBlocks())) logEvent(event)
      if (event.kind === 'tokenSeen' && event.own.node !== master) {
        master = event.own.node
        metrics.add('baton_switches_total', 1)
      }
      observe(event)
      findings.observe(event)
      if (event.kind === 'mastership-known') {
        filler.hurry()
        gossip.forget(event.node)
      }
      // A silent master never answers what was forwarded to it.
      if (event.kind === 'tokenSeen') submissions.mastershipChanged()
      if (event.kind === 'executed') endBeforeUnknownRules()
    },
    rejected: (rejection, input) => tellRejected({ metrics, refusals, log }, rejection, input),
    fail,
  })
  const endBeforeUnknownRules = () => {
    const end = rulesEnd(driver.state.chain)
    if (end !== null) fail(end)
  }
  const stalls = stallDetector({
    clock,
    thresholdMs: () => driver.state.election.config.suspectAfterMs,
    onStall: (ms) => {
      metrics.observe('baton_stall_seconds', ms / 1_000)
      driver.enqueueFirst({ kind: 'stalled', ms })
      if (ms > patienceMs(base.timing())) onStall()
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
