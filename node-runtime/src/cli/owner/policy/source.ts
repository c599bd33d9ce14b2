/** Where the commands of `baton policy` read the notices and the state of a cluster, and hand a change over: the control plane, or a node. */

import { BatonError } from '@baton/shared/base/errors'
import * as id from '@baton/shared/base/id-schemas'
import type { ClusterId, Jws } from '@baton/shared/base/ids'
import { listOf } from '@baton/shared/base/json-text'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { knowsRegistry, type NodeFacts, type RoundTrips } from '@baton/shared/insight/overview'
import * as z from 'zod'
import { apiCredentials } from '../../../client/api-credentials.ts'
import { ApiToken } from '../../../client/api-token.ts'
import { askChanges } from '../../../client/ask-changes.ts'
import { commandContext } from '../../../client/command-context.ts'
import { Endpoint, type EndpointRequest, type SaidOfItself } from '../../../client/endpoint.ts'
import { normalizeUrl } from '../../../client/node-url.ts'
import { nodeUrls } from '../../../client/node-urls.ts'
import { STALE_READS, staleError } from '../../../client/stale-reads.ts'
import { overviewSchema } from '../../../operator/console/local/overview-schema.ts'
import { isFromNode } from '../../../platform/http/authority-url.ts'
import type { IdentityClient } from '../../../setup/identity/identity-client.ts'
import { namedUrls } from '../../source-options.ts'
import { type ReaderOptions, registryReader } from '../own-cluster.ts'

export interface SourceOptions extends ReaderOptions {
  readonly authorityUrl?: string
  readonly url?: readonly string[]
  /** What is read is the command's answer. A change must also get through while the chain stands, and is checked again where it arrives. */
  readonly refusesStale?: boolean
}

/** A node that is not heard has no `policyNumber`. */
export interface PolicyNode extends Pick<NodeFacts, 'node' | 'role' | 'policyNumber'> {
  /** False if it is revoked, barred or has `noFailover`. */
  readonly mayStandBy: boolean
  /** Whether it is heard now. Only a node tells. */
  readonly up?: boolean
  readonly site?: string | null
}

export interface ClusterNow {
  /** The number of the policy that the arbiter has recorded. */
  readonly recordedPolicy: number
  readonly nodes: readonly PolicyNode[]
  /** Only a node has measured them. */
  readonly roundTrips: RoundTrips | null
}

/** Every call throws BatonError. */
export interface PolicySource {
  notices(): Promise<readonly Jws[]>
  notice(statement: Jws): Promise<boolean>
  /** Null: the node that was asked does not know the registry of this cluster. */
  cluster(cluster: ClusterId): Promise<ClusterNow | null>
}

const ANSWER_MS = 5_000
const NO_NODE_ANSWERED = ['NOT_FOUND', 'UNREACHABLE', 'CONFIG_UNREADABLE']
const noticesSchema = z.object({ notices: listOf(id.jws) })

/** Runs `work`, and closes the connections. Without options, the environment names the source. */
export async function withSource<Result>(
  genesis: Genesis,
  options: SourceOptions,
  work: (source: PolicySource) => Promise<Result>,
): Promise<Result> {
  const { authorityUrl, url } = options
  if (authorityUrl !== undefined && url !== undefined) {
    throw new BatonError('BAD_REQUEST', 'give either --authority-url or --url')
  }
  const controlPlane = url === undefined ? (authorityUrl ?? process.env.BATON_AUTHORITY_URL ?? ofContext() ?? '') : ''
  if (controlPlane === '') return withNodes(genesis, options, nodeUrls(url), work)
  const central = throughControlPlane(registryReader(controlPlane, genesis, options))
  const ask = <Answer>(call: (source: PolicySource) => Promise<Answer>) =>
    call(central).catch((error) => {
      if (!isFromNode(error) && error.code !== 'UNAUTHENTICATED') throw error
      const named = namedUrls()
      return withNodes(genesis, options, named.length > 0 ? named : [controlPlane], call, named).catch((failed) => {
        // The address may be that of a node, which needs no operator token. If no node has answered there, the token is the cause.
        const isNode = isFromNode(error) || named.length > 0 || !NO_NODE_ANSWERED.includes(failed.code)
        throw isNode ? failed : error
      })
    })
  return work({
    notices: () => ask((source) => source.notices()),
    notice: (statement) => ask((source) => source.notice(statement)),
    cluster: (cluster) => ask((source) => source.cluster(cluster)),
  })
}

/** A node in `BATON_URL`, or of this host, answers without an operator token. */
function ofContext(): string | undefined {
  const { isOfHost, authorityUrl } = commandContext()
  return isOfHost || process.env.BATON_URL ? undefined : authorityUrl
}

/** @param trusted the addresses that get the API token */
async function withNodes<Result>(
  genesis: Genesis,
  { refusesStale = false }: SourceOptions,
  urls: readonly string[],
  work: (source: PolicySource) => Promise<Result>,
  trusted = urls,
): Promise<Result> {
  const credentials = apiCredentials()
  const nodes = urls.map(
    (one) =>
      new Endpoint(normalizeUrl(one, credentials.tls === undefined ? 'http' : 'https'), {
        connections: 1,
        attemptMs: ANSWER_MS,
        tls: credentials.tls,
        token: new ApiToken(credentials, trusted),
      }),
  )
  try {
    return await work(throughNodes(nodes, genesis, refusesStale))
  } finally {
    await Promise.all(nodes.map((node) => node.close()))
  }
}

function throughControlPlane(client: IdentityClient): PolicySource {
  return {
    notices: () => client.notices(),
    notice: (statement) => client.notice(statement),
    async cluster(cluster) {
      const { recordedPolicy, nodes } = await client.allNodes(cluster)
      const seen = nodes.map(({ node, role, policyNumber, revoked, barred, noFailover }) => ({
        node,
        role,
        ...(policyNumber === undefined ? {} : { policyNumber }),
        mayStandBy: !revoked && !barred && noFailover !== true,
      }))
      return { recordedPolicy, nodes: seen, roundTrips: null }
    },
  }
}

function throughNodes(nodes: readonly Endpoint[], { network }: Genesis, refusesStale: boolean): PolicySource {
  /** The first node that answers is asked from then on. */
  let asked = nodes
  async function ask<T>(schema: z.ZodType<T>, request: EndpointRequest): Promise<T> {
    const [node, ...others] = asked as [Endpoint, ...Endpoint[]]
    try {
      let refusal: BatonError | undefined
      const onSaid = ({ stale }: SaidOfItself) => {
        if (stale !== null && refusesStale && !STALE_READS.allowStale) refusal = staleError(node.url, stale)
        else if (stale !== null) STALE_READS.onStale({ url: node.url, stale })
      }
      const answer = schema.safeParse(await node.request({ ...request, onSaid }))
      if (refusal !== undefined) throw refusal
      if (answer.success) return answer.data
      throw new BatonError('UNREACHABLE', `the answer of ${node.url} is not that of a node`)
    } catch (error) {
      const code = error instanceof BatonError && error.code
      // PO1: the next node may lack the change that came first, and would take this one.
      if (others.length === 0 || code === 'STALE_VERSION') throw error
      asked = others
      return ask(schema, request)
    }
  }
  return {
    async notices() {
      const { notices } = await ask(noticesSchema, { method: 'GET', path: '/v1/notices' })
      return [...notices, ...(await askChanges((path) => ask(z.unknown(), { method: 'GET', path }), 0))]
    },
    async notice(statement) {
      const body = Buffer.from(JSON.stringify({ statement }))
      const request = { method: 'POST', path: '/v1/notices', body, contentType: 'application/json' } as const
      return (await ask(z.object({ added: z.boolean() }), request)).added
    },
    async cluster(cluster) {
      const overview = await ask(overviewSchema, { method: 'GET', path: '/v1/overview' })
      if (overview.network !== network) {
        throw new BatonError('BAD_REQUEST', `the node belongs to the network ${overview.network}, not to ${network}`)
      }
      const facts = overview.clusters.find((one) => one.cluster === cluster)
      if (facts === undefined || !knowsRegistry(facts)) return null
      const seen = facts.nodes.map(({ node, role, policyNumber, obstacles, up, site }) => ({
        node,
        role,
        site,
        up,
        ...(policyNumber === undefined ? {} : { policyNumber }),
        mayStandBy: !obstacles.some((one) => one === 'revoked' || one === 'barred' || one === 'no-failover'),
      }))
      return { recordedPolicy: facts.recordedPolicy ?? 0, nodes: seen, roundTrips: overview.roundTrips?.[0] ?? null }
    },
  }
}
