import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import type { Log } from '@baton/shared/base/log'
import { readControlPlane } from '../../operator/control-plane/folder.ts'
import type { AlertTarget } from '../../operator/control-plane/miniflare-options.ts'
import {
  type ControlPlane,
  type ControlPlaneOptions,
  runControlPlane,
} from '../../operator/control-plane/run-control-plane.ts'
import { variablesIn } from '../../operator/control-plane/wrangler-config.ts'
import type { Address } from '../../platform/sockets/address.ts'
import { parseAddress } from '../../platform/sockets/address.ts'
import { readText } from '../../platform/text/read-text.ts'
import { readSecret } from '../../setup/identity/key-file.ts'
import { runService } from '../service.ts'
import { aborted } from '../stop-signal.ts'
import type { Options } from './commands.ts'

type RunOptions = Options['controlPlane']['run']

/** Runs until SIGTERM or SIGINT, and does not return. */
export function run(folder: string, options: RunOptions): Promise<void> {
  return runService(() => {
    const settings = settingsOf(folder, options)
    const unused = unusedVariables(folder, options)
    const start = (log: Log) => {
      if (unused !== null) log.warn({ event: 'settings-unused' }, unused)
      return runControlPlane(settings, log)
    }
    return { log: { level: 'info', base: {} }, wait: options.wait === true, start, serve }
  })
}

/** @throws BatonError UNREACHABLE when workerd ends */
async function serve(running: ControlPlane, stopped: AbortSignal, log: Log): Promise<void> {
  await Promise.race([aborted(stopped), running.failed])
  log.info({ event: 'stopping' }, stopped.aborted ? 'stopping' : 'workerd has ended')
  await running.stop()
  if (stopped.aborted) return
  throw new BatonError('UNREACHABLE', 'the process workerd, which runs the control plane, has ended', {
    why: 'workerd has crashed, or was killed',
    remedy: 'start the command again; if this repeats, see its last log lines and `dmesg`',
  })
}

function settingsOf(folder: string, options: RunOptions): ControlPlaneOptions {
  const tlsFiles = tlsIn(folder, options)
  // The packaged service has no options, so a certificate in its folder is what opens it to other hosts.
  const isOpen = tlsFiles !== null && options.certificate === undefined
  return {
    network: readControlPlane(folder),
    authorityKeyJwk: readSecret(options.authorityKey),
    data: options.data ?? join(folder, 'data'),
    listen: addressIn(options.listen ?? (isOpen ? '0.0.0.0:8787' : '127.0.0.1:8787')),
    tlsFiles,
    clientAddressHeader: options.clientAddressHeader ?? null,
    alerts: alertsIn(options),
  }
}

/** CP9: no error, because the same folder may also be deployed at Cloudflare. */
function unusedVariables(folder: string, { alertWebhook }: RunOptions): string | null {
  const file = join(folder, 'wrangler.toml')
  const all = existsSync(file) ? variablesIn(readText(file)).filter((name) => name !== 'FIRST_JURISDICTION') : []
  const names = all.filter((name) => alertWebhook === undefined || !name.startsWith('ALERT_WEBHOOK'))
  if (names.length === 0) return null
  const instead = names.includes('ALERT_WEBHOOK') ? '. No alert is posted without --alert-webhook' : ''
  return `${names.join(', ')} in ${file}: only Cloudflare reads that file${instead}`
}

function addressIn(text: string): Address {
  const address = parseAddress(text)
  if (address !== null) return address
  throw new BatonError('BAD_REQUEST', `--listen "${text}" is not host:port`, { remedy: 'for example 0.0.0.0:8787' })
}

function tlsIn(folder: string, options: RunOptions): ControlPlaneOptions['tlsFiles'] {
  const inFolder = { certificate: join(folder, 'tls.pem'), certificateKey: join(folder, 'tls.key') }
  const isInFolder = (options.certificate ?? options.certificateKey) === undefined && existsSync(inFolder.certificate)
  const { certificate, certificateKey: key } = isInFolder ? inFolder : options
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
