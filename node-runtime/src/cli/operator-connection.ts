/** Address of the control plane and the operator token: shared by all commands of operators. */

import { BatonError } from '@baton/shared/base/errors'
import type { OperatorToken } from '@baton/shared/formats/statements/types'
import { peekStatement } from '@baton/shared/trust/statements'
import { apiCredentials } from '../client/api-credentials.ts'
import { AuthorityClient } from '../client/authority-client.ts'
import { reasonOf } from '../platform/files/file-error.ts'
import { authorityUrlOf } from '../platform/http/authority-url.ts'
import { printWarning } from '../platform/program/command-io.ts'
import { readText } from '../platform/text/read-text.ts'
import type { OperatorOptions } from './options.ts'
import { plainHttpWarning } from './plain-http.ts'
import { tokenWarning } from './token-warning.ts'

export interface Connection {
  readonly client: AuthorityClient
  readonly url: string
  readonly token: string
  /** The content of the token, not verified: the authority does that. */
  readonly operator: OperatorToken
}

/** Runs `work` and closes the connection. @throws BatonError BAD_REQUEST, UNAUTHENTICATED, UNREACHABLE … */
export async function connected<Result>(
  options: OperatorOptions,
  work: (connection: Connection) => Promise<Result>,
): Promise<Result> {
  const url = authorityUrlOf(options.authorityUrl ?? process.env.BATON_AUTHORITY_URL ?? '')
  const { text, operator } = operatorTokenIn(options.token ?? process.env.BATON_OPERATOR_TOKEN_FILE ?? '')
  for (const warning of [plainHttpWarning(url), tokenWarning(operator, Date.now())]) {
    if (warning !== null) printWarning(warning, options)
  }
  const client = new AuthorityClient({ url, network: operator.network, token: text, ...caOf(apiCredentials()) })
  try {
    return await work({ client, url, token: text, operator })
  } finally {
    await client.close()
  }
}

/** The token in a file and its content, not verified. @throws BatonError UNAUTHENTICATED */
export function operatorTokenIn(file: string): { readonly text: string; readonly operator: OperatorToken } {
  const text = readToken(file)
  const token = peekStatement('operatorToken', text)
  if (!token.ok)
    throw new BatonError('UNAUTHENTICATED', `the file does not contain an operator token: ${token.why}`, {
      why: 'the file is not one that `baton operator create` has written',
    })
  return { text, operator: token.payload }
}

/** For arbiter nodes that answer operators (MJ1). */
function caOf({ tls }: ReturnType<typeof apiCredentials>): { readonly ca?: string } {
  return tls?.ca === undefined ? {} : { ca: tls.ca }
}

function readToken(file: string): string {
  const remedy =
    'give --token FILE or set BATON_OPERATOR_TOKEN_FILE; the owner creates a token with `baton operator create`'
  if (file === '')
    throw new BatonError('UNAUTHENTICATED', 'an operator token is required', {
      why: 'no file with a token was named',
      remedy,
    })
  try {
    return readText(file).trim()
  } catch (error) {
    throw new BatonError('UNAUTHENTICATED', `the operator token ${file} cannot be read: ${reasonOf(error)}`, {
      remedy,
      cause: error,
    })
  }
}
