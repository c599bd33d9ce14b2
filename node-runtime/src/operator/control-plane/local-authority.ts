/** The control plane on this machine: the Worker under miniflare, with its databases on disk. */

import type { ChildProcess } from 'node:child_process'
import { appendFileSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { makeFolder } from '../../platform/files/make-folder.ts'
import { oneLine } from '../../platform/text/inert.ts'
import { bundledWorker } from './bundled-worker.ts'
import { freezeIfBackup } from './copies.ts'
import { miniflareOptions } from './miniflare-options.ts'
import { startWorkerd } from './workerd.ts'

const START_MS_MAX = 15_000

export interface LocalAuthorityOptions {
  readonly port: number
  /** Folder for the databases and `workerd.log`. Created if missing. */
  readonly persistFolder: string
  readonly genesis: Genesis
  /** Text of the authority's private JWK. */
  readonly authorityKeyJwk: string
  /** Changes of authority keys that owners have signed since genesis, one per line. */
  readonly authorityChanges?: string
  /** Where it is said to run. */
  readonly site?: string | undefined
  /** Path of another bundled Worker than that of this version. */
  readonly workerScript?: string
  /** Gets workerd before it is ready. */
  readonly onSpawn?: (child: ChildProcess) => void
}

export interface LocalAuthority {
  readonly url: string
  /** The process of workerd: kill -9 crashes the whole control plane, and nothing restarts it automatically. */
  readonly pid: number
  /** Ends workerd and keeps the databases. */
  stop(): Promise<void>
}

/** Resolves when the control plane answers. @throws BatonError PORT_TAKEN, UNREACHABLE, CONFIG_INVALID without the right miniflare */
export async function startLocalAuthority(options: LocalAuthorityOptions): Promise<LocalAuthority> {
  const { port, genesis, authorityKeyJwk, authorityChanges } = options
  const folder = resolve(options.persistFolder)
  makeFolder(folder)
  freezeIfBackup(folder)
  const log = (level: string, message: string) => appendLine(join(folder, 'workerd.log'), level, message)
  log('info', 'the control plane starts')
  const worker = {
    port,
    script: options.workerScript === undefined ? await bundledWorker() : readFileSync(options.workerScript, 'utf8'),
    databases: join(folder, 'databases'),
    network: { genesis: JSON.stringify(genesis), authorityChanges: authorityChanges ?? '', site: options.site },
    authorityKeyJwk,
    onLog: ({ level, message }: { readonly level: string; readonly message: string }) => log(level, message),
  }
  try {
    const { pid, stop } = await startWorkerd(miniflareOptions(worker), START_MS_MAX, options.onSpawn)
    return { url: `http://127.0.0.1:${port}`, pid, stop }
  } catch (error) {
    log('error', String(error))
    throw explained(error, port)
  }
}

function appendLine(file: string, level: string, message: string): void {
  try {
    appendFileSync(file, `${new Date().toISOString()} ${level} ${oneLine(message)}\n`)
  } catch {
    // The folder may be gone or its disk full. That must not end the demo.
  }
}

function explained(cause: unknown, port: number): BatonError {
  if (cause instanceof BatonError) return cause
  if ((cause as { readonly code?: unknown }).code === 'ERR_ADDRESS_IN_USE')
    return new BatonError('PORT_TAKEN', `the local control plane cannot listen on port ${port}`, {
      cause,
      remedy: 'stop the process that uses the port, or choose another port',
    })
  return new BatonError('UNREACHABLE', 'the local control plane did not start', {
    why: 'workerd, which runs the control plane, could not be started',
    cause,
    remedy: 'see workerd.log in its folder',
  })
}
