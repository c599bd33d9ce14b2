/**
 * What a node and a relay say to each other. Each connection is TLS 1.3, on which the node shows its certificate, and carries one HTTP request.
 * The node does not check who the relay is: it trusts a relay with nothing.
 */
import { clusterId, nodeId } from '@baton/shared/base/id-schemas'
import type { ClusterId, NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import * as z from 'zod'

export const RELAY_PATHS = {
  /** A WebSocket, on which the relay sends `News`. */
  session: '/relay/1/session',
  /** With the `Name` of a node after it. The relay accepts the upgrade when that node has answered. */
  call: '/relay/1/call/',
  /** With the ticket of a call after it. */
  answer: '/relay/1/answer/',
  /** POST, with one signed statement in each line. */
  statements: '/relay/1/statements',
} as const

/** After this upgrade, the relay passes bytes between the two nodes. */
export const STREAM_UPGRADE = 'baton-stream'
/** Header with the `RelayRefusal`. */
export const RELAY_REFUSAL_HEADER = 'x-baton-relay-refused'

/** What each means for the operator of a node. A relay is not trusted with the words of a log. */
export const RELAY_REFUSALS = {
  certificate: 'it does not accept the certificate of this node: its log says why',
  'in-use': 'it has a session in the name of this node already',
  full: 'it is full',
  absent: 'the other node does not answer there',
  request: 'it does not know the request: it may run another version of Baton',
} as const
export type RelayRefusal = keyof typeof RELAY_REFUSALS

/** `cluster/node`. Two members may give a node the same name. */
export type Name = `${string}/${string}`

export function nameOf({ cluster, node }: { readonly cluster: ClusterId; readonly node: NodeId }): Name {
  return `${cluster}/${node}`
}

export const NAMES_MAX = LIMITS.clusters * LIMITS.nodesPerCluster
export const NEWS_BYTES = NAMES_MAX * 132

const name = z.templateLiteral([z.string(), '/', z.string()]).refine((text) => {
  const [cluster, node, ...more] = text.split('/')
  return more.length === 0 && clusterId.safeParse(cluster).success && nodeId.safeParse(node).success
})

const newsSchema = z.discriminatedUnion('t', [
  /** These nodes have a session. The first message names all. */
  z.object({ t: z.literal('here'), names: z.array(name).max(NAMES_MAX) }),
  /** `reset`: its host has closed the session without a word, as after a crash. */
  z.object({ t: z.literal('gone'), name, reset: z.boolean() }),
  /** A node calls this one. */
  z.object({ t: z.literal('call'), ticket: z.string().regex(/^[\w-]{1,64}$/) }),
])
export type News = z.infer<typeof newsSchema>

/** Null for anything else, which a newer relay may send. */
export function readNews(text: string): News | null {
  try {
    return newsSchema.safeParse(JSON.parse(text)).data ?? null
  } catch {
    return null
  }
}
