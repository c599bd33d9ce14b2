/** Who may use the API of a node: first the names that it answers to (API11), then tokens and client certificates (API12). */
import type { IncomingMessage } from 'node:http'
import { BatonError } from '@baton/shared/base/errors'
import type { Log } from '@baton/shared/base/log'
import { Jobs } from '../../platform/jobs.ts'
import type { ApiSecrets, ApiTexts } from '../../setup/config/api-secrets.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import { sourceOf } from '../time-slices.ts'
import { bearerOf, isClient, OPEN, pathOf, refuseStranger } from './credentials.ts'
import { type KnownNames, knownNames, refuseNames } from './names.ts'
import { SecretsWatch } from './secrets-watch.ts'
import { type CheckToken, SignedTokens } from './signed-tokens.ts'

const TOKENS_LOOK_MS = 5_000

export interface Access {
  readonly names: KnownNames
  /** As the files are now. */
  readonly secrets: () => ApiSecrets
  /** They count wherever the node takes tokens. */
  readonly signed?: SignedTokens
  readonly hidesReasons?: boolean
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
  readonly checkToken?: CheckToken
  /** Gets the text of the alert `api-name-unknown`. */
  readonly unknownName: (why: string) => void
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
  { log, inUse, changed, note, checkToken, unknownName }: AccessPorts,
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
    unknownName(sentence)
  })
  const signed = checkToken && config.api.files.tokens !== undefined && new SignedTokens(checkToken)
  const jobs = new Jobs()
  if (signed) jobs.add({ everyMs: TOKENS_LOOK_MS }, async () => void ((await signed.look()) && changed()))
  jobs.start()
  return {
    names,
    ...(signed && { signed }),
    hidesReasons: config.api.hidesReasons === true,
    secrets: () => watch.secrets,
    look: () => watch.look(),
    stop() {
      jobs.stop()
      watch.stop()
    },
  }
}

/** Null when the request may go on. */
export function whyRefused(access: Access, request: IncomingMessage): BatonError | null {
  return refuseNames(access.names, request) ?? refuseStranger(access.secrets(), request, access.signed)
}

/** `whyRefused` for a new request, whose token may be a signed one that is not known yet. Only that takes a promise. */
export function judgeRequest(access: Access, request: IncomingMessage): BatonError | null | Promise<BatonError | null> {
  const refusal = whyRefused(access, request)
  const needsToken = refusal === null ? isHiddenFrom(access, request) : refusal.code === 'UNAUTHENTICATED'
  const token = needsToken ? bearerOf(request) : undefined
  if (access.signed === undefined || token?.split('.').length !== 3) return refusal
  const remedy = 'use the context or the client token of `baton operator create`, from the owner of this cluster'
  const judge = (why: string | null) =>
    why === null || refusal === null
      ? null
      : new BatonError('UNAUTHENTICATED', `the token is refused: ${why}`, { remedy })
  return access.signed.learn(sourceOf(request), token).then(judge)
}

/** Whether this is a stranger at an open route, who gets no reasons. */
export function isHiddenFrom({ hidesReasons, secrets, signed }: Access, request: IncomingMessage): boolean {
  return hidesReasons === true && OPEN.has(pathOf(request)) && !isClient(secrets(), request, signed)
}
