/** A node from one start to its end: its features, and the order in which they start and stop. That order is a matter of safety. */

import { randomBytes } from 'node:crypto'
import { assert } from '@baton/shared/base/assert'
import type { ErrorCode } from '@baton/shared/base/errors'
import type { Log } from '@baton/shared/base/log'
import { costOfStop } from '@baton/shared/core/node/moves/can-stop'
import { isLeading, tipHeight } from '@baton/shared/core/node/state'
import { hasTrait } from '@baton/shared/insight/alerts'
import { stopStep } from '../platform/program/end-process.ts'
import { toCoded } from '../platform/program/explain-error.ts'
import type { NodeConfig } from '../setup/config/types.ts'
import { openApi } from './chain/api-thread/open-api.ts'
import { followAgreedModules } from './chain/application/agreed-modules.ts'
import { watchArchiveGaps } from './chain/archive/archive-gaps.ts'
import { keepCopiesNote } from './chain/copies/for-commands.ts'
import { watchForks } from './chain/copies/forks.ts'
import { LaterBlocks } from './chain/copies/later-blocks.ts'
import { watchBackups } from './chain/retention/backup-note.ts'
import { Copies } from './chain/retention/copies.ts'
import { Dropper } from './chain/retention/dropper.ts'
import { openSnapshots } from './chain/snapshots/snapshots.ts'
import { acceptTransactions } from './chain/transactions/transactions.ts'
import { cleanStop } from './clean-stop.ts'
import { createNode, type LaterParts } from './create-node.ts'
import { loadEngine, openEngine } from './engines/engine.ts'
import { watchCrashes } from './host/crashes.ts'
import { DiskRoomWatch } from './host/disk-room.ts'
import { failStop } from './host/fail-stop.ts'
import { watchFullPeers } from './host/full-peers.ts'
import { endBeforeUnknownRules } from './host/known-rules.ts'
import { watchMemory } from './host/memory-watch.ts'
import { openLinks } from './links/links.ts'
import type { TlsLinks } from './links/peer-links.ts'
import { checkPeerAddress } from './links/transport/listen-for-peers.ts'
import type { AuthorityBridge } from './mastership/authority/authority-bridge.ts'
import { openMastership } from './mastership/mastership.ts'
import { measureSpeed } from './mastership/measure-speed.ts'
import { planMoves } from './mastership/plan-moves.ts'
import { Membership } from './membership/membership.ts'
import { TwinWatch } from './membership/twins/twin-watch.ts'
import type { CarriedOver } from './node.ts'
import { Outbox } from './outbox.ts'
import type { AskToStop } from './status/can-stop.ts'
import { logEvents } from './status/event-log.ts'
import { watchGaps } from './status/going-live.ts'
import { measureHeartbeatGaps } from './status/heartbeat-gaps.ts'
import { watchOwnerKey } from './status/members.ts'
import { measureMachine } from './status/node-metrics.ts'
import { openStatus } from './status/status.ts'
import type { SqliteStore } from './store/sqlite-store.ts'

const STEP_STOP_MS = 5_000

export interface Life {
  revoked(): string | null
  readonly askToStop: AskToStop
  /** A master switches to its standby first. */
  stopCleanly(): Promise<void>
  stop(): Promise<void>
  /** Reads the files of the API now. */
  readAgain(): void
}

export interface LifeOwner {
  /** Starts this node again: with its own state, with the one that it has taken from a peer, or with its own after its disk was full. */
  readonly restart: (state: 'own' | 'taken' | 'full') => void
  /** Called when the node has stopped after an error that it cannot survive. */
  readonly finish: () => void
}

export async function startLife(config: NodeConfig, log: Log, carried: CarriedOver, owner: LifeOwner): Promise<Life> {
  let stopping: Promise<void> | null = null
  let hasStarted = false
  const stopOnce = (why?: ErrorCode): Promise<void> => {
    stopping ??= stop(parts, why)
    return stopping
  }
  const fail = (error: unknown): void => {
    const { code, message } = toCoded(error)
    // A start that is under way cannot be stopped and made again.
    const isFull = code === 'STORAGE_FULL' && hasStarted
    if (!isFull) process.exitCode = failStop(log, error)
    else if (stopping === null)
      log.error({ event: 'disk-stop', code }, `${message}: this node stops voting, and starts anew`)
    const then = !isFull ? owner.finish : stopping === null ? () => owner.restart('full') : () => undefined
    // Nothing may be sent after this. The links close at once, so that the standby takes over.
    void stopOnce(code).then(then, then)
  }
  let store: SqliteStore | undefined
  const opened = (its: SqliteStore): void => {
    store = its
  }
  const parts: Parts = await build(config, log, carried, owner.restart, { fail, opened }).catch((error: unknown) => {
    // LM7: the next start in this process needs the lock of the folder.
    store?.close()
    throw error
  })
  try {
    await start(parts)
    hasStarted = true
  } catch (error) {
    await stopOnce()
    throw error
  }
  const { node } = parts
  return {
    revoked: () => node.alerts.reasons().find(({ code }) => code === 'revoked')?.why ?? null,
    // The only node of a cluster has nobody to wait for.
    askToStop: async (takesTurn) =>
      node.state().election.view?.members.length === 1 ? null : (await parts.status.service.canStop(takesTurn)).why,
    async stopCleanly() {
      const cost = stopping === null && costOfStop(node.state(), parts.mastership.bridge.frozen !== null)
      if (cost) log.warn({ event: 'stop-without-arbiter' }, cost)
      if (stopping === null) parts.engine.leave()
      if (stopping === null && isLeading(node.state())) await cleanStop(node)
      await node.driver.committed
      if (stopping === null) parts.later.noteStop()
      await stopOnce()
    },
    stop: () => stopOnce(),
    readAgain: () => parts.api.readAgain(),
  }
}

type Parts = Awaited<ReturnType<typeof build>>

/**
 * Each feature registers its jobs, alerts, messages and status with the node, and gets the earlier features that it calls. Nothing is awaited after
 * `Membership.open`, and nothing runs before `start`.
 */
async function build(
  config: NodeConfig,
  log: Log,
  carried: CarriedOver,
  restart: (state: 'own' | 'taken') => void,
  told: Pick<LaterParts, 'fail' | 'opened'>,
) {
  const engineCode = await loadEngine(config)
  const { node, driver, stalls } = await createNode(config, log, carried, {
    links: (): TlsLinks => links.transport,
    send: (to, message): boolean => links.wire.send(to, message),
    outbox: (): Outbox => outbox,
    ...told,
  })
  const fetchesBlocks = (): boolean => !snapshots.isTaking()
  measureMachine(node)
  measureHeartbeatGaps(node)
  logEvents(node, fetchesBlocks)
  const membership = await Membership.open(
    node,
    (): AuthorityBridge => mastership.bridge,
    () => restart('own'),
  )
  const twins = new TwinWatch(node, membership)
  const disk = new DiskRoomWatch(node, () => restart('own'))
  const transactions = acceptTransactions(node, disk)
  const links = openLinks(node, membership, twins, transactions)
  const engine = openEngine(node, engineCode)
  const mastership = openMastership(node, membership, twins, engine)
  const copies = new Copies(node)
  const later = new LaterBlocks(node, links.verifier, copies)
  keepCopiesNote(
    node,
    copies,
    watchForks(node, () => later.forks),
  )
  const snapshots = openSnapshots(node, copies, () => restart('taken'), disk)
  const { neededByPeers } = snapshots
  const ofDisk = { room: () => disk.roomToShrink, isDiskShort: () => disk.isShort }
  if (config.retention !== null) new Dropper(node, config.retention, { copies, ...ofDisk, neededByPeers })
  if (config.archive !== null) watchArchiveGaps(node, config.archive)
  watchBackups(node, () => copies.firstKept)
  const isFull = watchFullPeers(node, disk)
  const status = openStatus(node, {
    membership,
    links,
    engine,
    mastership,
    disk,
    isFull,
    copies,
    repair: snapshots.repair,
  })
  const api = openApi(node, {
    status: status.service,
    transactions: transactions.service,
    disk,
    repair: snapshots.repair,
  })
  planMoves(node, mastership.arbiter, isFull)
  measureSpeed(node, engine, isFull)
  watchMemory(node)
  const stopsInOrder = watchCrashes(node)
  watchOwnerKey(node)
  watchGaps(node, status.service)
  endBeforeUnknownRules(node)
  followAgreedModules(node, () => membership.book.peers())
  const outbox = new Outbox(node, { transactions, links, mastership, served: snapshots.served }, fetchesBlocks)
  assert(node.unhandled().length === 0, `no feature handles the messages ${node.unhandled().join(', ')}`)
  return {
    node,
    driver,
    stalls,
    membership,
    twins,
    disk,
    transactions,
    links,
    engine,
    mastership,
    later,
    snapshots,
    status,
    api,
    stopsInOrder,
  }
}

async function start(parts: Parts): Promise<void> {
  parts.disk.look()
  await (parts.disk.isStopped ? startForRoom(parts) : startWhole(parts))
}

/** LM7: the machine does not start, and the node has no link. It answers reads, and its retention runs. */
async function startForRoom({ node, driver, api }: Parts): Promise<void> {
  driver.stop()
  node.alerts.hide((code) => !hasTrait(code, 'of-disk'))
  const { port } = await api.listen()
  node.jobs.start()
  const fields = { event: 'waits-for-room', api: `${node.config.listen.api.host}:${port}` }
  node.log.error(fields, `node ${node.config.node} only answers reads until its disk has room`)
}

async function startWhole({ node, stalls, membership, twins, links, engine, mastership, later, status, api }: Parts) {
  const { config, log, files } = node
  const height = tipHeight(node.state())
  const [{ port }] = await Promise.all([api.listen(), later.start()])
  // Checked first: a taken port is the first thing to fix, whichever process has it.
  await checkPeerAddress(config.listen.peer)
  node.enqueue({ kind: 'start', nonceSeed: randomBytes(16).toString('base64url') })
  membership.changes.start()
  mastership.control.start()
  // ID9: another process may run with the key of this node, so the node dials no peer before it is admitted.
  await twins.admitted()
  await links.transport.start()
  membership.start()
  stalls.start()
  engine.start()
  status.availability.start()
  node.jobs.start()
  const addresses = {
    api: `${config.listen.api.host}:${port}`,
    peer: `${config.listen.peer.host}:${links.transport.port()}`,
  }
  const sentence = `node ${config.node} of ${config.cluster} runs at height ${height}`
  log.info(
    { event: 'started', ...addresses, height, openFiles: files.limit, budgetMiB: node.memory.budgetMiB },
    sentence,
  )
}

/** The machine stops first, so that nothing more is signed. The database closes last, and throws if a write to it hangs. */
async function stop(parts: Parts, why?: ErrorCode): Promise<void> {
  const { node, driver, stalls, membership, twins, transactions, links, engine, mastership, snapshots, status, api } =
    parts
  const { log } = node
  node.jobs.stop()
  const copiesClosed = snapshots.stop()
  driver.stop()
  if (why === undefined || why === 'STORAGE_FULL') parts.stopsInOrder()
  stalls.stop()
  transactions.stop()
  membership.stop()
  twins.stop()
  await Promise.all([
    stopStep('the engine', engine.stopMs, log, () => engine.stop()),
    stopStep('the links', STEP_STOP_MS, log, () => links.stop(why)),
    stopStep('the arbiter', STEP_STOP_MS, log, () => mastership.stop()),
    stopStep('the alerts', STEP_STOP_MS, log, () => status.stop()),
    stopStep('the record of availability', STEP_STOP_MS, log, () => status.availability.stop()),
    stopStep('the API', STEP_STOP_MS, log, () => api.stop()),
    stopStep('the copies of the state', STEP_STOP_MS, log, () => copiesClosed),
  ])
  node.slices.stop()
  // A database that is closed during a sync leaves its journal behind.
  await driver.committed
  node.store.close()
}
