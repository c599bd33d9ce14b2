/** `baton cometbft`: a validator comes under Baton, leaves it, or signs again after its log was lost. */
import { resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { BatonError } from '@baton/shared/errors'
import { loadConfig } from '../../config/load.ts'
import type { CometbftConfig, NodeConfig } from '../../config/types.ts'
import { processOf } from '../../engines/cometbft/engine.ts'
import { signedInFile } from '../../engines/cometbft/home.ts'
import { KeyFile } from '../../engines/cometbft/key-file.ts'
import { FENCED_FOR_MS, writeOrder } from '../../engines/cometbft/order-file.ts'
import { endOrphan } from '../../engines/cometbft/process.ts'
import { giveKey, lastSigned, takeKey } from '../../engines/cometbft/release.ts'
import { checkSuccessor, orderTaken, runningIn, stopBetweenBlocks } from '../../engines/cometbft/running-validator.ts'
import { type OutputOptions, print, printJson } from '../../program/command-io.ts'
import { confirm } from '../confirm.ts'

export interface CometbftOptions extends OutputOptions {
  readonly config: string
  readonly yes?: boolean
}

/** @param named folder of the CometBFT node that has signed so far @throws BatonError CONFIG_INVALID, BAD_REQUEST, STORAGE_FAILED */
export async function adopt(named: string, options: CometbftOptions): Promise<void> {
  const { config: file, yes, json } = options
  const home = resolve(named)
  const config = withEngine(file)
  const { node, cluster, dataFolder, engine } = config
  const pid = runningIn(home)
  if (pid !== null) return adoptRunning(config, home, pid, options)
  const place = signedInFile(home)
  if (json !== true) {
    print(`${cluster} will sign for the validator of ${home}, and continue after ${nameOf(place)}.`)
    print(`Its key moves to ${engine.keyFile}. The CometBFT process of ${home} must be stopped, and stay so.`)
  }
  await confirm(cluster, yes, 'repeat the command with --yes')
  if (!isDeepStrictEqual(signedInFile(home), place)) {
    throw new BatonError('BAD_REQUEST', `the validator of ${home} still signs`, {
      remedy: 'stop it, then repeat the command',
    })
  }
  takeKey(home, new KeyFile(engine))
  // The node reads the state of its own folder by itself.
  if (home !== engine.home && place !== null) writeOrder(dataFolder, place)
  if (json === true) printJson({ node, cluster, signedUpTo: place })
  else print(`${node} signs as soon as it runs and is master.`)
}

async function adoptRunning(
  config: ReturnType<typeof withEngine>,
  home: string,
  pid: number,
  { yes, json }: CometbftOptions,
): Promise<void> {
  const { node, cluster, dataFolder, engine } = config
  await checkSuccessor(config, home, pid)
  if (json !== true) {
    print(
      `The validator of ${home} runs as process ${pid}. Its key will be moved away, and the process stopped between two blocks.`,
    )
    print(`${cluster} will sign for it from the next block on.`)
  }
  await confirm(cluster, yes, 'repeat the command with --yes')
  // The answer may have taken long.
  await checkSuccessor(config, home, pid)
  // First, so that a process which a supervisor starts again cannot sign.
  takeKey(home, new KeyFile(engine))
  if (runningIn(home) !== pid)
    throw new BatonError('BAD_REQUEST', `process ${pid} has ended meanwhile`, { remedy: 'repeat the command' })
  const place = await stopBetweenBlocks(engine, home, pid)
  writeOrder(dataFolder, place)
  await orderTaken(config)
  if (json === true) printJson({ node, cluster, signedUpTo: place, stopped: pid })
  else print(`Process ${pid} has ended, and ${node} continues. Next: disable the service that has started it.`)
}

/** @throws BatonError CONFIG_INVALID, BAD_REQUEST, DATA_FOLDER_IN_USE, STORAGE_FAILED */
export async function release({ config: file, yes, json }: CometbftOptions): Promise<void> {
  const config = withEngine(file)
  const { cluster, engine } = config
  const place = lastSigned(config)
  if (json !== true) {
    print(`The CometBFT node in ${engine.home} gets the key back, and continues after ${nameOf(place)}.`)
    print(`All nodes of ${cluster} must be stopped, and stay so: otherwise the validator signs twice.`)
  }
  await confirm(cluster, yes, 'repeat the command with --yes')
  const { pidFile, mark } = processOf(engine, config.dataFolder)
  await endOrphan(pidFile, mark)
  giveKey(engine.home, new KeyFile(engine), place)
  if (json === true) printJson({ cluster, home: engine.home, signedUpTo: place })
  else print(`Next: cometbft start --home ${engine.home}`)
}

/** @throws BatonError CONFIG_INVALID, BAD_REQUEST, STORAGE_FAILED */
export async function confirmFenced({ config: file, yes, json }: CometbftOptions): Promise<void> {
  const { node, cluster, dataFolder } = withEngine(file)
  if (json !== true) {
    print(`${cluster} will sign again, from the second height after the present one on.`)
    print('Every other signer of this validator must be switched off for good: otherwise it signs twice.')
  }
  await confirm(cluster, yes, 'repeat the command with --yes')
  writeOrder(dataFolder, null)
  if (json === true) printJson({ node, cluster })
  else print(`${node} does this if it is master within the next ${FENCED_FOR_MS / 60_000} minutes.`)
}

function withEngine(file: string): NodeConfig & { readonly engine: CometbftConfig } {
  const loaded = loadConfig(file)
  if (!loaded.ok) throw loaded.error
  const { engine } = loaded.value
  if (engine?.kind !== 'cometbft') {
    throw new BatonError('CONFIG_INVALID', `${file} has no table [engine] with kind = "cometbft"`, {
      remedy: 'add it: see docs/cometbft.md',
    })
  }
  return { ...loaded.value, engine }
}

function nameOf(place: ReturnType<typeof signedInFile>): string {
  return place === null ? 'nothing, since it has signed nothing yet' : `the ${place.step} of height ${place.height}`
}
