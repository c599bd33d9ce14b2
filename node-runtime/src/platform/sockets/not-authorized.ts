import type { TLSSocket } from 'node:tls'

/** The error that the connection would have failed with, had `rejectUnauthorized` been left on. */
export function notAuthorized({ authorizationError }: TLSSocket): Error {
  const code = String(authorizationError ?? 'UNABLE_TO_VERIFY_LEAF_SIGNATURE')
  return Object.assign(new Error(`unable to verify its certificate (${code})`), { code })
}
