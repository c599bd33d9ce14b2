/** Signs and verifies statements: compact JWS (RFC 7515, RFC 9864) through `jose`, strict by ID6. */

import { CompactSign, type CryptoKey, compactVerify } from 'jose'
import { fromBase64Url, fromUtf8, toBase64Url, toUtf8 } from '../base/crypto/bytes.ts'
import { importPublicKey } from '../base/crypto/ed25519.ts'
import { signatureProblem } from '../base/crypto/strict-ed25519.ts'
import type { Hash, Jws, PublicKey } from '../base/ids.ts'
import { explainIssues } from '../base/json-text.ts'
import { type Failure, failure } from '../base/result.ts'
import { STATEMENT_SCHEMAS, statementLimit } from '../formats/statements/schemas.ts'
import { STATEMENT_TYPES, type StatementKind, type StatementPayloads } from '../formats/statements/types.ts'

/** The only accepted algorithm. This name fixes the curve, unlike `EdDSA` (RFC 9864). */
export const STATEMENT_ALGORITHM = 'Ed25519'

export type VerifiedStatement<Kind extends StatementKind> =
  { readonly ok: true; readonly payload: StatementPayloads[Kind] } | Failure

/** Signs with an Ed25519 key in memory or through an external command. Resolves with the 64 bytes of the signature. */
export type SignBytes = (message: Uint8Array) => Promise<Uint8Array>

/** `signStatement` for a key outside this process. Gives exactly the same text. */
export async function signStatementWith<Kind extends StatementKind>(
  kind: Kind,
  payload: StatementPayloads[Kind],
  sign: SignBytes,
  genesis: Hash | null = null,
): Promise<Jws> {
  const texts = [headerOf(kind, genesis), STATEMENT_SCHEMAS[kind].parse(payload)].map((part) => JSON.stringify(part))
  const signed = texts.map((text) => toBase64Url(toUtf8(text))).join('.')
  return `${signed}.${toBase64Url(await sign(toUtf8(signed)))}` as Jws
}

/**
 * Signs the known fields of a payload in the order of its schema, so that equal payloads give equal statements. Throws
 * when the payload does not fit its schema, because the payload is our own.
 * @param genesis the hash that the header names (ID10)
 */
export async function signStatement<Kind extends StatementKind>(
  kind: Kind,
  payload: StatementPayloads[Kind],
  privateKey: CryptoKey,
  genesis: Hash | null = null,
): Promise<Jws> {
  const bytes = toUtf8(JSON.stringify(STATEMENT_SCHEMAS[kind].parse(payload)))
  return (await new CompactSign(bytes).setProtectedHeader(headerOf(kind, genesis)).sign(privateKey)) as Jws
}

function headerOf(kind: StatementKind, genesis: Hash | null) {
  return { alg: STATEMENT_ALGORITHM, typ: STATEMENT_TYPES[kind], ...(genesis === null ? {} : { genesis }) }
}

/**
 * Returns the payload if one of `keys` has signed it, otherwise `STATEMENT_INVALID`. Never throws. Accepts only canonical
 * base64url, so that statements can be compared and counted by their text.
 */
export async function verifyStatement<Kind extends StatementKind>(
  kind: Kind,
  jws: string,
  keys: readonly PublicKey[],
): Promise<VerifiedStatement<Kind>> {
  const verified = await verifySigned(kind, jws, keys)
  return verified.ok ? { ok: true, payload: verified.payload } : verified
}

/** `verifyStatement` that also returns the key that signed. */
export async function verifySigned<Kind extends StatementKind>(
  kind: Kind,
  jws: string,
  keys: readonly PublicKey[],
): Promise<{ readonly ok: true; readonly payload: StatementPayloads[Kind]; readonly signer: PublicKey } | Failure> {
  const read = peekStatement(kind, jws)
  if (!read.ok) return read
  const problem = signatureProblem(read.signature)
  if (problem !== null) return failure('STATEMENT_INVALID', `signature refused: ${problem}`)
  for (const key of keys) {
    const native = await importPublicKey(key)
    if (native !== null && (await signedBy(native, jws))) return { ok: true, payload: read.payload, signer: key }
  }
  return failure('STATEMENT_INVALID', `the ${kind} is not signed by a key that may sign it`)
}

async function signedBy(key: CryptoKey, jws: string): Promise<boolean> {
  try {
    await compactVerify(jws, key, { algorithms: [STATEMENT_ALGORITHM] })
    return true
  } catch {
    return false
  }
}

export type PeekedStatement<Kind extends StatementKind> =
  { readonly ok: true; readonly payload: StatementPayloads[Kind]; readonly signature: Uint8Array } | Failure

/**
 * Reads a statement WITHOUT verifying it: for logs, and to find the key to verify it with. Checks everything but the
 * signature: size, canonical base64url, `alg`, `typ`, schema.
 */
export function peekStatement<Kind extends StatementKind>(kind: Kind, jws: string): PeekedStatement<Kind> {
  if (jws.length > statementLimit(kind)) return failure('STATEMENT_INVALID', `the ${kind} is too long`)
  const [header, payload, signature, ...rest] = jws.split('.').map(fromBase64Url)
  if (!header || !payload || !signature || rest.length > 0) {
    return failure('STATEMENT_INVALID', `the ${kind} is not a compact JWS`)
  }
  const type = parseJson(header) as { readonly [field: string]: unknown } | null | undefined
  if (type?.alg !== STATEMENT_ALGORITHM || type.typ !== STATEMENT_TYPES[kind]) {
    return failure('STATEMENT_INVALID', `the header does not name ${STATEMENT_ALGORITHM} and ${STATEMENT_TYPES[kind]}`)
  }
  // `jose` supports one extension, which changes how the payload is encoded (RFC 7797).
  if (type.crit !== undefined)
    return failure('STATEMENT_INVALID', 'the header requires an extension (crit), which is not supported')
  const parsed = STATEMENT_SCHEMAS[kind].safeParse(parseJson(payload))
  if (!parsed.success) return failure('STATEMENT_INVALID', `${kind}: ${explainIssues(parsed.error)}`)
  return { ok: true, payload: parsed.data, signature }
}

/** The `typ` in the header, unverified. Null when the text is not a JWS. */
export function typeOf(jws: string): string | null {
  return textInHeader(jws, 'typ')
}

/** The hash of genesis in the header, unverified. Null when it names none. */
export function genesisIn(jws: string): Hash | null {
  return textInHeader(jws, 'genesis') as Hash | null
}

function textInHeader(jws: string, field: string): string | null {
  const header = fromBase64Url(jws.slice(0, Math.max(0, jws.indexOf('.'))))
  const value = header && (parseJson(header) as { readonly [field: string]: unknown } | null | undefined)?.[field]
  return typeof value === 'string' ? value : null
}

/** Undefined when the bytes are not JSON. */
function parseJson(bytes: Uint8Array): unknown {
  const text = fromUtf8(bytes)
  if (text === null) return undefined
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
