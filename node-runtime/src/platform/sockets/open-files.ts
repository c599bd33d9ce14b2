/** LM2: divides the files that the host lets this process open. Connections that anybody can make get only what the process does not need itself. */
import { LIMITS } from '@baton/shared/base/limits'

export interface NodeFiles {
  /** Null: the host has no limit, or does not tell it. */
  readonly limit: number | null
  /** Connections to the API, and connections to the peer port that are not links yet. */
  readonly clients: number
  readonly strangers: number
  /** What an operator must know if the limit is too low for the usual numbers; else null. */
  readonly warning: string | null
}

/** Databases, threads, pipes of an engine, the session, and requests to the control plane and the webhook. */
const OWN_FILES = 96
/** A link, and a probe or a question beside it. */
const FILES_PER_PEER = 3
/** Of the other files, at least this part is kept for peers, because more of them may join. */
const PEERS_PART = 1 / 5
/** With fewer connections a port would be of no use. */
const CONNECTIONS_MIN = 8
const ENTRANCE_CONNECTIONS_MAX = 8_192
const RELAY_STREAMS_MAX = 8_192
const RAISE = 'raise it to 65536: LimitNOFILE= of systemd, --ulimit nofile= of Docker, or ulimit -n'

let known: number | null | undefined

/** Node has raised the soft limit to the hard one when it started. */
function openFilesLimit(): number | null {
  if (known !== undefined) return known
  // Otherwise the report looks up a name for each socket.
  Object.assign(process.report, { excludeNetwork: true })
  const { userLimits } = process.report.getReport() as { userLimits?: { open_files?: { soft: number | 'unlimited' } } }
  const soft = userLimits?.open_files?.soft
  known = typeof soft === 'number' ? soft : null
  return known
}

export function nodeFiles({ peers }: { readonly peers: readonly unknown[] }, limit = openFilesLimit()): NodeFiles {
  const shared = (limit ?? Number.MAX_SAFE_INTEGER) - OWN_FILES
  const left = shared - Math.max(FILES_PER_PEER * peers.length, shared * PEERS_PART)
  const clients = within((2 * left) / 3, LIMITS.apiConnections)
  const strangers = within(left / 3, STRANGERS_MAX)
  const effect =
    clients + strangers > left
      ? `that is too few for its database and its ${peers.length} peers, and the node can fail`
      : `so it accepts ${clients} connections of clients, not ${LIMITS.apiConnections}`
  const warning = clients < LIMITS.apiConnections ? `this node may open only ${limit} files, ${effect}: ${RAISE}` : null
  return { limit, clients, strangers, warning }
}

/** The connections that an own control plane accepts. workerd has the same limit: it takes two files for each, and a third of the files is left for its databases. */
export function entranceFiles(limit = openFilesLimit()): {
  readonly connections: number
  readonly warning: string | null
} {
  const connections = within(((limit ?? Number.MAX_SAFE_INTEGER) - OWN_FILES) / 3, ENTRANCE_CONNECTIONS_MAX)
  const warning = `the control plane may open only ${limit} files, so it accepts ${connections} connections, not ${ENTRANCE_CONNECTIONS_MAX}: ${RAISE}`
  return { connections, warning: connections < ENTRANCE_CONNECTIONS_MAX ? warning : null }
}

/** The connections that a relay accepts: those that have not proved who they are, and streams, which have two each. */
export function relayFiles(limit = openFilesLimit()): {
  readonly strangers: number
  readonly streams: number
  readonly warning: string | null
} {
  const shared = (limit ?? Number.MAX_SAFE_INTEGER) - OWN_FILES
  const strangers = within(shared / 4, STRANGERS_MAX)
  // A third of the rest is left for sessions.
  const streams = within((shared - strangers) / 3, RELAY_STREAMS_MAX)
  const warning = `this relay may open only ${limit} files, so it carries ${streams} streams, not ${RELAY_STREAMS_MAX}: ${RAISE}`
  return { strangers, streams, warning: streams < RELAY_STREAMS_MAX ? warning : null }
}

function within(files: number, most: number): number {
  return Math.min(most, Math.max(CONNECTIONS_MIN, Math.floor(files)))
}

/**
 * Connections to the peer port that are not links yet. A host makes only some hundred handshakes in a second, so a connection that completes its
 * handshake quickly keeps its place.
 */
export const STRANGERS_MAX = 1_024
