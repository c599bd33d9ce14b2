/** Converts errors to HTTP answers: `{error, message, remedy?}` with the status of the code. */
import { BatonError, ERROR_CODES, type ErrorCode } from '@baton/shared/base/errors'

const REMEDIES: { readonly [Code in ErrorCode]?: string } = {
  NOT_FOUND: 'see /openapi.json for the routes',
  UNKNOWN_CLUSTER: 'use the name of this network, and of a cluster that is in genesis or was admitted since',
  STALE_VERSION: 'check `state`; if the change is still needed, repeat it with the version in `state`',
  MASTER_ALIVE: 'retry after `retryAfterMs`',
  PAUSED: 'retry after `retryAfterMs`, or end the pause: baton resume',
  SETTLING: 'retry after `retryAfterMs`',
  STARTUP_GRACE: 'retry after `retryAfterMs`; a standby must be connected to the authority by then',
  NOT_ELECTABLE: 'wait until the node has re-synced and the master has added it to the sync set',
  CERTIFICATE_EXPIRED: 'renew the node certificate with the owner key',
  CERTIFICATE_INVALID: 'use a certificate signed by the owner key of this cluster',
  STATEMENT_INVALID: 'send a statement signed by the key of the node it names',
  UNKNOWN_NODE: 'open a session with this node first',
  CLUSTER_FROZEN:
    'run `baton explain CLUSTER` to see what the cluster waits for, and `baton events CLUSTER` to see the cause',
  PROTOCOL_VERSION: 'upgrade the side with the older version',
  UNAUTHENTICATED:
    'ask the owner of the cluster for an operator token (baton operator create). Commands take its file as --token or $BATON_OPERATOR_TOKEN_FILE, requests need `Authorization: Bearer TOKEN`',
  FORBIDDEN: 'ask the owner of this cluster for an operator token with the required role',
  BODY_TOO_LARGE: 'send a smaller body',
  TOKEN_INVALID: 'ask the owner of the cluster for a new join token: baton token create',
  TOKEN_EXPIRED: 'ask the owner of the cluster for a new join token: baton token create',
  TOKEN_USED_UP: 'ask the owner of the cluster for a new join token: baton token create --uses COUNT',
  NODE_EXISTS: 'join under another name. If this host replaces a lost one, the owner runs: baton node replace NODE',
  FORMER_MEMBER: 'stop the nodes of this cluster: it cannot return under this name',
  CERTIFICATE_REVOKED: 'create a new key and ask the owner to certify it: baton node certify',
  RENEWAL_REFUSED: 'ask the owner to certify the node again: baton node certify',
  TOO_MANY_ATTEMPTS: 'fix the cause of the earlier refusals, then wait a few minutes',
}

function remedyOf(code: ErrorCode): string | undefined {
  return REMEDIES[code]
}

/** An error with the remedy for its code, if there is one. */
export function codedError(code: ErrorCode, message: string): BatonError {
  const remedy = remedyOf(code)
  return new BatonError(code, message, remedy === undefined ? {} : { remedy })
}

export function errorAnswer(code: ErrorCode, message: string): Response {
  return answerOf(codedError(code, message))
}

export function answerOf(error: BatonError, status: number = ERROR_CODES[error.code].status): Response {
  const headers = error.code === 'UNAUTHENTICATED' ? { 'www-authenticate': 'Bearer' } : {}
  return Response.json(error, { status, headers })
}
