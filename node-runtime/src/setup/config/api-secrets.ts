/** What the files under `[api]` contain: certificate, key, authority of client certificates, and tokens. */
import { createPrivateKey, hash, type X509Certificate } from 'node:crypto'
import { statSync } from 'node:fs'
import { createSecureContext, type SecureContextOptions } from 'node:tls'
import { reasonOf } from '../../platform/files/file-error.ts'
import { certificatesIn, PEM_BLOCK } from './pem.ts'

export type ApiFileKey = 'certificate' | 'key' | 'clientAuthority' | 'tokens'

/** The text of each configured file. */
export type ApiTexts = { readonly [Key in ApiFileKey]?: string }

export interface ApiSecrets {
  /** Null: plain HTTP. `ca` is set if clients may show a certificate. */
  readonly tls: SecureContextOptions | null
  /** The certificate of the server; null without TLS. */
  readonly shown: X509Certificate | null
  /** Those who issue the certificates of clients. Null: no client can show one. */
  readonly authorities: readonly X509Certificate[] | null
  /** The SHA-256 of each accepted token. Null: no token is needed. */
  readonly tokens: readonly Buffer[] | null
}

export interface Refusal {
  readonly ok: false
  readonly key: ApiFileKey
  readonly why: string
}

/** In the data folder: the key and the certificates that a node makes for its API (ID12), and the issuer alone, for other programs. */
export const API_CERTIFICATE_FILE = 'api.pem'
export const API_ISSUER_FILE = 'api-ca.pem'

/** A shorter token could be guessed. */
const TOKEN_CHARACTERS_MIN = 16
/** A list of which nothing can be used. */
const NONE = '# none'
const SECRET: ReadonlySet<ApiFileKey> = new Set(['key', 'tokens'])

/** HO4: the only reading of these files, for the check of a configuration, for a start, and for a change. */
export function readSecrets(texts: ApiTexts): { readonly ok: true; readonly value: ApiSecrets } | Refusal {
  const { certificate, key, clientAuthority } = texts
  const tokens = texts.tokens === undefined ? null : readTokens(texts.tokens)
  if (typeof tokens === 'string') return refusal('tokens', tokens)
  const authorities =
    clientAuthority === undefined ? null : clientAuthority === NONE ? [] : certificatesIn(clientAuthority)
  if (typeof authorities === 'string') return refusal('clientAuthority', authorities)
  if (certificate === undefined || key === undefined)
    return { ok: true, value: { tls: null, shown: null, authorities: null, tokens } }
  const chain = certificatesIn(certificate)
  if (typeof chain === 'string') return refusal('certificate', chain)
  const shown = chain[0]!
  const privateKey = attempt(() => createPrivateKey(key))
  if (privateKey === null) return refusal('key', 'it is not a private key in PEM without a passphrase')
  if (!shown.checkPrivateKey(privateKey)) return refusal('key', 'it does not belong to the certificate')
  const tls = { cert: certificate, key, ...(clientAuthority === undefined ? {} : { ca: clientAuthority }) }
  try {
    createSecureContext(tls)
  } catch (error) {
    return refusal('certificate', `TLS refuses it: ${reasonOf(error)}`)
  }
  return { ok: true, value: { tls, shown, authorities, tokens } }
}

/**
 * API13: what counts of a list that has a fault. Keeping the old list would keep an entry that was taken out, so only the good entries of the new
 * one stay.
 */
export function usablePart(key: 'tokens' | 'clientAuthority', text: string): string {
  const good =
    key === 'tokens'
      ? text.split(/\r\n?|\n/).filter((line) => typeof readTokens(line) !== 'string')
      : (text.match(PEM_BLOCK) ?? []).filter((block) => typeof certificatesIn(block) !== 'string')
  return good.join('\n') || NONE
}

/** Null when the mode of the file is right. A group may read it: programs that renew certificates run as other users. */
export function whyTooOpen(key: ApiFileKey, file: string): string | null {
  if (!SECRET.has(key) || process.platform === 'win32') return null
  const mode = statSync(file, { throwIfNoEntry: false })?.mode ?? 0
  return (mode & 0o007) === 0 ? null : `can be read by every user of the host: chmod o= ${file}`
}

function refusal(key: ApiFileKey, why: string): Refusal {
  return { ok: false, key, why }
}

/** One `NAME TOKEN` or `NAME sha256:HEX` a line; empty lines and `#` comments are ignored. Returns a string that says what is wrong. */
function readTokens(text: string): readonly Buffer[] | string {
  const digests: Buffer[] = []
  for (const [at, line] of text.split(/\r?\n/).entries()) {
    if (/^\s*(#|$)/.test(line)) continue
    const [, token, ...rest] = line.trim().split(/\s+/)
    if (token === undefined || rest.length > 0) return `line ${at + 1} is not "NAME TOKEN" or "NAME sha256:HEX"`
    if (!token.startsWith('sha256:')) {
      if (token.length < TOKEN_CHARACTERS_MIN) {
        return `the token in line ${at + 1} has ${token.length} characters, at least ${TOKEN_CHARACTERS_MIN} are needed`
      }
      digests.push(digestOf(token))
    } else if (/^sha256:[0-9a-f]{64}$/i.test(token)) digests.push(Buffer.from(token.slice('sha256:'.length), 'hex'))
    else return `line ${at + 1} does not have 64 hex digits after sha256:`
  }
  return digests
}

export function digestOf(token: string): Buffer {
  return hash('sha256', token, 'buffer')
}

function attempt<Value>(read: () => Value): Value | null {
  try {
    return read()
  } catch {
    return null
  }
}
