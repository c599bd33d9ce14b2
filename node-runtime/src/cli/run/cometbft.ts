/**
 * `baton cometbft adopt`, `release` and `confirm-fenced`: move a validator to Baton, move it back, or let it sign again
 * after the cluster has lost its log.
 */

import { existsSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { BatonError } from '@baton/shared/base/errors'
import { LAST_ROUND } from '@baton/shared/core/mastership/signer/sign-gate'
import { FENCED_FOR_MS } from '@baton/shared/core/mastership/signer/sign-orders'
import { NOTHING_SIGNED } from '@baton/shared/core/mastership/signer/sign-rules'
import type { SignPlace, SignState } from '@baton/shared/formats/log/sign-state'
import { engineProcessOf, NO_DOUBLE_SIGN_CHECK, startArguments } from '../../daemon/engines/cometbft/engine.ts'
import { checkOthersSuffice, checkReached, configuredChain } from '../../daemon/engines/cometbft/engine-chain.ts'
import { type Home, homeAt, rpcOf, signedInFile } from '../../daemon/engines/cometbft/home.ts'
import { keyCopies } from '../../daemon/engines/cometbft/key-copies.ts'
import { KeyFile } from '../../daemon/engines/cometbft/key-file.ts'
import { type CometbftConfig, isCometbft } from '../../daemon/engines/cometbft/kind.ts'
import { lastSigned, statesIn } from '../../daemon/engines/cometbft/last-signed.ts'
import { writeOrder } from '../../daemon/engines/cometbft/order-file.ts'
import {
  checkNoOtherSigner,
  ownAddress,
  signedInFiles,
  waitOutOldSigner,
} from '../../daemon/engines/cometbft/other-signer.ts'
import { checkOthersStopped } from '../../daemon/engines/cometbft/others-stopped.ts'
import {
  ADOPTED_SUFFIX,
  checkSameChain,
  giveKey,
  giveSignState,
  takeKey,
  validatorIn,
} from '../../daemon/engines/cometbft/own-signer.ts'
import { endProcessesWith } from '../../daemon/engines/cometbft/process.ts'
import { refusal } from '../../daemon/engines/cometbft/refusal.ts'
import {
  checkIsMaster,
  checkStopped,
  checkSuccessor,
  hasNoOwnPeer,
  pidRunningIn,
  stopBetweenBlocks,
  waitForOrderApplied,
} from '../../daemon/engines/cometbft/running-validator.ts'
import { stoppedLastAt } from '../../daemon/engines/cometbft/stop-order.ts'
import { sharePaths } from '../../daemon/engines/shares/share-paths.ts'
import { loadConfig } from '../../daemon/load-config.ts'
import { DATABASE_FILE } from '../../daemon/store/schema.ts'
import { giveToOwnerOfFolder } from '../../platform/files/file-owner.ts'
import { makeFolder } from '../../platform/files/make-folder.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { confirm } from '../../platform/program/confirm.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import type { IdentityFiles } from '../../setup/config/check-files.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import { signStatesIn } from '../../trial/local-network/cometbft/signatures.ts'
import type { Options } from './commands.ts'

type CometbftOptions = Omit<Options['cometbft']['release'], 'signState'>

const BEFORE_FIRST_VOTE: SignPlace = { height: 0, round: 0, step: 'precommit' }
const WITHOUT_VOTE =
  'The other validators must decide the next block alone, and that cannot be undone. If they are too few, use --signed-up-to instead.'

/**
 * @param named the folder of the CometBFT node that has signed so far
 * @throws BatonError CONFIG_INVALID, BAD_REQUEST, STORAGE_FAILED
 */
export async function adopt(named: string | undefined, options: Options['cometbft']['adopt']): Promise<void> {
  const { config: file, yes, json, signState } = options
  if (signState !== undefined) return adoptFromSigner(named, signState, options)
  if (named === undefined) {
    throw new BatonError('BAD_REQUEST', 'nothing says what the validator has signed', {
      remedy: 'name its folder, or the sign state of its remote signer with --sign-state',
    })
  }
  const home = homeAt(resolve(named))
  const config = withEngine(file)
  const { node, cluster, dataFolder, engine } = config
  if (sharePaths(dataFolder).length > 0 && validatorIn(home, engine).address !== ownAddress(config)) {
    throw new BatonError('BAD_REQUEST', `${node} has a share of another key than the one in ${home.folder}`, {
      remedy: 'name the folder in which the validator of this cluster has signed so far',
    })
  }
  const pid = pidRunningIn(home)
  if (pid !== null) return adoptRunning(config, home, pid, options)
  await checkStopped(config, home)
  const place = signedInFile(home)
  if (json !== true) {
    print(
      `The cluster ${cluster} will sign for the validator of ${home.folder}, and continue after ${describePlace(place)}.`,
    )
    const moved = needsWholeKey(config) ? `moves to ${engine.keyFile}` : 'is replaced with a new one'
    print(`Its key ${moved}. The CometBFT process of ${home.folder} must be stopped, and stay so.`)
  }
  await confirm(cluster, yes, 'repeat the command with --yes')
  if (!isDeepStrictEqual(signedInFile(home), place)) {
    throw new BatonError('BAD_REQUEST', `the validator of ${home.folder} still signs`, {
      remedy: 'stop it, then repeat the command',
    })
  }
  if (makeFolder(dataFolder, 0o700)) giveToOwnerOfFolder(dataFolder)
  takeKey(home, engine, needsWholeKey(config))
  writeOrder(dataFolder, place ?? BEFORE_FIRST_VOTE, configuredChain(engine))
  if (json === true) printJson({ node, cluster, signedUpTo: place })
  else print(`${node} signs as soon as it runs and is master. ${keyLeftIn(home)}`)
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
  // Check again, because the operator may have taken a long time to confirm.
  await checkSuccessor(config, home, pid)
  // Move the key before stopping the process, so that it cannot sign if a supervisor restarts it.
  takeKey(home, engine, needsWholeKey(config))
  if (pidRunningIn(home) !== pid)
    throw new BatonError('BAD_REQUEST', `process ${pid} has ended meanwhile`, { remedy: 'repeat the command' })
  const place = await stopBetweenBlocks(engine, home, pid)
  writeOrder(dataFolder, place, configuredChain(engine), Date.now(), true)
  await waitForOrderApplied(config)
  if (json === true) printJson({ node, cluster, signedUpTo: place, stopped: pid, warnings })
  else
    print(
      `Process ${pid} has ended, and ${node} continues. Next: disable the service that has started it. ${keyLeftIn(home)}`,
    )
}

function keyLeftIn({ keyFile }: Home): string {
  return `The whole key is still in ${keyFile}${ADOPTED_SUFFIX}: move it to your backup.`
}

function needsWholeKey({ engine, dataFolder }: ReturnType<typeof withEngine>): boolean {
  return engine.publicKey === undefined && sharePaths(dataFolder).length === 0
}

async function adoptFromSigner(
  named: string | undefined,
  files: readonly string[],
  { config: file, yes, json }: CometbftOptions,
): Promise<void> {
  const config = withEngine(file)
  const { node, cluster, dataFolder, engine } = config
  if (named !== undefined) checkSameChain(homeAt(resolve(named)), engine)
  const [address, chain] = [ownAddress(config), configuredChain(engine)]
  const place = signedInFiles(files, chain)
  // Only regular files are read a second time: a pipe, as from `kubectl exec`, can be read only once.
  const regularFiles = files.filter((one) => statSync(one).isFile())
  const readRegularFiles = () => (regularFiles.length === 0 ? null : signedInFiles(regularFiles, chain))
  const before = regularFiles.length === files.length ? place : readRegularFiles()
  checkIsMaster(config)
  if (json !== true) {
    print(`The cluster ${cluster} will sign for the validator ${address}, and continue after ${describePlace(place)}.`)
    print('The old signer must be off on all its hosts, also after a reboot: otherwise the validator signs twice.')
  }
  await confirm(cluster, yes, 'repeat the command with --yes')
  await waitOutOldSigner(engine, address, place)
  if (!isDeepStrictEqual(readRegularFiles(), before))
    throw refusal('the sign state has changed, so the old signer still runs', 'stop it, then repeat the command')
  checkIsMaster(config)
  writeOrder(dataFolder, place, chain)
  await waitForOrderApplied(config)
  if (json === true) printJson({ node, cluster, signedUpTo: place })
  else print(`${node} continues. Next: move the key, or its shards, from the hosts of the old signer to your backup.`)
}

/** @throws BatonError CONFIG_INVALID, BAD_REQUEST, DATA_FOLDER_IN_USE, STORAGE_FAILED */
export async function release(options: Options['cometbft']['release']): Promise<void> {
  const { config: file, yes, json, signedUpTo, fenced = [], signState = [] } = options
  const config = withEngine(file)
  const { cluster, engine } = config
  // Called for its check: it throws for a folder in which the engine cannot have run.
  rpcOf(engine)
  const home = homeAt(engine.home)
  const staysInHsm = engine.hsm !== undefined && !existsSync(engine.keyFile)
  if (!existsSync(engine.keyFile) && !needsWholeKey(config) && !staysInHsm)
    throw refusal(
      'this node has only a share of the key',
      `copy the key from your backup to ${engine.keyFile}, with mode 0600`,
    )
  const declared = parsePlace(signedUpTo)
  const chain = configuredChain(engine)
  const brought = statesIn(signState, config, chain)
  await checkOthersStopped(config, fenced)
  const before = lastSigned(config, declared, chain, brought)
  if (json !== true) {
    const gets = staysInHsm ? 'the sign state' : 'the key back'
    print(`The CometBFT node in ${home.folder} gets ${gets}, and continues after ${describePlace(before)}.`)
    const stoppedAt = stoppedLastAt(config.dataFolder)
    if (stoppedAt !== null)
      print(
        `${config.node} has stopped last, at ${stoppedAt.toISOString()}. If another node has run since, answer no, and bring its --sign-state.`,
      )
    print(
      `All nodes of the cluster ${cluster} must stay stopped, also after a reboot: otherwise the validator signs twice.`,
    )
  }
  await confirm(cluster, yes, 'repeat the command with --yes')
  // Check again, because a node may have started while the operator was confirming.
  await checkOthersStopped(config, fenced)
  // Stop any CometBFT process that a killed Baton node has left running.
  await endProcessesWith(engineProcessOf(config.dataFolder).mark)
  const place = lastSigned(config, declared, chain, brought)
  if (staysInHsm) {
    giveSignState(home, place, chain)
    if (json === true) return printJson({ cluster, home: home.folder, signedUpTo: place, copies: [] })
    return print(`The key stays in the HSM. Next: give ${home.stateFile} to the signer that takes over.`)
  }
  giveKey(home, new KeyFile(engine), place, chain)
  const copies = keyCopies(config, home)
  if (json === true) return printJson({ cluster, home: home.folder, signedUpTo: place, copies })
  print(`The key is in ${home.keyFile}. These copies remain. Delete them when the validator votes again:`)
  for (const { host, file } of copies) print(`  ${host}: ${file}`)
  print('Snapshots and lost disks of these hosts have the key too. The copies of baton backup do not.')
  print(`Next: ${startInstruction(engine, home)}`)
}

/** @throws BatonError CONFIG_INVALID, BAD_REQUEST, STORAGE_FAILED */
export async function confirmFenced({ config: file, yes, json, signedUpTo }: CometbftOptions): Promise<void> {
  const { node, cluster, dataFolder, engine } = withEngine(file)
  const place = parsePlace(signedUpTo)
  await (place === null ? checkOthersSuffice(engine) : checkReached(engine, place))
  await checkNoOtherSigner(engine, place, () => loggedIn(dataFolder).last)
  if (json !== true) {
    const when = place === null ? 'from the second height after the present one on' : `after ${describePlace(place)}`
    print(`The cluster ${cluster} will sign again, ${when}.`)
    if (place === null) print(WITHOUT_VOTE)
    print(
      'Every other signer of this validator, and every lost host of the cluster, must be off for good: otherwise it signs twice.',
    )
  }
  await confirm(cluster, yes, 'repeat the command with --yes')
  writeOrder(dataFolder, place, configuredChain(engine))
  if (json === true) return printJson({ node, cluster })
  print(
    `For ${FENCED_FOR_MS / 60_000} minutes, ${node} asks to take over without the logs of lost hosts. It signs when it is master.`,
  )
  print('If the arbiter needs a confirmation too, baton status names its command.')
  print(
    'Next: watch baton status. If another node is master and reports signs-nothing, repeat this command on its host.',
  )
}

/** The sign state in the log of a node, which may run. */
export function loggedIn(dataFolder: string): SignState {
  return (existsSync(join(dataFolder, DATABASE_FILE)) && signStatesIn(dataFolder).at(-1)) || NOTHING_SIGNED
}

function withoutPeers(node: string, { configFile }: Home): string {
  return `${node} has no peer besides the old validator and its own cluster, so it may lose the chain when that validator stops. Add other nodes of the chain to p2p.persistent_peers in ${configFile}, and run baton cometbft restart.`
}

function parsePlace(declared: string | undefined): SignPlace | null {
  if (declared === undefined) return null
  const [, height, round = LAST_ROUND] = /^(\d{1,15})(?:\/(\d{1,9}))?$/.exec(declared) ?? []
  if (height !== undefined) return { height: Number(height), round: Number(round), step: 'precommit' }
  throw new BatonError('BAD_REQUEST', `--signed-up-to ${shellWord(declared)} is no height`, {
    remedy: 'give a height, such as 1200, or a height and a round, such as 1200/3',
  })
}

function startInstruction(engine: CometbftConfig, home: Home): string {
  const { program, remote } = engine
  if (remote !== null && !existsSync(home.genesisFile))
    return `stop the daemon at ${remote.signer.host}, move ${home.keyFile} and ${home.stateFile} into its folder, clear priv_validator_laddr in its config.toml, and start it`
  const check = home.checksDoubleSign ? ` ${NO_DOUBLE_SIGN_CHECK}` : ''
  const start =
    remote === null
      ? `${[program, ...startArguments(engine)].map((word) => shellWord(word)).join(' ')}${check}`
      : 'restart CometBFT'
  return remote === null && home.signer === ''
    ? start
    : `clear priv_validator_laddr in the node's config.toml, then ${start}`
}

/** @throws BatonError CONFIG_UNREADABLE, CONFIG_INVALID */
export function withEngine(
  file: string,
  identity: IdentityFiles = 'there',
): NodeConfig & { readonly engine: CometbftConfig } {
  const loaded = loadConfig(file, identity)
  if (!loaded.ok) throw loaded.error
  const { engine } = loaded.value
  if (!isCometbft(engine)) {
    throw new BatonError('CONFIG_INVALID', `${file} has no table [engine] with kind = "cometbft"`, {
      remedy: 'add it: see docs/validator/cometbft.md',
    })
  }
  return { ...loaded.value, engine }
}

function describePlace(place: SignPlace | null): string {
  return place === null ? 'nothing, since its sign state names no vote' : `the ${place.step} of height ${place.height}`
}
