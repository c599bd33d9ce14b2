/** `baton cometbft stop`, `start` and `restart`: the CometBFT process of a node, while the node runs on. */

import { setTimeout as sleep } from 'node:timers/promises'
import { BatonError } from '@baton/shared/base/errors'
import { engineProcessOf, programOf } from '../../daemon/engines/cometbft/engine.ts'
import { homeAt } from '../../daemon/engines/cometbft/home.ts'
import { endProcessesWith } from '../../daemon/engines/cometbft/process.ts'
import { masterIn, maySignal, pidRunningIn } from '../../daemon/engines/cometbft/running-validator.ts'
import { giveToOwnerOfFolder } from '../../platform/files/file-owner.ts'
import { makeFolder } from '../../platform/files/make-folder.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { pidIn } from '../../platform/program/pid-file.ts'
import { withEngine } from './cometbft.ts'
import type { Options } from './commands.ts'

/** The longest pause between two starts, and the end of a daemon that ignores SIGTERM. */
const WAIT = { lookMs: 100, msMax: 30_000 } as const

type ProcessOptions = Options['cometbft']['stop']
type Node = ReturnType<typeof withOwnProcess>

/** Returns when no process has the data open. @throws BatonError CONFIG_INVALID, BAD_REQUEST, STORAGE_FAILED */
export async function stop({ config: file, force, json }: ProcessOptions): Promise<void> {
  const { node, dataFolder, engine, stopFile, mark } = withOwnProcess(file, 'stop')
  const home = homeAt(engine.home)
  if (masterIn(dataFolder) === node && force !== true && !stopFile.exists()) {
    throw refuse(
      `${node} is master, so the validator would miss blocks: nothing was changed`,
      'switch over to another node first, or add --force',
    )
  }
  if (makeFolder(dataFolder, 0o700)) giveToOwnerOfFolder(dataFolder)
  stopFile.write()
  const isStopped = await within(async () => {
    if (stopFile.isConfirmed()) return pidRunningIn(home) === null
    if (masterIn(dataFolder) !== null) return false
    // A killed node leaves its process running.
    await endProcessesWith(mark)
    return pidRunningIn(home) === null
  })
  if (!isStopped) {
    throw refuse(
      `${programOf(engine)} may still run: do not touch ${home.databases}`,
      `repeat the command as root, or stop ${node}. baton cometbft start takes the order back`,
    )
  }
  if (json === true) return printJson({ node, data: home.databases })
  print(`${programOf(engine)} is stopped, also through a restart of ${node}. Its data is in ${home.databases}.`)
  print(`Next: baton cometbft start. Until then, ${node} cannot take over.`)
}

/** @throws BatonError CONFIG_INVALID, BAD_REQUEST */
export async function start({ config: file, json }: ProcessOptions): Promise<void> {
  const config = withOwnProcess(file, 'start')
  const { node, dataFolder, engine, stopFile } = config
  stopFile.remove()
  if (masterIn(dataFolder) !== null) return awaitStart(config, null, json)
  if (json === true) printJson({ node, pid: null })
  else print(`${node} does not run, or not in sight of this user. It starts ${programOf(engine)} when it runs.`)
}

/** @throws BatonError CONFIG_INVALID, BAD_REQUEST */
export async function restart({ config: file, json }: ProcessOptions): Promise<void> {
  const config = withOwnProcess(file, 'restart')
  const { node, dataFolder, pidFile, mark, stopFile } = config
  if (masterIn(dataFolder) === null)
    throw refuse(
      `${node} does not run, or not in sight of this user`,
      'start it, or run the command on its host as root',
    )
  if (stopFile.exists()) throw refuse(`an operator has stopped the process of ${node}`, 'run baton cometbft start')
  const before = pidIn(pidFile)
  if (before !== null && !maySignal(before))
    throw refuse(`process ${before} belongs to another user`, 'repeat the command as root')
  await endProcessesWith(mark)
  await awaitStart(config, before, json)
}

async function awaitStart({ node, engine, pidFile }: Node, before: number | null, json = false): Promise<void> {
  if (!(await within(() => ![null, before].includes(pidIn(pidFile)))))
    throw refuse(`${node} has not started ${programOf(engine)} again`, 'see the alert engine-behind in baton status')
  const pid = pidIn(pidFile)
  if (json) return printJson({ node, pid })
  print(
    `${node} has started ${programOf(engine)} as process ${pid}. Next: wait until baton status shows no engine-behind.`,
  )
}

async function within(holds: () => boolean | Promise<boolean>): Promise<boolean> {
  for (const end = performance.now() + WAIT.msMax; performance.now() < end; await sleep(WAIT.lookMs)) {
    if (await holds()) return true
  }
  return false
}

function withOwnProcess(file: string, verb: string) {
  const config = withEngine(file)
  if (config.engine.remote === null) return { ...config, ...engineProcessOf(config.dataFolder) }
  throw refuse(
    `${config.node} does not run its CometBFT process, because of engine.signer`,
    `${verb} it by its supervisor`,
  )
}

function refuse(why: string, remedy: string): BatonError {
  return new BatonError('BAD_REQUEST', why, { remedy })
}
