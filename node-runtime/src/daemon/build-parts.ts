/**
 * Builds the parts of a node (`parts/`) and connects them. A part gets earlier parts as values, and reaches later parts through callbacks. No part
 * calls such a callback while it is built, and nothing is awaited after the first part: so all parts exist before any timer or promise of a part runs.
 */
import type { NodeInput } from '@baton/shared/core/node/io'
import type { NodeState } from '@baton/shared/core/node/state'
import type { PeerLinks } from '@baton/shared/wire/peer-links'
import type { PeerWire } from './links/peer-wire.ts'
import type { GoingHome } from './mastership/home/going-home.ts'
import { type ApiPart, apiPart } from './parts/api.ts'
import { availabilityPart } from './parts/availability.ts'
import type { Base } from './parts/base.ts'
import { type ControlPart, controlPart } from './parts/control.ts'
import { type EnginePart, enginePart } from './parts/engine.ts'
import { homePart } from './parts/home.ts'
import { type IdentityPart, identityPart } from './parts/identity.ts'
import { type MachinePart, machinePart } from './parts/machine.ts'
import { type PeerPart, peerPart } from './parts/peers.ts'
import { type SnapshotPart, snapshotPart } from './parts/snapshots.ts'
import { type StatusPart, statusPart } from './parts/status.ts'
import { type TransactionPart, transactionPart } from './parts/transactions.ts'
import type { AvailabilityRecorder } from './status/availability/recorder.ts'

export interface Parts {
  readonly identity: IdentityPart
  readonly transactions: TransactionPart
  readonly control: ControlPart
  readonly peers: PeerPart
  readonly machine: MachinePart
  readonly engine: EnginePart
  readonly status: StatusPart
  readonly api: ApiPart
  readonly home: GoingHome
  readonly snapshots: SnapshotPart
  readonly availability: AvailabilityRecorder
}

/**
 * @param restart starts this node again, with the state that it has taken from a peer
 * @param failed called when a part meets an error that the node cannot survive
 */
export async function buildParts(
  base: Base,
  restart: () => void,
  failed: (parts: Parts, error: unknown) => void,
): Promise<Parts> {
  const state = (): NodeState => machine.driver.state
  const enqueue = (input: NodeInput): void => machine.driver.enqueue(input)
  const send: PeerWire['send'] = (to, message) => peers.wire.send(to, message)
  const linked: PeerLinks['open'] = () => peers.links.open()
  const fail = (error: unknown): void => failed(parts, error)

  const identity: IdentityPart = await identityPart(base, {
    state,
    enqueue,
    fail,
    links: () => peers.links,
    wire: () => peers.wire,
    authority: () => control.bridge,
    alerts: () => status.alerts,
  })
  const { membership, twins } = identity
  const availability = availabilityPart(base, { state, send, chain: () => status.chain })
  const transactions: TransactionPart = transactionPart(base, {
    clientWaited: (ms) => availability.clientWaited(ms),
    state,
    enqueue,
    send,
    hasRoom: (to) => peers.links.hasRoom(to),
    whyStalled: () => status.chain.progress().stands?.why ?? null,
  })
  const { mempool, slices } = transactions
  const control: ControlPart = controlPart(base, {
    membership,
    twins,
    state,
    enqueue,
    send,
    linked,
    fail,
    refused: (from, code, why) => peers.refused(from, code, why),
    engineReport: () => engine.report(),
    engines: () => engine.reports(),
  })
  const { onRelay, arbiterNode, bridge } = control
  const peers: PeerPart = peerPart(base, {
    availability,
    membership,
    twins,
    transactions,
    onRelay,
    arbiterNode,
    state,
    enqueue,
    take: (input) => machine.driver.take(input),
    onState: (from, message) => snapshots.onPeer(from, message),
    pageArriving: (from) => snapshots.pageArriving(from),
    onEngine: (from, message) => engine.onPeer(from, message),
    linkOpened: (peer) => engine.linkOpened(peer),
  })
  const machine: MachinePart = machinePart(base, {
    availability,
    transactions,
    control,
    peers,
    fail,
    onStall: () => twins.stalled(),
    engine: () => engine,
    fetchesBlocks: () => !snapshots.isTaking(),
    observe(event) {
      if (event.kind === 'executed') membership.changes.executed(event.height)
      status.alerts.observe(event)
      status.chain.observe(event)
      home.observe(event)
    },
  })
  const engine: EnginePart = enginePart(base, {
    state,
    enqueue,
    send,
    linked,
    fail,
    refused: peers.refused,
    committed: () => machine.driver.committed,
    alert: (alert) => status.alerts.tell(alert),
  })
  const { commitExecuted } = machine.driver
  const snapshots = snapshotPart(base, { state, send, linked, slices, commitExecuted, restart })
  const { repair } = snapshots
  const status: StatusPart = statusPart(base, {
    availability,
    repair,
    state,
    commitExecuted,
    membership,
    mempool,
    control,
    peers,
    engine,
  })
  const api = apiPart(base, {
    node: status.service,
    transactions: transactions.service,
    slices,
    disk: status.disk,
    isMaster: () => state().election.role.kind === 'master',
    repair,
    fail,
  })
  const alerts = () => status.alerts.reasons()
  const home = homePart(base, { state, links: peers.links, alerts, arbiter: arbiterNode ?? bridge })
  const parts: Parts = {
    identity,
    transactions,
    control,
    peers,
    machine,
    engine,
    status,
    api,
    home,
    snapshots,
    availability,
  }
  return parts
}
