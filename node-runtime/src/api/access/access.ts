/** Who may use the API of a node: first the names that it answers to (API11), then tokens and client certificates (API12). */
import type { IncomingMessage } from 'node:http'
import type { BatonError } from '@baton/shared/base/errors'
import type { Log } from '@baton/shared/base/log'
import type { ApiSecrets, ApiTexts } from '../../setup/config/api-secrets.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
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
  /** Called at the start, and when other files count. */
  readonly inUse: (files: FilesInUse) => void
  /** Called when other files count. */
  readonly changed: () => void
  /** Called with why a file is not in use, or null. */
  readonly note: (why: string | null) => void
}

export interface FilesInUse {
  readonly texts: ApiTexts
  /** When the certificate expires, as Unix time in seconds; 0 without TLS. */
  readonly expiresAtSeconds: number
}

/** @param texts as `SecretsWatch.open` takes them. @throws BatonError CONFIG_INVALID */
export async function openAccess(
  config: Pick<NodeConfig, 'api' | 'listen' | 'advertise'>,
  { log, inUse, changed, note }: AccessPorts,
  texts?: ApiTexts,
): Promise<ApiAccess> {
  const watch = await SecretsWatch.open(config.api.files, log, texts)
  const tell = ({ shown }: ApiSecrets) =>
    inUse({ texts: watch.texts, expiresAtSeconds: (shown?.validToDate.getTime() ?? 0) / 1_000 })
  tell(watch.secrets)
  watch.onChange = (secrets) => {
    tell(secrets)
    changed()
  }
  watch.onObstacle = note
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
