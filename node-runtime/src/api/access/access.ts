/** Who may use the API of a node: first the names that it answers to (API11), then tokens and client certificates (API12). */
import type { IncomingMessage } from 'node:http'
import type { SecureContextOptions } from 'node:tls'
import type { BatonError } from '@baton/shared/errors'
import type { Log } from '@baton/shared/ports/log'
import type { ApiSecrets } from '../../config/api-secrets.ts'
import type { NodeConfig } from '../../config/types.ts'
import type { ReportRefusal } from '../answer.ts'
import { refuseStranger } from './credentials.ts'
import { type KnownNames, knownNames, refuseNames } from './names.ts'
import { SecretsWatch } from './secrets-watch.ts'

export interface Access {
  readonly names: KnownNames
  /** As the files are now. */
  readonly secrets: () => ApiSecrets
}

export interface ApiAccess extends Access {
  /** Reads the files again now. */
  look(): Promise<void>
  stop(): void
}

export interface AccessPorts {
  readonly log: Pick<Log, 'info' | 'warn' | 'error'>
  /** Called with the end of the certificate in use. */
  readonly expires: (atSeconds: number) => void
  /** Called when the certificate of the API may have changed. */
  readonly renew: (tls: SecureContextOptions) => void
}

/** @throws BatonError CONFIG_INVALID */
export async function openAccess(
  config: Pick<NodeConfig, 'api' | 'listen' | 'advertise'>,
  { log, expires, renew }: AccessPorts,
): Promise<ApiAccess> {
  const watch = await SecretsWatch.open(config.api.files, log)
  expires(watch.secrets.expiresAtSeconds)
  watch.onChange = (secrets) => {
    expires(secrets.expiresAtSeconds)
    if (secrets.tls !== null) renew(secrets.tls)
  }
  watch.start()
  const names = knownNames(config, (name) => {
    const setting = `[api] names = ["${name}"]`
    const sentence = `a client uses the unknown name ${name} for this API: if it is right, add ${setting} to baton.toml, and other names are refused`
    log.warn({ event: 'api-name-unknown', name, setting }, sentence)
  })
  return { names, secrets: () => watch.secrets, look: () => watch.look(), stop: () => watch.stop() }
}

/** Null when the request may go on. A refusal is also reported (RG11). */
export function refuseAccess(access: Access, request: IncomingMessage, refused: ReportRefusal): BatonError | null {
  const refusal = refuseNames(access.names, request) ?? refuseStranger(access.secrets(), request)
  if (refusal === null) return null
  const { code, message: why } = refusal
  refused({ event: 'request-refused', kind: code, source: request.socket.remoteAddress ?? 'unknown', code, why })
  return refusal
}
