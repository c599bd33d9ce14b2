/** Runs one workerd under miniflare, which would otherwise restart it after a crash. */
import { AsyncLocalStorage } from 'node:async_hooks'
import type { ChildProcess } from 'node:child_process'
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { getCACertificates } from 'node:tls'
import { assert } from '@baton/shared/base/assert'
import { BatonError } from '@baton/shared/base/errors'
import type { Miniflare, MiniflareOptions } from 'miniflare'
import manifest from '../../../package.json' with { type: 'json' }
import { whyNoWorkerd } from './host-libc.ts'

const { optionalDependencies } = manifest
/** Other major versions have other options. */
const MINIFLARE = `miniflare@${optionalDependencies.miniflare}`

/** Time limit for a stop: miniflare waits forever for a workerd that could not be spawned. */
const STOP_MS_MAX = 2_000

export interface Workerd {
  readonly pid: number
  readonly port: number
  /** Resolves when workerd has ended, for whatever reason. */
  readonly ended: Promise<void>
  /** Ends workerd if it still runs. Resolves when miniflare has cleaned up. */
  stop(): Promise<void>
}

/**
 * Resolves when workerd listens.
 * @throws BatonError CONFIG_INVALID when the host lacks glibc, or miniflare is missing or has another version; otherwise errors of miniflare, or an `Error` after
 * `startMsMax`
 */
export async function startWorkerd(
  options: MiniflareOptions,
  startMsMax: number,
  onSpawn?: (child: ChildProcess) => void,
): Promise<Workerd> {
  const miniflare = await importMiniflare()
  const authorities = lentAuthorities()
  return watchingSpawns(async (spawned) => {
    const instance = construct(miniflare.Miniflare, { ...options, ...authorities?.options })
    try {
      const { port } = await within(startMsMax, instance.ready)
      const workerd = spawned.find(({ spawnargs }) => spawnargs[1] === 'serve')
      assert(workerd !== undefined, 'miniflare is ready without a workerd')
      return supervise(instance, workerd, Number(port))
    } catch (error) {
      await within(STOP_MS_MAX, instance.dispose()).catch(() => undefined)
      throw error
    }
  }, onSpawn).finally(() => authorities?.remove())
}

/** On a host without certificate authorities, such as a minimal Debian, workerd does not start. There it gets those of Node, and reads them at its start. */
function lentAuthorities() {
  if (process.platform !== 'linux' || getCACertificates('system').length > 0) return null
  const folder = mkdtempSync(join(tmpdir(), 'baton-authorities-'))
  const file = join(folder, 'authorities.pem')
  writeFileSync(file, getCACertificates('bundled').join('\n'))
  return {
    options: { unsafeRuntimeEnv: { SSL_CERT_FILE: file } },
    remove: () => rmSync(folder, { recursive: true, force: true }),
  }
}

/** Miniflare restarts a crashed workerd, unless it is disposed in the handler of the same `exit` event. */
function supervise(instance: Miniflare, workerd: ChildProcess, port: number): Workerd {
  const { pid, exitCode, signalCode } = workerd
  if (pid === undefined || exitCode !== null || signalCode !== null) throw new Error('workerd ended while it started')
  let disposal: Promise<void> | undefined
  const dispose = () => {
    disposal ??= instance.dispose().catch(() => undefined)
    return disposal
  }
  const ended = new Promise<void>((resolve) => workerd.once('exit', () => resolve()))
  workerd.once('exit', dispose)
  return { pid, port, ended, stop: dispose }
}

/** Runs `work` with a growing list of the processes that `work` itself spawns. Miniflare does not expose the process of workerd. */
async function watchingSpawns<Result>(
  work: (spawned: readonly ChildProcess[]) => Promise<Result>,
  onSpawn?: (child: ChildProcess) => void,
): Promise<Result> {
  const context = new AsyncLocalStorage<ChildProcess[]>()
  const see = (message: unknown) => {
    const { process } = message as { readonly process: ChildProcess }
    const spawned = context.getStore()
    if (spawned === undefined) return
    ignoreSignalsIn(process)
    spawned.push(process)
    process.once('spawn', () => onSpawn?.(process))
  }
  subscribe('child_process', see)
  try {
    const spawned: ChildProcess[] = []
    return await context.run(spawned, work, spawned)
  } finally {
    unsubscribe('child_process', see)
  }
}

/**
 * HO2: a signal for the whole process group or service also reaches workerd. Node starts each child with the default for all signals, so a shell
 * ignores them, and then becomes the program. The image has no shell, and a container's signals reach only its first process.
 * @param child not started yet
 */
function ignoreSignalsIn(child: ChildProcess): void {
  if (process.platform === 'win32' || !existsSync('/bin/sh')) return
  const unstarted = child as ChildProcess & { spawn(options: { file: string; args: readonly string[] }): unknown }
  const start = unstarted.spawn.bind(child)
  const shell = ['sh', '-c', 'trap "" HUP USR1 USR2; exec "$@"', 'sh']
  unstarted.spawn = (options) => {
    const started = start({ ...options, file: '/bin/sh', args: [...shell, ...options.args] })
    Object.assign(child, { spawnfile: options.file, spawnargs: options.args })
    return started
  }
}

/** @throws BatonError CONFIG_INVALID when this host or this installation cannot run a control plane */
export function needWorkerd(): void {
  // First: on such a host npm may have left miniflare out, and to install it again would not help.
  const why = whyNoWorkerd()
  if (why !== null) {
    throw new BatonError('CONFIG_INVALID', why, {
      remedy:
        'run this command on RHEL 8, Debian 10, Ubuntu 20.04 or later, or in a container of one; nodes do not need workerd',
    })
  }
  try {
    createRequire(import.meta.url).resolve('miniflare')
  } catch (cause) {
    throw notInstalled('the package miniflare, which is not installed', cause)
  }
}

async function importMiniflare(): Promise<typeof import('miniflare')> {
  needWorkerd()
  try {
    return await import('miniflare')
  } catch (cause) {
    throw notInstalled('the package miniflare, which cannot be loaded', cause)
  }
}

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

/** Removes the signal listeners of miniflare, which would end the process on the first signal. Its `exit` listener stays. */
function construct(Class: typeof Miniflare, options: MiniflareOptions): Miniflare {
  const before = new Map(SIGNALS.map((signal) => [signal, process.listeners(signal)]))
  try {
    return new Class(options)
  } catch (cause) {
    throw notInstalled(`${MINIFLARE}; another version is installed`, cause)
  } finally {
    for (const [signal, listeners] of before)
      for (const listener of process.listeners(signal)) if (!listeners.includes(listener)) process.off(signal, listener)
  }
}

function notInstalled(what: string, cause: unknown): BatonError {
  const remedy = `install baton-control-plane, which a release has as deb, rpm, archive and image. If npm has installed Baton: npm install -g ${MINIFLARE}`
  return new BatonError('CONFIG_INVALID', `this command needs ${what}`, { remedy, cause })
}

async function within<Result>(boundMs: number, result: Promise<Result>): Promise<Result> {
  const late = Promise.withResolvers<never>()
  const timer = setTimeout(() => late.reject(new Error(`no result within ${boundMs / 1000} s`)), boundMs)
  try {
    return await Promise.race([result, late.promise])
  } finally {
    clearTimeout(timer)
  }
}
