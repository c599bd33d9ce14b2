import { join } from 'node:path'
import { BatonError } from '@baton/shared/errors'
import { parseAddress } from '../../config/address.ts'
import type { Address } from '../../config/types.ts'
import { readControlPlane } from '../../control-plane/folder.ts'
import type { AlertTarget } from '../../control-plane/miniflare-options.ts'
import { type ControlPlaneOptions, runControlPlane } from '../../control-plane/run-control-plane.ts'
import { startWhenFree } from '../../daemon/start-when-free.ts'
import { readSecret } from '../../identity/key-file.ts'
import { exitWithParent } from '../../program/exit-with-parent.ts'
import { createLogger } from '../logger.ts'
import { PATIENCE_MS } from '../run/run.ts'
import { aborted, stopSignal } from '../stop-signal.ts'

export interface RunOptions {
  readonly authorityKey: string
  readonly data?: string
  readonly listen: string
  readonly certificate?: string
  readonly certificateKey?: string
  readonly clientAddressHeader?: string
  /** Wait for a port that is not free yet, however long it takes. */
  readonly wait?: boolean
  readonly alertWebhook?: string
  readonly alertSecret?: string
}

/** Runs until SIGTERM or SIGINT. @throws BatonError UNREACHABLE when workerd ends, and what `runControlPlane` throws */
export async function run(folder: string, options: RunOptions): Promise<void> {
  exitWithParent()
  const settings = settingsOf(folder, options)
  const log = await createLogger({ level: 'info', base: {} })
  const stopped = stopSignal()
  const ms = options.wait === true ? Number.POSITIVE_INFINITY : PATIENCE_MS
  const running = await startWhenFree(() => runControlPlane(settings, log), { ms, log, stopped })
  if (running === null) return
  await Promise.race([aborted(stopped), running.failed])
  log.info({ event: 'stopping' }, stopped.aborted ? 'stopping' : 'workerd has ended')
  await running.stop()
  if (stopped.aborted) return
  throw new BatonError('UNREACHABLE', 'the process workerd, which runs the control plane, has ended', {
    remedy: 'start the command again; if this repeats, see its last log lines and `dmesg`',
  })
}

function settingsOf(folder: string, options: RunOptions): ControlPlaneOptions {
  return {
    network: readControlPlane(folder),
    authorityKeyJwk: readSecret(options.authorityKey),
    data: options.data ?? join(folder, 'data'),
    listen: addressIn(options.listen),
    tlsFiles: tlsIn(options),
    clientAddressHeader: options.clientAddressHeader ?? null,
    alerts: alertsIn(options),
  }
}

function addressIn(text: string): Address {
  const address = parseAddress(text)
  if (address !== null) return address
  throw new BatonError('BAD_REQUEST', `--listen "${text}" is not host:port`, { remedy: 'for example 0.0.0.0:8787' })
}

function tlsIn({ certificate, certificateKey: key }: RunOptions): ControlPlaneOptions['tlsFiles'] {
  if (certificate === undefined && key === undefined) return null
  if (certificate === undefined || key === undefined) {
    throw new BatonError('BAD_REQUEST', 'TLS needs both --certificate and --certificate-key')
  }
  // Refuses a key that others can read.
  readSecret(key)
  return { certificate, key }
}

function alertsIn({ alertWebhook, alertSecret }: RunOptions): AlertTarget | undefined {
  if (alertWebhook === undefined && alertSecret === undefined) return undefined
  if (alertWebhook === undefined || alertSecret === undefined) {
    throw new BatonError('BAD_REQUEST', 'alerts need both --alert-webhook and --alert-secret')
  }
  return { url: alertWebhook, secret: readSecret(alertSecret).trim() }
}
