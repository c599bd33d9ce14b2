/** Stops a validator that still has its own signer, at the moment at which the cluster can continue with the least loss. */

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

const LOOK_MS = 10
/** A chain that has stalled, or does not pause between blocks, has no best moment. */
const PAUSE_MS_MAX = 15_000
/** A chain without empty blocks may not ask for a vote that soon. */
const TAKEN = { lookMs: 100, msMax: 10_000 } as const
/** A process that is ready may lack a few blocks for a moment, or be too busy to answer. */
const IN_STEP = { blocksBehindMax: 3, lookMs: 200, msMax: 10_000 } as const

/** The process that has the blocks of this folder open. Null when there is none, or the system does not show it. */
export function runningIn({ databases }: Home): number | null {
  return lockHolder(join(databases, 'blockstore.db', 'LOCK'))
}

/** For a process that `runningIn` cannot see, such as one in another container. @throws BatonError BAD_REQUEST when the validator still answers */
export async function checkStopped(
  { dataFolder, engine }: NodeConfig & { readonly engine: CometbftConfig },
  home: Home,
): Promise<void> {
  const { address } = validatorIn(home, engine)
  const ownRpc = engine.remote?.rpc ?? homeAt(engine.home).rpc
  // The node's own engine shows the same validator.
  if (home.rpc === null || (home.rpc === ownRpc && masterIn(dataFolder) !== null)) return
  const status = await statusOf(home.rpc).catch(() => null)
  if (status?.validator !== address) return
  throw refusal(`the validator of ${home.folder} still answers at ${home.rpc}`, 'stop it, then repeat the command')
}

/** @throws BatonError BAD_REQUEST when nobody would vote after the process has been stopped */
export async function checkSuccessor(
  config: NodeConfig & { readonly engine: CometbftConfig },
  home: Home,
  pid: number,
): Promise<void> {
  const { node, engine } = config
  if (runningIn(homeAt(engine.home)) === pid)
    throw refusal(`process ${pid} runs in ${home.folder}, the folder of ${node}`, 'stop it first')
  if (!maySignal(pid)) throw refusal(`process ${pid} belongs to another user`, 'stop it, then repeat the command')
  checkIsMaster(config)
  const { address } = validatorIn(home, engine)
  const url = rpcOf(engine)
  if (url === home.rpc) {
    throw refusal(`${home.folder} and the engine of ${node} both use ${url}`, `give ${engine.home} ports of its own`)
  }
  const inChain = await whenInStep(url, address, () => signedInFile(home)?.height ?? 0)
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

/** What the engine at `url` shows of the validator, once it has the last blocks. Null when it does not get them soon. */
export async function whenInStep(
  url: string,
  address: string,
  signedHeight: () => number,
): Promise<SignedChain | null> {
  for (const end = performance.now() + IN_STEP.msMax; performance.now() < end; await sleep(IN_STEP.lookMs)) {
    const signed = signedHeight()
    const status = await statusOf(url).catch(() => null)
    if (status === null || status.catchingUp || status.height < signed - IN_STEP.blocksBehindMax) continue
    const inChain = await signedBy(url, address, status.earliest).catch(() => null)
    if (inChain !== null) return inChain
  }
  return null
}

/** Whether the engine has no other peers than the old validator and the nodes of its cluster, although the chain has other validators. */
export async function hasNoOwnPeer(engine: CometbftConfig, old: Home): Promise<boolean> {
  const url = rpcOf(engine)
  const inside = [
    nodeIdOf(old),
    ...homeAt(engine.home)
      .p2p.privatePeers.split(',')
      .map((id) => id.trim()),
  ]
  const consensus = await consensusOf(url).catch(() => null)
  return consensus?.peerIds.every((id) => inside.includes(id)) === true && !(await isAlone(url).catch(() => false))
}

/**
 * Waits until the engine of the cluster has the block that the validator has precommitted last: then no lock of the old process matters, and the pause
 * before the next block is left for the change. Returns what was signed last; null when that is not known.
 * @throws BatonError BAD_REQUEST when the process does not end
 */
export async function stopBetweenBlocks(engine: CometbftConfig, home: Home, pid: number): Promise<SignPlace | null> {
  const url = rpcOf(engine)
  // The present pause may be almost over.
  const first = signedInFile(home)?.height ?? 0
  for (const end = performance.now() + PAUSE_MS_MAX; performance.now() < end; await sleep(LOOK_MS)) {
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
  // A supervisor may have put back an older file.
  return after === null || (before !== null && comparePlaces(after, before) < 0) ? null : after
}

/** Waits until the node has taken the order to continue. @throws BatonError BAD_REQUEST when it is master no more, so that nobody votes */
export async function orderTaken({ node, dataFolder }: NodeConfig): Promise<void> {
  for (const end = performance.now() + TAKEN.msMax; performance.now() < end; await sleep(TAKEN.lookMs)) {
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

/** The master as a running node knows it; null when the node does not run. */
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
  // Some file systems have another device number in that list, so the open files decide. Those of other users cannot be read.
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
