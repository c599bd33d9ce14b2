import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, existsSync, openSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { BatonError } from '@baton/shared/base/errors'
import { needWorkerd } from '../../operator/control-plane/workerd.ts'
import { isOnThisHost } from '../../operator/network/next-steps.ts'
import { configsIn } from '../../operator/network/node-configs.ts'
import { reasonOf } from '../../platform/files/file-error.ts'
import { print } from '../../platform/program/command-io.ts'
import { batonScript } from '../../platform/program/entry.ts'
import { FINAL_STATUSES } from '../../platform/program/exit-status.ts'
import { EXIT_WITH_PARENT } from '../../platform/program/exit-with-parent.ts'
import { HEAP_OPTIONS } from '../../platform/program/heap-options.ts'
import { notePid } from '../../platform/program/pid-file.ts'
import { shieldOutput } from '../../platform/program/service-output.ts'
import { formatAddress } from '../../platform/sockets/address.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import { formatTable } from '../../platform/text/table.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import { SERVICE_STOP_SIGNALS, stopSignal } from '../stop-signal.ts'
import type { Options } from './commands.ts'
import { announceReady } from './network-ready.ts'

interface Part {
  readonly name: string
  readonly args: readonly string[]
  readonly logFile: string
  /** Has the id of its process while it runs. */
  readonly pidFile?: string
}

const RESTART_MS = 1_000
/** As in the systemd unit. */
const STOP_MS_MAX = 30_000

/** Runs until SIGINT, SIGTERM or SIGHUP. @throws BatonError CONFIG_UNREADABLE; CONFIG_INVALID, also when no process is left */
export async function networkRun(folder: string, { controlPlane }: Options['network']['run']): Promise<void> {
  const nodes = configsIn(folder)
  const others = controlPlane ? controlPlaneOf(folder, nodes) : []
  shieldOutput()
  // The network belongs to its terminal.
  const stopped = stopSignal([...SERVICE_STOP_SIGNALS, 'SIGHUP'])
  const ended = [...others, ...nodes.map(nodePart)].map((part) => keep(part, stopped))
  const rows = nodes.map((config) => [config.cluster, config.node, config.site, formatAddress(config.listen.api)])
  print(formatTable([['CLUSTER', 'NODE', 'SITE', 'API'], ...rows]))
  print(
    `\nEach node logs to ${folder}/nodes/NODE/node.log, and node.pid there names its process. Ctrl-C stops the network.`,
  )
  const urls = nodes.map(({ listen }) => formatAddress(listen.api))
  void announceReady(urls, stopped)
  const statuses = await Promise.all(ended)
  if (stopped.aborted || statuses.every((status) => status === 0)) return
  throw new BatonError('CONFIG_INVALID', `no process of ${folder} runs any more`, {
    why: 'they have ended with a status after which an operator must act',
    remedy: 'fix what their logs name, then repeat the command',
  })
}

/**
 * Runs a part until `stopped`. As systemd would, it starts the part again unless an operator must act first.
 * @returns the status with which it has ended for good; null after `stopped`
 */
async function keep(part: Part, stopped: AbortSignal): Promise<number | null> {
  while (!stopped.aborted) {
    const child = start(part)
    if (part.pidFile !== undefined) notePid(part.pidFile, child.pid ?? null)
    const stop = () => {
      child.kill('SIGTERM')
      void setTimeout(STOP_MS_MAX, undefined, { ref: false }).then(() => child.kill('SIGKILL'))
    }
    stopped.addEventListener('abort', stop)
    const [status, signal] = (await once(child, 'exit')) as [number | null, string | null]
    stopped.removeEventListener('abort', stop)
    if (part.pidFile !== undefined) notePid(part.pidFile, null)
    if (stopped.aborted) return null
    const isFinal = status !== null && (status === 0 || FINAL_STATUSES.includes(status))
    const end = `${part.name} has ended (${signal ?? `status ${status}`})`
    process.stderr.write(
      `${end}: ${isFinal ? `see ${part.logFile}\n  To start it again: baton ${part.args.map(shellWord).join(' ')}` : 'starting it again'}\n`,
    )
    if (isFinal) return status
    await setTimeout(RESTART_MS, undefined, { signal: stopped }).catch(() => undefined)
  }
  return null
}

/** Only if the nodes expect the control plane on this machine. */
function controlPlaneOf(folder: string, nodes: readonly NodeConfig[]): readonly Part[] {
  const url = nodes[0]!.authorityUrl
  if (url === null) return []
  const { protocol, port } = new URL(url)
  const controlPlane = join(folder, 'control-plane')
  if (protocol !== 'http:' || !isOnThisHost(url) || !existsSync(controlPlane)) return []
  needWorkerd()
  const key = join(folder, 'authority/authority.key.json')
  const options = ['--authority-key', key, '--listen', `127.0.0.1:${port || 80}`]
  const args = ['control-plane', 'run', controlPlane, ...options]
  return [{ name: 'the control plane', args, logFile: join(controlPlane, 'control-plane.log') }]
}

function nodePart({ node, file }: NodeConfig): Part {
  return {
    name: node,
    args: ['run', '--config', file],
    logFile: join(file, '../node.log'),
    pidFile: join(file, '../node.pid'),
  }
}

function start({ args, logFile }: Part): ChildProcess {
  const log = openLog(logFile)
  try {
    return spawn(process.execPath, [...HEAP_OPTIONS, batonScript(), ...args], {
      // The open standard input ends the child when this process is killed. In a session of its own, Ctrl-C does not reach it.
      stdio: ['pipe', log, log],
      detached: true,
      env: { ...process.env, [EXIT_WITH_PARENT]: '1' },
    })
  } finally {
    if (log !== 'ignore') closeSync(log)
  }
}

function openLog(file: string): number | 'ignore' {
  try {
    return openSync(file, 'a')
  } catch (error) {
    process.stderr.write(`warning: ${file} cannot be written (${reasonOf(error)}), so this log is lost\n`)
    return 'ignore'
  }
}
