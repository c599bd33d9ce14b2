/** Address of the arbiter and the operator token: shared by all commands of operators. An option wins over a variable, and that over the context. */

import { BatonError } from '@baton/shared/base/errors'
import type { OperatorToken } from '@baton/shared/formats/statements/types'
import { peekStatement } from '@baton/shared/trust/statements'
import { apiCredentials, arbiterTrust } from '../client/api-credentials.ts'
import { AuthorityClient } from '../client/authority-client.ts'
import { commandContext, isOwnArbiter } from '../client/command-context.ts'
import { reasonOf } from '../platform/files/file-error.ts'
import { authorityUrlOf } from '../platform/http/authority-url.ts'
import { printWarning } from '../platform/program/command-io.ts'
import { readText } from '../platform/text/read-text.ts'
import type { OperatorOptions } from './options.ts'
import { tokenWarning } from './token-warning.ts'

export interface HeldToken {
  readonly text: string
  /** Its content, not verified: the arbiter does that. */
  readonly operator: OperatorToken
}

export interface Connection {
  readonly client: AuthorityClient
  readonly url: string
  readonly token: string
  readonly operator: OperatorToken
}

/** What a command is about. With the tokens of several clusters, that chooses one. */
export type About = { readonly cluster: string } | { readonly node: string }

type Named = { readonly authorityUrl?: string | undefined }

const NO_TOKEN =
  'set BATON_CONTEXT, give --token FILE or set BATON_OPERATOR_TOKEN_FILE; the owner creates both files with `baton operator create`'

/** Runs `work` and closes the connection. @throws BatonError BAD_REQUEST, UNAUTHENTICATED, UNREACHABLE … */
export async function connected<Result>(
  about: About,
  options: OperatorOptions,
  work: (connection: Connection) => Promise<Result>,
): Promise<Result> {
  if (options.authorityUrl !== undefined || commandContext().urls.length === 0)
    authorityUrlOf(namedAuthorityUrl(options) ?? '')
  const tokens = requireTokens(options.token === undefined ? undefined : [options.token])
  const held = await tokenFor(about, tokens, options)
  const warning = tokenWarning(held.operator, Date.now())
  if (warning !== null) printWarning(warning, options)
  const connection = connect(await arbiterUrl(namedAuthorityUrl(options, held), held), held)
  return work(connection).finally(() => connection.client.close())
}

/** Undefined if nothing names a control plane that may get the token. */
export function namedAuthorityUrl({ authorityUrl }: Named, held?: HeldToken): string | undefined {
  const named = authorityUrl ?? (process.env.BATON_AUTHORITY_URL || undefined)
  return (
    named ?? (held !== undefined && isOwnArbiter(held.operator.cluster) ? undefined : commandContext().authorityUrl)
  )
}

/** MJ1: without a control plane, the first node of the token's cluster that answers. @throws BatonError BAD_REQUEST, UNREACHABLE */
export async function arbiterUrl(named: string | undefined, held: HeldToken): Promise<string> {
  const { cluster } = held.operator
  const { clusters, urls, isOfHost } = commandContext()
  const nodes = isOfHost ? urls : clusters.flatMap((one) => (one.cluster === cluster ? one.urls : []))
  if (named !== undefined || nodes.length === 0) return authorityUrlOf(named ?? '')
  const asked = nodes.map((url) => connect(url.includes('://') ? url : `http://${url}`, held))
  const answering = asked.map(async ({ client, url }) => ({ url, ...(await client.status(cluster)) }))
  try {
    return (await Promise.any(answering)).url
  } catch (all) {
    const { errors } = all as { readonly errors: readonly BatonError[] }
    throw errors.find(({ code }) => code !== 'UNREACHABLE') ?? errors[0]
  } finally {
    await Promise.all(asked.map(({ client }) => client.close()))
  }
}

function connect(named: string, { text: token, operator }: HeldToken): Connection {
  const url = authorityUrlOf(named)
  const client = new AuthorityClient({
    url,
    network: operator.network,
    token,
    ...arbiterTrust(url, apiCredentials(), operator.cluster),
  })
  return { client, url, token, operator }
}

/** If none fits, the first: the arbiter's refusal then says what is wrong. */
async function tokenFor(about: About, tokens: readonly HeldToken[], options: Named): Promise<HeldToken> {
  if ('cluster' in about || tokens.length === 1)
    return tokens.find(({ operator }) => 'cluster' in about && operator.cluster === about.cluster) ?? tokens[0]!
  for (const held of tokens) {
    const { client } = connect(await arbiterUrl(namedAuthorityUrl(options, held), held), held)
    const { state, heard, awaited = [] } = await client.status(held.operator.cluster).finally(() => client.close())
    const known: readonly string[] = [...[...(state?.members ?? []), ...heard].map(({ node }) => node), ...awaited]
    if (known.includes(about.node)) return held
  }
  const clusters = tokens.map(({ operator }) => operator.cluster).join(', ')
  throw new BatonError('UNKNOWN_NODE', `none of ${clusters} has a node ${about.node}`)
}

/** The tokens of these files, or else of the variable, or else of the context. @throws BatonError UNAUTHENTICATED */
export function operatorTokens(files?: readonly string[]): readonly HeldToken[] {
  const named = files ?? (process.env.BATON_OPERATOR_TOKEN_FILE ? [process.env.BATON_OPERATOR_TOKEN_FILE] : null)
  if (named !== null) return named.map((file) => heldToken(readToken(file)))
  const held = commandContext().clusters.flatMap(({ operatorToken }) => (operatorToken ? heldToken(operatorToken) : []))
  return held.filter(({ operator }, at) => held.findIndex((one) => one.operator.cluster === operator.cluster) === at)
}

/** At least one. @throws BatonError UNAUTHENTICATED */
export function requireTokens(files?: readonly string[]): readonly HeldToken[] {
  const tokens = operatorTokens(files)
  if (tokens.length > 0) return tokens
  throw new BatonError('UNAUTHENTICATED', 'an operator token is required', {
    why: 'no file with a token was named',
    remedy: NO_TOKEN,
  })
}

function heldToken(text: string): HeldToken {
  const token = peekStatement('operatorToken', text)
  if (token.ok) return { text, operator: token.payload }
  throw new BatonError('UNAUTHENTICATED', `the file does not contain an operator token: ${token.why}`, {
    why: 'the file is not one that `baton operator create` has written for an operator',
  })
}

function readToken(file: string): string {
  try {
    return readText(file).trim()
  } catch (error) {
    throw new BatonError('UNAUTHENTICATED', `the operator token ${file} cannot be read: ${reasonOf(error)}`, {
      remedy: NO_TOKEN,
      cause: error,
    })
  }
}
