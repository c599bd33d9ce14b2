/** `baton cometbft`: a validator comes under Baton, leaves it, or signs again after its log was lost; its process starts again. */

import { resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { BatonError } from '@baton/shared/base/errors'
import { FENCED_FOR_MS, LAST_ROUND } from '@baton/shared/core/mastership/signer/sign-gate'
import type { SignPlace } from '@baton/shared/formats/log/sign-state'
import {
  engineProcessOf,
  NO_DOUBLE_SIGN_CHECK,
  programOf,
  startArguments,
} from '../../daemon/engines/cometbft/engine.ts'
import { giveToOwnerOfFolder } from '../../daemon/engines/cometbft/file-owner.ts'
import { type Home, homeAt, rpcOf, signedInFile } from '../../daemon/engines/cometbft/home.ts'
import { KeyFile } from '../../daemon/engines/cometbft/key-file.ts'
import { type CometbftConfig, isCometbft } from '../../daemon/engines/cometbft/kind.ts'
import { lastSigned } from '../../daemon/engines/cometbft/last-signed.ts'
import { writeOrder } from '../../daemon/engines/cometbft/order-file.ts'
import { checkOthersStopped } from '../../daemon/engines/cometbft/others-stopped.ts'
import { giveKey, takeKey } from '../../daemon/engines/cometbft/own-signer.ts'
import { endProcessesWith } from '../../daemon/engines/cometbft/process.ts'
import {
  checkStopped,
  checkSuccessor,
  hasNoOwnPeer,
  masterIn,
  maySignal,
  orderTaken,
  runningIn,
  stopBetweenBlocks,
} from '../../daemon/engines/cometbft/running-validator.ts'
import { loadConfig } from '../../daemon/load-config.ts'
import { makeFolder } from '../../platform/files/make-folder.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { confirm } from '../../platform/program/confirm.ts'
import { pidIn } from '../../platform/program/pid-file.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import type { Options } from './commands.ts'

/** The longest pause between two starts, and the end of a daemon that has outlived its supervisor. */
const RESTARTED = { lookMs: 100, msMax: 30_000 } as const

type CometbftOptions = Options['cometbft']['release']

/** @param named folder of the CometBFT node that has signed so far @throws BatonError CONFIG_INVALID, BAD_REQUEST, STORAGE_FAILED */
export async function adopt(named: string, options: CometbftOptions): Promise<void> {
  const { config: file, yes, json } = options
  const home = homeAt(resolve(named))
  const config = withEngine(file)
  const { node, cluster, dataFolder, engine } = config
  const pid = runningIn(home)
  if (pid !== null) return adoptRunning(config, home, pid, options)
  await checkStopped(config, home)
  const place = signedInFile(home)
  if (json !== true) {
    print(`The cluster ${cluster} will sign for the validator of ${home.folder}, and continue after ${nameOf(place)}.`)
    print(`Its key moves to ${engine.keyFile}. The CometBFT process of ${home.folder} must be stopped, and stay so.`)
  }
  await confirm(cluster, yes, 'repeat the command with --yes')
  if (!isDeepStrictEqual(signedInFile(home), place)) {
    throw new BatonError('BAD_REQUEST', `the validator of ${home.folder} still signs`, {
      remedy: 'stop it, then repeat the command',
    })
  }
  if (makeFolder(dataFolder, 0o700)) giveToOwnerOfFolder(dataFolder)
  takeKey(home, engine)
  if (place !== null) writeOrder(dataFolder, place)
  if (json === true) printJson({ node, cluster, signedUpTo: place })
  else print(`${node} signs as soon as it runs and is master.`)
}

async function adoptRunning(
  config: ReturnType<typeof withEngine>,
  home: Home,
  pid: number,
  { yes, json }: CometbftOptions,
): Promise<void> {
  const { node, cluster, dataFolder, engine } = config
  await checkSuccessor(config, home, pid)
  const warnings = (await hasNoOwnPeer(engine, home)) ? [withoutPeers(node, homeAt(engine.home))] : []
  if (json !== true) {
    print(
      `The validator of ${home.folder} runs as process ${pid}. Its key will be moved away, and the process stopped between two blocks.`,
    )
    print(`The cluster ${cluster} will sign for it from the next block on.`)
    for (const warning of warnings) print(`warning: ${warning}`)
  }
  await confirm(cluster, yes, 'repeat the command with --yes')
  // The answer may have taken long.
  await checkSuccessor(config, home, pid)
  // First, so that a process which a supervisor starts again cannot sign.
  takeKey(home, engine)
  if (runningIn(home) !== pid)
    throw new BatonError('BAD_REQUEST', `process ${pid} has ended meanwhile`, { remedy: 'repeat the command' })
  const place = await stopBetweenBlocks(engine, home, pid)
  writeOrder(dataFolder, place)
  await orderTaken(config)
  if (json === true) printJson({ node, cluster, signedUpTo: place, stopped: pid, warnings })
  else print(`Process ${pid} has ended, and ${node} continues. Next: disable the service that has started it.`)
}

/** @throws BatonError CONFIG_INVALID, BAD_REQUEST, DATA_FOLDER_IN_USE, STORAGE_FAILED */
export async function release(options: CometbftOptions): Promise<void> {
  const { config: file, yes, json, signedUpTo, fenced = [] } = options
  const config = withEngine(file)
  const { cluster, engine } = config
  // Refuses a folder in which the engine cannot have run.
  rpcOf(engine)
  const home = homeAt(engine.home)
  const said = placeOf(signedUpTo)
  const before = lastSigned(config, said)
  await checkOthersStopped(config, fenced)
  if (json !== true) {
    print(`The CometBFT node in ${home.folder} gets the key back, and continues after ${nameOf(before)}.`)
    print(
      `All nodes of the cluster ${cluster} must stay stopped, also after a reboot: otherwise the validator signs twice.`,
    )
  }
  await confirm(cluster, yes, 'repeat the command with --yes')
  // A node may have started while the question was open.
  await checkOthersStopped(config, fenced)
  // A killed node leaves its process running.
  await endProcessesWith(engineProcessOf(config.dataFolder).mark)
  const place = lastSigned(config, said)
  giveKey(home, new KeyFile(engine), place)
  if (json === true) printJson({ cluster, home: home.folder, signedUpTo: place })
  else print(`Next: ${startOf(engine, home)}`)
}

/** @throws BatonError CONFIG_INVALID, BAD_REQUEST, STORAGE_FAILED */
export async function confirmFenced({ config: file, yes, json, signedUpTo }: CometbftOptions): Promise<void> {
  const { node, cluster, dataFolder } = withEngine(file)
  const place = placeOf(signedUpTo)
  if (json !== true) {
    const when = place === null ? 'from the second height after the present one on' : `after ${nameOf(place)}`
    print(`The cluster ${cluster} will sign again, ${when}.`)
    print('Every other signer of this validator must be switched off for good: otherwise it signs twice.')
  }
  await confirm(cluster, yes, 'repeat the command with --yes')
  writeOrder(dataFolder, place)
  if (json === true) printJson({ node, cluster })
  else if (place !== null) print(`${node} does this as soon as it is master.`)
  else print(`${node} does this if it is master within the next ${FENCED_FOR_MS / 60_000} minutes.`)
}

/** @throws BatonError CONFIG_INVALID, BAD_REQUEST */
export async function restart({ config: file, json }: CometbftOptions): Promise<void> {
  const { node, dataFolder, engine } = withEngine(file)
  const refuse = (why: string, remedy: string) => new BatonError('BAD_REQUEST', why, { remedy })
  if (engine.remote !== null)
    throw refuse(`${node} does not run its CometBFT process, because of engine.signer`, 'restart it by its supervisor')
  if (masterIn(dataFolder) === null)
    throw refuse(
      `${node} does not run, or not in sight of this user`,
      'start it, or run the command on its host as root',
    )
  const { pidFile, mark } = engineProcessOf(dataFolder)
  const before = pidIn(pidFile)
  if (before !== null && !maySignal(before))
    throw refuse(`process ${before} belongs to another user`, 'repeat the command as root')
  await endProcessesWith(mark)
  for (const end = performance.now() + RESTARTED.msMax; performance.now() < end; await sleep(RESTARTED.lookMs)) {
    const pid = pidIn(pidFile)
    if (pid === null || pid === before) continue
    if (json === true) return printJson({ node, pid })
    return print(
      `${node} has started ${programOf(engine)} as process ${pid}. Next: wait until baton status shows no engine-behind.`,
    )
  }
  throw refuse(`${node} has not started ${programOf(engine)} again`, 'see the alert engine-behind in baton status')
}

function withoutPeers(node: string, { configFile }: Home): string {
  return `${node} has no peer besides the old validator and its own cluster, so it may lose the chain when that validator stops. Add other nodes of the chain to p2p.persistent_peers in ${configFile}, and run baton cometbft restart.`
}

function placeOf(said: string | undefined): SignPlace | null {
  if (said === undefined) return null
  const [, height, round = LAST_ROUND] = /^(\d{1,15})(?:\/(\d{1,9}))?$/.exec(said) ?? []
  if (height !== undefined) return { height: Number(height), round: Number(round), step: 'precommit' }
  throw new BatonError('BAD_REQUEST', `--signed-up-to ${shellWord(said)} is no height`, {
    remedy: 'give a height, such as 1200, or a height and a round, such as 1200/3',
  })
}

function startOf(engine: CometbftConfig, home: Home): string {
  const { program, remote } = engine
  const check = home.checksDoubleSign ? ` ${NO_DOUBLE_SIGN_CHECK}` : ''
  const start =
    remote === null
      ? `${[program, ...startArguments(engine)].map((word) => shellWord(word)).join(' ')}${check}`
      : 'restart CometBFT'
  return remote === null && home.signer === ''
    ? start
    : `clear priv_validator_laddr in the node's config.toml, then ${start}`
}

export function withEngine(file: string): NodeConfig & { readonly engine: CometbftConfig } {
  const loaded = loadConfig(file)
  if (!loaded.ok) throw loaded.error
  const { engine } = loaded.value
  if (!isCometbft(engine)) {
    throw new BatonError('CONFIG_INVALID', `${file} has no table [engine] with kind = "cometbft"`, {
      remedy: 'add it: see docs/cometbft.md',
    })
  }
  return { ...loaded.value, engine }
}

function nameOf(place: SignPlace | null): string {
  return place === null ? 'nothing, since its sign state names no vote' : `the ${place.step} of height ${place.height}`
}
