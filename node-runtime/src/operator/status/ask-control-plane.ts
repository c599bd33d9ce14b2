/** What the control plane can tell a command that reaches no node. */

import { networkId } from '@baton/shared/base/id-schemas'
import type { Overview } from '@baton/shared/insight/overview'
import { peekStatement } from '@baton/shared/trust/statements'
import * as z from 'zod'
import { apiCredentials, arbiterTrust } from '../../client/api-credentials.ts'
import { BatonClient, type BatonClientOptions } from '../../client/baton-client.ts'
import { commandContext, isOwnArbiter } from '../../client/command-context.ts'
import { AuthorityHttp } from '../../platform/http/authority-http.ts'
import { inert } from '../../platform/text/inert.ts'
import { readText } from '../../platform/text/read-text.ts'
import { overviewSchema } from '../console/local/overview-schema.ts'

const SEARCH_MS = 2_000

/** `host:port` of each master. That needs no token. */
export async function masterAddresses(
  authorityUrl: string,
  of: Pick<BatonClientOptions, 'genesis' | 'network'>,
): Promise<readonly string[]> {
  const client = new BatonClient({ ...of, urls: [], route: 'masters', authorityUrl, attemptMs: SEARCH_MS })
  const masters = await client.masters().finally(() => client.close())
  return masters.flatMap(({ url }) => url?.replace('http://', '') ?? [])
}

/** With an operator token its overview, which names all nodes; otherwise the masters. Never rejects: the error of the nodes is the one to show. */
export async function askControlPlane(url: string): Promise<{ masters: readonly string[]; overview: Overview | null }> {
  const overview = await overviewAt(url).catch(() => null)
  if (overview !== null) return { masters: [], overview }
  const masters = async () => {
    const health = z.object({ network: networkId })
    const { network } = await new AuthorityHttp(url, { answerMs: SEARCH_MS }).ask(health, '/healthz?live')
    return masterAddresses(url, { network })
  }
  return { masters: await masters().catch(() => []), overview }
}

async function overviewAt(url: string): Promise<Overview | null> {
  const file = process.env.BATON_OPERATOR_TOKEN_FILE
  const token = file ? readText(file).trim() : commandContext().clusters.find((one) => one.operatorToken)?.operatorToken
  const read = peekStatement('operatorToken', token ?? '')
  if (!read.ok || isOwnArbiter(read.payload.cluster)) return null
  const http = new AuthorityHttp(url, {
    token,
    answerMs: SEARCH_MS,
    ...arbiterTrust(url, apiCredentials(), read.payload.cluster),
  })
  return inert(await http.ask(overviewSchema, `/v1/networks/${read.payload.network}/overview`))
}
