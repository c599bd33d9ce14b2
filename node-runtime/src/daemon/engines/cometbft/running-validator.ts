/**
 * For `baton cometbft adopt`: stops a validator that still signs with its own key file, at the moment when the cluster
 * can continue with the fewest missed votes.
 */

import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { BatonError } from '@baton/shared/base/errors'
import type { SignedChain } from '@baton/shared/core/mastership/signer/sign-gate'
import { comparePlaces } from '@baton/shared/core/mastership/signer/sign-rules'
import type { SignPlace } from '@baton/shared/formats/log/sign-state'
import { commandLine, openFilesOf } from '../../../platform/program/process-of.ts'
import type { NodeConfig } from '../../../setup/config/types.ts'
import { promisesIn } from '../../store/promise-table.ts'
import { openReadOnlyChain } from '../../store/read-only-chain.ts'
import { DATABASE_FILE } from '../../store/schema.ts'
import { type Home, homeAt, nodeIdOf, rpcOf, signedInFile } from './home.ts'
import type { CometbftConfig } from './kind.ts'
import { readOrder } from './order-file.ts'
import { validatorIn } from './own-signer.ts'
import { endProcess } from './process.ts'
import { refusal } from './refusal.ts'
import { consensusOf, isAlone, resultOf, signedBy, statusOf } from './rpc.ts'

const POLL_MS = 10
/** How long to wait for a pause between two blocks. A chain that has stalled, or that never pauses, offers none. */
const PAUSE_MS_MAX = 15_000
/**
 * How long to wait for the node to apply an order. It does so at the next sign request, which may come much later in a
 * chain without empty blocks.
 */
const ORDER_WAIT = { pollMs: 100, msMax: 10_000 } as const
/**
 * Limits of the wait for a CometBFT process to catch up. Even a healthy one may briefly lack a few blocks, or be too
 * busy to answer.
 */
const CATCH_UP = { blocksBehindMax: 3, pollMs: 200, msMax: 10_000 } as const

/**
 * The id of the process that has locked this folder's block store; null if there is none, or the system does not show
 * it.
 */
export function pidRunningIn({ databases }: Home): number | null {
  return lockHolder(join(databases, 'blockstore.db', 'LOCK'))
}

/**
 * Checks over RPC that the old validator has stopped, because `pidRunningIn` cannot see a process in another container.
 * @throws BatonError BAD_REQUEST if the validator still answers
 */
export async function checkStopped(
  { dataFolder, engine }: NodeConfig & { readonly engine: CometbftConfig },
  home: Home,
): Promise<void> {
  const { address } = validatorIn(home, engine)
  const ownRpc = engine.remote?.rpc ?? homeAt(engine.home).rpc
  // If the node's own engine runs at that RPC address, it reports the same validator, so an answer would prove nothing.
  if (home.rpc === null || (home.rpc === ownRpc && masterIn(dataFolder) !== null)) return
  const status = await statusOf(home.rpc).catch(() => null)
  if (status?.validator !== address) return
  throw refusal(`the validator of ${home.folder} still answers at ${home.rpc}`, 'stop it, then repeat the command')
}

/**
 * Checks that this node can vote as soon as the old validator's process `pid` is stopped.
 * @throws BatonError BAD_REQUEST if it cannot
 */
export async function checkSuccessor(
  config: NodeConfig & { readonly engine: CometbftConfig },
  home: Home,
  pid: number,
): Promise<void> {
  const { node, engine } = config
  if (pidRunningIn(homeAt(engine.home)) === pid)
    throw refusal(`process ${pid} runs in ${home.folder}, the folder of ${node}`, 'stop it first')
  if (!maySignal(pid)) throw refusal(`process ${pid} belongs to another user`, 'stop it, then repeat the command')
  checkIsMaster(config)
  const { address } = validatorIn(home, engine)
  const url = rpcOf(engine)
  if (url === home.rpc) {
    throw refusal(`${home.folder} and the engine of ${node} both use ${url}`, `give ${engine.home} ports of its own`)
  }
  const inChain = await waitUntilCaughtUp(url, address, () => signedInFile(home)?.height ?? 0)
  if (inChain === null) {
    throw refusal(`the CometBFT process of ${node} is not in step with the chain`, 'wait until it has all blocks')
  }
  if (inChain.signed > (signedInFile(home)?.height ?? 0)) {
    const why = `the validator has signed height ${inChain.signed}, and ${home.stateFile} does not show that`
    throw refusal(
      why,
      'name the folder of the process that signs; its config.toml must name the file of its sign state',
    )
  }
}

/** @throws BatonError BAD_REQUEST */
export function checkIsMaster({ node, dataFolder }: NodeConfig): void {
  const master = masterIn(dataFolder)
  if (master === null) throw refusal(`${node} does not run`, 'start it')
  if (master !== node) throw refusal(`${master} is master`, `switch over to ${node}`)
}

/**
 * Waits until the engine at `url` has the latest blocks, and returns what its chain shows of the validator; null on a
 * timeout.
 */
export async function waitUntilCaughtUp(
  url: string,
  address: string,
  signedHeight: () => number,
): Promise<SignedChain | null> {
  for (const end = performance.now() + CATCH_UP.msMax; performance.now() < end; await sleep(CATCH_UP.pollMs)) {
    const signed = signedHeight()
    const status = await statusOf(url).catch(() => null)
    if (status === null || status.catchingUp || status.height < signed - CATCH_UP.blocksBehindMax) continue
    const inChain = await signedBy(url, address, status.earliest).catch(() => null)
    if (inChain !== null) return inChain
  }
  return null
}

/**
 * Whether the engine's only peers are the old validator and the nodes of its own cluster, although the chain has other
 * validators.
 */
export async function hasNoOwnPeer(engine: CometbftConfig, old: Home): Promise<boolean> {
  const url = rpcOf(engine)
  const ownPeers = [
    nodeIdOf(old),
    ...homeAt(engine.home)
      .p2p.privatePeers.split(',')
      .map((id) => id.trim()),
  ]
  const consensus = await consensusOf(url).catch(() => null)
  return consensus?.peerIds.every((id) => ownPeers.includes(id)) === true && !(await isAlone(url).catch(() => false))
}

/**
 * Stops the old validator's process once the cluster's engine has the block that this validator precommitted last. The
 * old process then holds no lock that matters, and the cluster can take over in the pause before the next block.
 * @returns the last signed height, round and step; null if they are unknown
 * @throws BatonError BAD_REQUEST if the process does not end
 */
export async function stopBetweenBlocks(engine: CometbftConfig, home: Home, pid: number): Promise<SignPlace | null> {
  const url = rpcOf(engine)
  // Wait for the pause after a later block, because the current pause may be almost over.
  const first = signedInFile(home)?.height ?? 0
  for (const end = performance.now() + PAUSE_MS_MAX; performance.now() < end; await sleep(POLL_MS)) {
    const decided = (await resultOf(url).catch(() => null))?.height ?? 0
    const last = signedInFile(home)
    if (decided > first && last?.height === decided && last.step === 'precommit') break
  }
  const before = signedInFile(home)
  const hasEnded = () => commandLine(pid).length === 0
  await endProcess(pid, hasEnded)
  if (!hasEnded())
    throw new BatonError('BAD_REQUEST', `process ${pid} does not end`, { remedy: 'stop it, then repeat the command' })
  const after = signedInFile(home)
  // Distrust a sign state that has gone backwards: a supervisor may have restored an older file.
  return after === null || (before !== null && comparePlaces(after, before) < 0) ? null : after
}

/**
 * Waits, for a limited time, until the node has applied the operator's order and deleted the order's file.
 * @throws BatonError BAD_REQUEST if the node is no longer master. The validator then does not vote.
 */
export async function waitForOrderApplied({ node, dataFolder }: NodeConfig): Promise<void> {
  for (const end = performance.now() + ORDER_WAIT.msMax; performance.now() < end; await sleep(ORDER_WAIT.pollMs)) {
    if (readOrder(dataFolder) === null) return
  }
  if (masterIn(dataFolder) === node) return
  throw new BatonError(
    'BAD_REQUEST',
    `the old signer has ended, but ${node} is master no more: the validator does not vote`,
    {
      remedy: `switch over to ${node}, or run baton cometbft confirm-fenced on the master`,
    },
  )
}

/** The master according to the node that runs in this data folder; null if the node does not run. */
export function masterIn(dataFolder: string): string | null {
  const file = join(dataFolder, DATABASE_FILE)
  if (lockHolder(file) === null) return null
  using stored = openReadOnlyChain(dataFolder)
  stored.catchUp()
  return promisesIn(stored.promises()).own?.node ?? null
}

function lockHolder(file: string): number | null {
  const wanted = statOf(file)
  if (wanted === null || statOf('/proc/locks') === null) return null
  const locks = readFileSync('/proc/locks', 'utf8').matchAll(/^\d+: \w+ +\w+ +\w+ +([1-9]\d*) \w+:\w+:(\d+) /gm)
  const pids = [...locks].filter(([, , inode]) => BigInt(inode!) === wanted.ino).map(([, pid]) => Number(pid))
  // Some file systems show another device number in `/proc/locks`, so confirm by the open files of the process. A
  // process of another user is accepted unconfirmed, because its open files cannot be read.
  const hasOpen = (pid: number) =>
    openFilesOf(pid)
      .map(statOf)
      .some((open) => open?.ino === wanted.ino && open.dev === wanted.dev)
  return pids.find((pid) => hasOpen(pid) || !maySignal(pid)) ?? null
}

function statOf(file: string) {
  try {
    return statSync(file, { bigint: true })
  } catch {
    return null
  }
}

export function maySignal(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'EPERM'
  }
}
