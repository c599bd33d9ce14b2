/** Starts one node: builds its parts (`parts/`), starts them in order, and runs until it is stopped. */
import { randomBytes } from 'node:crypto'
import { isLeading } from '@baton/shared/core/node/state'
import type { ErrorCode } from '@baton/shared/errors'
import type { Log } from '@baton/shared/ports/log'
import { checkPeerAddress } from '../adapters/peer-links/listen-for-peers.ts'
import { adoptStateFile } from '../adapters/sqlite/state-file.ts'
import type { NodeConfig } from '../config/types.ts'
import { toCoded } from '../program/explain-error.ts'
import { cleanStop } from './clean-stop.ts'
import { failStop } from './host/fail-stop.ts'
import { openBase } from './parts/base.ts'
import { controlPart } from './parts/control.ts'
import { enginePart } from './parts/engine.ts'
import { homePart } from './parts/home.ts'
import { identityPart } from './parts/identity.ts'
import { machinePart } from './parts/machine.ts'
import { NodeParts } from './parts/parts.ts'
import { peerPart } from './parts/peers.ts'
import { snapshotPart } from './parts/snapshots.ts'
import { statusPart } from './parts/status.ts'
import { transactionPart } from './parts/transactions.ts'

export interface RunningNode {
  /** Resolves when the node has ended by itself: after a failed disk or a broken invariant, for example. `process.exitCode` is then set. */
  readonly ended: Promise<void>
  /** ID8: what an operator must know if this node is revoked; else null. */
  revoked(): string | null
  /** A master switches to its standby first. Then everything stops. */
  stop(): Promise<void>
}

/** @throws BatonError PORT_TAKEN, IDENTITY_INVALID, DATA_FOLDER_IN_USE, STORAGE_DAMAGED, CONFIG_INVALID … */
export async function runNode(config: NodeConfig, log: Log): Promise<RunningNode> {
  const { promise: ended, resolve: finish } = Promise.withResolvers<void>()
  let isStopping = false
  const restart = async (): Promise<void> => {
    try {
      await life.stop()
      if (isStopping) return
      adoptStateFile(config.dataFolder)
      life = await startLife(config, log, { restart: again, finish })
    } catch (error) {
      process.exitCode = failStop(log, error)
      finish()
    }
  }
  let restarting = Promise.resolve()
  const again = () => {
    restarting = restart()
  }
  let life = await startLife(config, log, { restart: again, finish })
  return {
    ended,
    revoked: () => life.revoked(),
    async stop() {
      isStopping = true
      await restarting
      await life.stopCleanly()
      finish()
    },
  }
}

/** A node from one start to its end. */
interface Life {
  revoked(): string | null
  /** A master switches to its standby first. */
  stopCleanly(): Promise<void>
  stop(): Promise<void>
}

async function startLife(
  config: NodeConfig,
  log: Log,
  { restart, finish }: { readonly restart: () => void; readonly finish: () => void },
): Promise<Life> {
  const fail = (error: unknown): void => {
    process.exitCode = failStop(log, error)
    // Nothing may be sent after this. The links close at once, so that the standby takes over.
    void stopAll(toCoded(error).code).then(finish)
  }
  const node = new NodeParts(await openBase(config, log), fail, restart)
  node.identity = await identityPart(node)
  node.transactions = transactionPart(node)
  node.control = controlPart(node)
  node.peers = peerPart(node)
  node.machine = machinePart(node)
  node.engine = enginePart(node)
  node.status = statusPart(node)
  node.home = homePart(node)
  node.snapshots = snapshotPart(node)

  let stopping: Promise<void> | null = null
  const stopAll = (why?: ErrorCode): Promise<void> => {
    stopping ??= stop(node, why)
    return stopping
  }
  try {
    await start(node)
  } catch (error) {
    await stopAll()
    throw error
  }
  return {
    revoked: () => node.status.alerts.reasons().find(({ code }) => code === 'revoked')?.why ?? null,
    async stopCleanly() {
      const { state, enqueue } = node
      if (stopping === null && isLeading(state())) await cleanStop({ state, enqueue, now: node.base.clock.now })
      await node.machine.driver.committed
      await stopAll()
    },
    stop: () => stopAll(),
  }
}

async function start(node: NodeParts): Promise<void> {
  const { config, log, chain } = node.base
  const api = await node.status.listen()
  // Checked first: a taken port is the first thing to fix, whichever process has it.
  await checkPeerAddress(config.listen.peer)
  node.enqueue({ kind: 'start', nonceSeed: randomBytes(16).toString('base64url') })
  node.control.control.start()
  // ID9: another process may run with the key of this node, so the node dials no peer before it is admitted.
  await node.identity.twins.admitted()
  await node.peers.links.start()
  node.identity.start()
  node.machine.start()
  node.engine?.start()
  node.status.start()
  node.home.start()
  node.snapshots.start()
  const { height } = chain.tip
  const addresses = {
    api: `${config.listen.api.host}:${api.port}`,
    peer: `${config.listen.peer.host}:${node.peers.links.port()}`,
  }
  const sentence = `node ${config.node} of ${config.cluster} runs at height ${height}`
  log.info({ event: 'started', ...addresses, height }, sentence)
}

/** The machine stops first, so that nothing more is signed. The database closes last. */
async function stop(node: NodeParts, why?: ErrorCode): Promise<void> {
  const { base, identity, transactions, control, peers, machine, engine, status, home, snapshots } = node
  home.stop()
  snapshots.stop()
  machine.stop()
  transactions.stop()
  identity.stop()
  await Promise.all([engine?.stop(), peers.stop(why), control.stop(), status.stop()])
  transactions.turns.stop()
  // A database that is closed during a sync leaves its journal behind.
  await machine.driver.committed
  base.store.close()
}
