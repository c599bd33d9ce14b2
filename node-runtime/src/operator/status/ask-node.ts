/** Asks one node how it is, once and without retries. */

import { BatonError, messageOf } from '@baton/shared/base/errors'
import type { Height } from '@baton/shared/base/ids'
import { listOf } from '@baton/shared/base/json-text'
import type { Overview, Silence } from '@baton/shared/insight/overview'
import * as z from 'zod'
import type { Health, NodeStatus } from '../../api/node-service.ts'
import type { Stale } from '../../api/stale.ts'
import type { ApiToken } from '../../client/api-token.ts'
import type { ClientTls } from '../../client/connections.ts'
import { Endpoint, type SaidOfItself } from '../../client/endpoint.ts'
import { type NamedNode, nodesNamedIn } from '../../client/named-nodes.ts'
import { normalizeUrl } from '../../client/node-url.ts'
import { tlsFailure } from '../../client/tls-failure.ts'
import { probeAddress } from '../../daemon/links/transport/probe.ts'
import { explainError } from '../../platform/program/explain-error.ts'
import { inert, oneLine } from '../../platform/text/inert.ts'
import { overviewSchema } from '../console/local/overview-schema.ts'

export interface Answer {
  readonly status: NodeStatus
  readonly health: Health
  /** Null: its program has none, or has not answered in time. */
  readonly overview: Overview | null
  /** API25: why it cannot know the present state. */
  readonly stale: Stale | null
}

export interface Told {
  readonly url: string
  /** Null: the node is silent. */
  readonly answer: Answer | null
  /** Why there is no answer. */
  readonly why: string
  /** Set if the node answers, but not to this client: TLS, token or name do not fit. Any member may have written it, so print it as advice only for a given address. */
  readonly remedy?: string | undefined
  /** Unset if something has answered, or its host was not tried. */
  readonly silence?: Silence | undefined
  /** What the request has failed with. */
  readonly cause?: unknown
  /** The nodes that this one knows, with itself. */
  readonly nodes: readonly NamedNode[]
}

const ANSWER_MS = 2_000
const PROBE_MS = 400

const OBJECTS = ['chain', 'blocks', 'rules', 'application', 'policy', 'members', 'lastDay', 'disk']
const problemsSchema = listOf(z.object({ code: z.string(), why: z.string() }))
const anyObject = z.looseObject({})
const anyList = listOf(anyObject)
/** What the commands read without a further check. Any member's node may answer, and must not make them fail. */
const rowSchema = z.object({
  status: z.object({
    cluster: z.string(),
    node: z.string(),
    role: z.string(),
    height: z.number(),
    site: z.string().default('-'),
    syncSet: listOf(z.string()).default([]),
    pendingAlerts: listOf(z.string()),
    peers: z.looseObject({ unreached: anyList }),
    links: z.looseObject({ relays: anyList, relayed: anyList }),
    ...Object.fromEntries(OBJECTS.map((field) => [field, anyObject])),
  }),
  health: z.object({ reasons: problemsSchema, warnings: problemsSchema }),
})

/** @throws BatonError BAD_REQUEST when `url` is no address */
export function endpointOf(url: string, token: ApiToken, tls: ClientTls | undefined, attemptMs = ANSWER_MS): Endpoint {
  return new Endpoint(normalizeUrl(url, tls === undefined ? 'http' : 'https'), {
    tls,
    token,
    connections: 4,
    attemptMs,
  })
}

/** @throws BatonError BAD_REQUEST when `url` is no address */
export async function askNode(url: string, token: ApiToken, tls: ClientTls | undefined): Promise<Told> {
  const endpoint = endpointOf(url, token, tls)
  return askAt(url, endpoint).finally(() => endpoint.close())
}

/** Never rejects. @param last an earlier answer, for a caller that needs only overviews: while that changes only in its figures, one request is enough */
export async function askAt(url: string, endpoint: Endpoint, last?: Told): Promise<Told> {
  let stale: Stale | null = null
  const onSaid = (said: SaidOfItself) => {
    stale = said.stale
  }
  const began = performance.now()
  try {
    const seen = endpoint.request({ method: 'GET', path: '/v1/overview', onSaid }).then(
      (answer) => inert(overviewSchema.safeParse(answer).data ?? null),
      (error) => (error.code === 'UNREACHABLE' ? Promise.reject(error) : null),
    )
    const same = last === undefined ? null : withFigures(last.answer, await seen)
    if (same !== null) return { ...last!, answer: { ...same, stale } }
    const [status, health, nodes, overview] = await Promise.all([
      endpoint.request({ method: 'GET', path: '/v1/status', field: 'node' }) as Promise<NodeStatus>,
      endpoint.request({ method: 'GET', path: '/health', alsoGood: [503] }) as Promise<Health>,
      endpoint
        .request({ method: 'GET', path: '/v1/masters' })
        .then(nodesNamedIn)
        .catch(() => []),
      seen.catch(() => null),
    ])
    const row = rowSchema.safeParse({ status, health }).data
    if (row === undefined) return { url, answer: null, why: `${url} does not answer as a node does`, nodes: [] }
    const isOwn = overview?.node === status.node && overview.network === status.network
    const said = inert({ status: Object.assign(status, row.status), health })
    return { url, answer: { ...said, overview: isOwn ? overview : null, stale }, why: '', nodes: inert(nodes) }
  } catch (error) {
    const why = oneLine(messageOf(error))
    const remedy = remedyOf(error)
    const silence = remedy === undefined ? await silenceAt(endpoint.url, performance.now() - began) : undefined
    return { url, answer: null, why, remedy, silence, cause: error, nodes: [] }
  }
}

/** The earlier answer with the heights and times of this overview. Null: more has changed, or the chain has stalled, and then the results in a status count. */
function withFigures(last: Answer | null, overview: Overview | null): Answer | null {
  if (!last?.overview || overview?.chain?.stands !== false || shapeOf(overview) !== shapeOf(last.overview)) return null
  const own = overview.clusters.flatMap(({ nodes }) => nodes).find(({ node }) => node === overview.node)
  const { engine, health = [] } = own ?? {}
  // An alert may have begun or ended between the two earlier answers.
  const codes = (alerts: readonly { readonly code: string }[]) =>
    [...new Set(alerts.map(({ code }) => code))].sort().join()
  if (codes(health) !== codes([...last.health.reasons, ...last.health.warnings])) return null
  const status = { ...last.status, height: overview.chain.height as Height, resultHash: null, engine }
  return { ...last, overview, status }
}

/** The parts of an overview that change whenever the other answers of its node say something new to a survey. */
function shapeOf({ network, node, controlPlaneUp, split, isSplitTold, clusters }: Overview): string {
  const shapes = clusters.map(({ cluster, observer, master, nodes }) => {
    const states = nodes.map(({ node, role, up, apiAddress, links, health }) => [
      node,
      role,
      up,
      apiAddress,
      links,
      health,
    ])
    return [cluster, observer, master, states]
  })
  return JSON.stringify([network, node, controlPlaneUp, split, isSplitTold, shapes])
}

export function statusesOf(told: readonly Pick<Told, 'answer'>[]): readonly NodeStatus[] {
  return told.flatMap(({ answer }) => answer?.status ?? [])
}

/** An address that has failed quickly and is open is not that of a node that hangs: a proxy or another program has answered. */
async function silenceAt(url: string, waitedMs: number): Promise<Silence | undefined> {
  const { hostname, port, protocol } = new URL(url)
  const seen = await probeAddress(`${hostname}:${port || (protocol === 'https:' ? 443 : 80)}`, PROBE_MS)
  if (seen === 'open') return waitedMs > ANSWER_MS / 2 ? 'hangs' : undefined
  return seen === 'refused' ? 'refused' : 'unreachable'
}

/** The error for nodes that had to answer. It takes their cause only if all have the same one. */
export function noAnswerFrom(silent: readonly Told[], otherwise?: string): BatonError {
  const [why, ...others] = new Set(silent.map(({ cause }) => explainError(cause).why))
  const remedy = silent.find((one) => one.remedy !== undefined)?.remedy ?? otherwise
  return new BatonError('UNREACHABLE', silent.map((one) => one.why).join('; '), {
    ...(remedy === undefined ? {} : { remedy }),
    ...(why === undefined || others.length > 0 ? {} : { why, cause: silent[0]!.cause }),
  })
}

function remedyOf(error: unknown): string | undefined {
  if (!(error instanceof BatonError)) return undefined
  // The client names the address when nobody has answered.
  const isSilent = error.code === 'UNREACHABLE' && error.details.url !== undefined
  return isSilent ? tlsFailure(error.cause)?.remedy : error.remedy
}
