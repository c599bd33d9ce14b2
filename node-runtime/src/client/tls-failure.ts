/** What a failed TLS connection means, and what to do. */
const REASONS: { readonly [code: string]: readonly [why: string, remedy: string] } = {
  ERR_SSL_WRONG_VERSION_NUMBER: ['it does not speak TLS', 'use http://, or let its operator set a certificate'],
  ERR_SSL_PACKET_LENGTH_TOO_LONG: ['it does not speak TLS', 'use http://, or let its operator set a certificate'],
  ERR_TLS_CERT_ALTNAME_INVALID: ['its certificate is for other names', 'use a name that its certificate has'],
  CERT_HAS_EXPIRED: ['its certificate has expired', 'let its operator renew the certificate'],
}
const UNKNOWN_AUTHORITY = new Set([
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'CERT_SIGNATURE_FAILURE',
])

/** Null for any other error. */
export function tlsFailure(error: unknown): { readonly why: string; readonly remedy: string } | null {
  const code = (error as { code?: unknown } | undefined)?.code
  if (typeof code !== 'string') return null
  if (UNKNOWN_AUTHORITY.has(code)) {
    const remedy =
      "name a context of this node's cluster in BATON_CONTEXT (client library: `loadContext`), or the CA file of the nodes in BATON_API_CA (`tls.ca`)"
    return { why: `its certificate is from an unknown authority (${code})`, remedy }
  }
  const [why, remedy] = REASONS[code] ?? []
  return why === undefined || remedy === undefined ? null : { why, remedy }
}
