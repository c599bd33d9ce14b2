/** A control plane on a host of one's own: workerd with its databases, behind a server for the outside. */
import { join } from 'node:path'
import { Server as TlsServer } from 'node:tls'
import { BatonError, isErrorCode } from '@baton/shared/base/errors'
import type { Log } from '@baton/shared/base/log'
import { SecretsWatch } from '../../api/access/secrets-watch.ts'
import { type FolderLock, lockFolder } from '../../platform/files/folder-lock.ts'
import { makeFolder } from '../../platform/files/make-folder.ts'
import { whyNotWritable } from '../../platform/files/writable.ts'
import { getText } from '../../platform/http/get-text.ts'
import { stopStep } from '../../platform/program/end-process.ts'
import { formatAddress } from '../../platform/sockets/address.ts'
import { entranceFiles } from '../../platform/sockets/open-files.ts'
import { bundledWorker } from './bundled-worker.ts'
import { DATABASES, freezeIfBackup, markOriginal } from './copies.ts'
import { DiskWatch } from './disk-watch.ts'
import { type EntranceOptions, openEntrance } from './entrance.ts'
import { endLeftOver, endWithThisProcess, noteWorkerd } from './left-over.ts'
import { type AlertTarget, miniflareOptions } from './miniflare-options.ts'
import type { DeployedNetwork } from './worker-modules.ts'
import { startWorkerd, type Workerd } from './workerd.ts'

export interface ControlPlaneOptions extends Omit<EntranceOptions, 'port' | 'tls'> {
  /** Certificate and key; without them the control plane speaks plain HTTP. */
  readonly tlsFiles: { readonly certificate: string; readonly key: string } | null
  readonly network: DeployedNetwork
  /** Text of the authority's private JWK. */
  readonly authorityKeyJwk: string
  /** Folder for the databases. Created if missing. */
  readonly data: string
  readonly alerts?: AlertTarget | undefined
}

export interface ControlPlane {
  /** Resolves when workerd has ended without `stop`. */
  readonly failed: Promise<void>
  /** Reads certificate and key now. */
  readAgain(): void
  stop(): Promise<void>
}

const START_MS_MAX = 60_000
const STOP_MS_MAX = 5_000
const CROWDING_LOG_MS = 60_000

/** @throws BatonError DATA_FOLDER_IN_USE, PORT_TAKEN, CONFIG_INVALID … */
export async function runControlPlane(options: ControlPlaneOptions, log: Log): Promise<ControlPlane> {
  makeDataFolder(options.data)
  freezeIfBackup(options.data)
  const lock = lockFolder(options.data)
  const disk = new DiskWatch(options.data, log)
  try {
    await endLeftOver(options.data)
    const workerd = await startWorkerd(miniflareOptions(await workerOptions(options, log, disk)), START_MS_MAX)
    endWithThisProcess(workerd)
    const warning = noteWorkerd(options.data, workerd.pid)
    if (warning !== null) log.warn({ event: 'pid-file-failed' }, warning)
    return await openTo(options, log, { lock, workerd, disk })
  } catch (error) {
    disk.stop()
    lock.release()
    throw error
  }
}

function makeDataFolder(folder: string): void {
  const why = whyNotWritable(folder)
  if (why !== null) {
    throw new BatonError('STORAGE_FAILED', `the data folder ${folder} cannot be written: ${why}`, {
      remedy: 'name a folder that this user can write with --data; all other files may be read-only',
    })
  }
  makeFolder(folder, 0o700)
}

async function workerOptions(
  { network, authorityKeyJwk, data, alerts }: ControlPlaneOptions,
  log: Log,
  disk: DiskWatch,
) {
  return {
    port: 0,
    script: await bundledWorker(),
    databases: join(data, DATABASES),
    network,
    authorityKeyJwk,
    alerts,
    keepsOpen: true,
    onLog: ({ level, message }: { readonly level: string; readonly message: string }) => {
      const write = level === 'error' ? log.error : level === 'warn' ? log.warn : log.info
      disk.noteLine(message)
      write({ event: 'worker' }, message)
    },
  }
}

interface Running {
  readonly lock: FolderLock
  readonly workerd: Workerd
  readonly disk: DiskWatch
}

async function openTo(options: ControlPlaneOptions, log: Log, { lock, workerd, disk }: Running): Promise<ControlPlane> {
  try {
    const { network, genesis } = await health(workerd.port)
    const certificates = await SecretsWatch.open(options.tlsFiles ?? {}, log)
    const { tls } = certificates.secrets
    const { connections, warning } = entranceFiles()
    if (warning !== null) log.warn({ event: 'few-open-files', connections }, warning)
    const server = await openEntrance({
      ...options,
      tls,
      port: workerd.port,
      connections,
      disk,
      onCrowded: crowdingLog(log),
    })
    certificates.onChange = (renewed) => {
      if (server instanceof TlsServer && renewed.tls !== null) server.setSecureContext(renewed.tls)
    }
    certificates.start()
    const address = formatAddress(options.listen)
    log.info({ event: 'listening', network, genesis, address, tls: tls !== null }, 'the control plane answers')
    let stopping = false
    const stop = async () => {
      stopping = true
      certificates.stop()
      server.close()
      server.closeAllConnections()
      await stopStep('workerd', STOP_MS_MAX, log, workerd.stop)
      disk.stop()
      markOriginal(options.data)
      lock.release()
    }
    const failed = new Promise<void>((resolve) => void workerd.ended.then(() => stopping || resolve()))
    return { failed, readAgain: () => void certificates.look(), stop }
  } catch (error) {
    await stopStep('workerd', STOP_MS_MAX, log, workerd.stop)
    throw error
  }
}

/** One line in a minute at most, with the count since the start. */
function crowdingLog(log: Log): (address: string) => void {
  let closed = 0
  let nextAt = 0
  return (address) => {
    closed++
    if (performance.now() < nextAt) return
    nextAt = performance.now() + CROWDING_LOG_MS
    log.warn(
      { event: 'connections-closed', address, closed },
      `too many connections: some of ${address}, which has the most, are closed`,
    )
  }
}

/** @throws BatonError with the code and remedy of the Worker, for example when the key is not that of genesis */
async function health(port: number): Promise<{ readonly network: string; readonly genesis: string }> {
  const answer = await getText(`127.0.0.1:${port}`, '/healthz', START_MS_MAX)
  const body = JSON.parse(answer.body) as Record<string, string>
  if (answer.status === 200) return body as never
  const code = isErrorCode(body.error) ? body.error : 'INTERNAL'
  throw new BatonError(code, body.message ?? '', body.remedy === undefined ? {} : { remedy: body.remedy })
}
