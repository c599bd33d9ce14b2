/** One attempt at a link: a connection on one way → TLS → certificate check → upgrade request. The upgrade is not requested before the check. */

import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import type { NodeId } from '@baton/shared/base/ids'
import type { ProcessInstance } from '@baton/shared/formats/statements/session-proof'
import type { NodeCertificate } from '@baton/shared/formats/statements/types'
import type { PeerAddress, RefusedLink } from '@baton/shared/wire/peer-links'
import type { ProtocolRange } from '@baton/shared/wire/versions'
import { type ClientOptions, WebSocket } from 'ws'
import { http } from '../../../platform/http/node-http.ts'
import { wholeAnswer } from '../../../platform/http/whole-answer.ts'
import { USER_AGENT } from '../../../platform/program/version.ts'
import type { TlsIdentity } from '../../../platform/sockets/tls-options.ts'
import { diallingContext } from '../../../platform/sockets/tls-options.ts'
import { tlsOver } from '../../../platform/sockets/tls-over.ts'
import { postStatements } from '../handed-statements.ts'
import { type Admission, admitOutbound } from './admission.ts'
import {
  ADDRESS_HEADER,
  DIAL_ONLY_HEADER,
  HANDSHAKE_MS,
  LINK_PATH,
  PACKET_BYTES,
  REVERSE_PATH,
  STATEMENTS_PATH,
  TRIAL,
  TRIAL_HEADER,
} from './constants.ts'
import {
  ATTEMPT_HEADER,
  type Attempt,
  EARLIER_HEADER,
  formatAttempt,
  formatInstance,
  INSTANCE_HEADER,
  instanceIn,
  NO_INSTANCE,
  NO_TWIN_HEADER,
  QUESTION_PATH,
} from './instance.ts'
import type { OpenedSocket } from './link.ts'
import { refusalIn, sendRefusalRequest, whyTheyRefuse } from './refusals.ts'
import { type AgreedProtocol, agreeOn, formatRange, PROTOCOL_HEADER } from './versions.ts'
import { type Way, wayTo } from './way.ts'

export type DialResult = Answered | { readonly result: 'refused'; readonly refused: RefusedLink }

type Answered =
  | { readonly result: 'opened'; readonly opened: OpenedSocket }
  /** ID9, the answer to a question: no twin of this process has a link there. */
  | { readonly result: 'no-twin' }
  /** The link is wanted no more, or the other side only dials and wants none on this way. */
  | { readonly result: 'needless' }
  /** No answer, or the connection was lost. There is nothing to report. `why`: of the way, if that could not be opened. */
  | { readonly result: 'unreachable'; readonly why?: string }

const UNREACHABLE: DialResult = { result: 'unreachable' }

export interface DialOptions {
  readonly node: NodeId
  readonly peer: PeerAddress
  readonly way: Way
  readonly tls: TlsIdentity
  readonly admission: Admission
  readonly protocol: ProtocolRange
  readonly instance: ProcessInstance
  /** RL1: this node accepts no connection of that peer. */
  readonly isDialOnly: boolean
  /** Called after the handshake. Null: the attempt ends there. */
  readonly request: () => LinkRequest | null
  /** Called with what the answer says about the peer. */
  readonly onDialOnly: (isDialOnly: boolean) => void
  /** Aborts the attempt; its result is then `unreachable`. */
  readonly signal: AbortSignal
}

export type LinkRequest =
  | { readonly kind: 'link'; readonly attempt: Attempt }
  /** Only asks whether there is a twin. `ownAddress`: the address statement of this node, for a peer that must dial it (MB40). */
  | { readonly kind: 'question'; readonly ownAddress: string | undefined }

type Target = Pick<DialOptions, 'node' | 'peer' | 'way' | 'tls' | 'admission' | 'signal'>

const ANSWER_BYTES = 65_536

/** Never rejects; ends within `HANDSHAKE_MS`. */
export function dial(options: DialOptions): Promise<DialResult> {
  return onChecked(options, async (socket, certificate): Promise<DialResult> => {
    const request = options.request()
    if (request === null) {
      socket.destroy()
      return { result: 'needless' }
    }
    const upgraded = await upgrade(socket, certificate, request, options)
    return upgraded.result === 'refused' ? refusal(options, upgraded) : upgraded
  })
}

/** Asks a node without a link. Null when it gives no answer. Never rejects; ends within `HANDSHAKE_MS`. */
export async function askPeer(
  target: Omit<Target, 'way'>,
  path: string,
  bytesMax = ANSWER_BYTES,
): Promise<string | null> {
  const answer = await onChecked({ ...target, way: wayTo(target.peer.address) }, (socket) =>
    new Promise<string | null>((resolve) => {
      const read = async (response: IncomingMessage) => {
        resolve(response.statusCode === 200 ? await wholeAnswer(response, bytesMax).catch(() => null) : null)
      }
      http.get({ path, headers: USER_AGENT, createConnection: () => socket }, read).on('error', () => resolve(null))
    }).finally(() => socket.destroy()),
  )
  return typeof answer === 'string' ? answer : null
}

/** MB42: gives notices to a peer that does not know the member of this node. Never rejects; ends within `HANDSHAKE_MS`. */
export async function handOver(target: Target, statements: readonly string[]): Promise<void> {
  await onChecked(target, (socket) =>
    postStatements(socket, STATEMENTS_PATH, statements, target.signal).catch(() => false),
  )
}

function refusal({ node, way }: Target, { reason, why, by }: Pick<RefusedLink, 'reason' | 'why' | 'by'>): DialResult {
  return { result: 'refused', refused: { reason, why, by, direction: 'outbound', address: way.address, node } }
}

/** Connects, checks which node answers, and only then goes on with `use`. */
async function onChecked<Result>(options: Target, use: Use<Result>): Promise<Result | DialResult> {
  const { signal } = options
  if (signal.aborted) return UNREACHABLE
  const attempt = new AbortController()
  const abandon = () => attempt.abort()
  signal.addEventListener('abort', abandon, { once: true })
  const deadline = setTimeout(abandon, HANDSHAKE_MS)
  // A TLS socket inside another one, as through a relay, may never tell that the connection below both has been closed.
  const abandoned = once(attempt.signal, 'abort').then(() => UNREACHABLE)
  try {
    return await Promise.race([abandoned, connectAndCheck({ ...options, signal: attempt.signal }, use)])
  } finally {
    clearTimeout(deadline)
    signal.removeEventListener('abort', abandon)
  }
}

type Use<Result> = (socket: TLSSocket, certificate: NodeCertificate) => Promise<Result>

async function connectAndCheck<Result>(options: Target, use: Use<Result>): Promise<Result | DialResult> {
  const { node, peer, way, admission, signal } = options
  const connection = await way.open(signal).catch((error: Error) => error)
  if (signal.aborted) return UNREACHABLE
  if (connection instanceof Error) return { result: 'unreachable', why: connection.message }
  if (connection.destroyed) return UNREACHABLE
  const socket = beginHandshake(connection, options.tls)
  const tlsProblem = await secured(socket)
  if (tlsProblem !== null)
    return isTlsError(tlsProblem) ? refusal(options, { by: 'us', reason: 'tls', why: tlsProblem.message }) : UNREACHABLE
  const check = await admitOutbound(socket, admission, { node, cluster: peer.cluster })
  if (socket.destroyed || signal.aborted) return UNREACHABLE
  if (!check.ok) {
    sendRefusalRequest(socket, check.reason)
    return refusal(options, { by: 'us', ...check })
  }
  return use(socket, check.value)
}

function beginHandshake(connection: Socket, tls: TlsIdentity): TLSSocket {
  const checks = { rejectUnauthorized: false, checkServerIdentity: () => undefined }
  return tlsOver({ socket: connection, secureContext: diallingContext(tls), ...checks })
}

/** Null when the handshake has succeeded, else the error that ended it. */
function secured(socket: TLSSocket): Promise<NodeJS.ErrnoException | null> {
  return new Promise((resolve) => {
    socket.once('secureConnect', () => resolve(null))
    // This handler is never removed: a TLS alert can arrive after the handshake, because the server checks the client last.
    socket.on('error', (error) => {
      socket.destroy()
      resolve(error)
    })
    socket.once('close', () => resolve(new Error('closed')))
  })
}

type Upgraded = Answered | ({ readonly result: 'refused' } & Pick<RefusedLink, 'reason' | 'by' | 'why'>)

function pathOf(request: LinkRequest, { node, admission }: DialOptions): string {
  if (request.kind === 'question') return QUESTION_PATH
  return admission.self < node ? LINK_PATH : REVERSE_PATH
}

function headersOf(request: LinkRequest, { protocol, instance, isDialOnly }: DialOptions): Record<string, string> {
  const headers = {
    ...USER_AGENT,
    [PROTOCOL_HEADER]: formatRange(protocol),
    [INSTANCE_HEADER]: formatInstance(instance),
    [DIAL_ONLY_HEADER]: isDialOnly ? '1' : undefined,
    ...(request.kind === 'link'
      ? { [ATTEMPT_HEADER]: formatAttempt(request.attempt), [TRIAL_HEADER]: TRIAL }
      : { [ADDRESS_HEADER]: request.ownAddress }),
  }
  return Object.fromEntries(
    Object.entries(headers).flatMap(([name, value]) => (value === undefined ? [] : [[name, value]])),
  )
}

/** What an answer means that is no upgrade. */
function declined({ headers }: IncomingMessage, path: string, { node, protocol, onDialOnly }: DialOptions): Upgraded {
  const reason = refusalIn(headers) ?? 'protocol'
  if (reason === 'wrong-direction') onDialOnly(headers[DIAL_ONLY_HEADER] !== undefined)
  if (path === QUESTION_PATH && headers[NO_TWIN_HEADER] !== undefined) return { result: 'no-twin' }
  if (reason === 'wrong-direction' && headers[DIAL_ONLY_HEADER] !== undefined) return { result: 'needless' }
  if (reason === 'identity-in-use') {
    const earlier = String(headers[EARLIER_HEADER] ?? 'an unknown place')
    return { result: 'refused', reason, by: 'them', why: `another process with this node's key runs at ${earlier}` }
  }
  const spoken = reason === 'protocol' ? agreeOn(protocol, headers, node) : null
  const why = spoken?.ok === false ? spoken.why : whyTheyRefuse(reason)
  return { result: 'refused', reason, by: 'them', why }
}

function upgrade(
  socket: TLSSocket,
  certificate: NodeCertificate,
  request: LinkRequest,
  dialing: DialOptions,
): Promise<Upgraded> {
  const { node, cluster } = certificate
  const { protocol, way, onDialOnly } = dialing
  const path = pathOf(request, dialing)
  return new Promise((resolve) => {
    const options: ClientOptions = {
      // ws uses the checked socket; the URL is only text in the request.
      createConnection: (() => socket) as never,
      perMessageDeflate: false,
      maxPayload: PACKET_BYTES,
      followRedirects: false,
      headers: headersOf(request, dialing),
      // Masking protects proxies from browsers (RFC 6455, section 10.3). Inside TLS there are none, and a zero mask costs nothing.
      generateMask: (mask) => void mask.fill(0),
    }
    const webSocket = new WebSocket(`ws://peer${path}`, options)
    let agreed: AgreedProtocol = { ok: false, why: 'the answer to the upgrade was not read' }
    let theirs: ProcessInstance | null = null
    webSocket.once('upgrade', (response) => {
      theirs = instanceIn(response.headers)
      onDialOnly(response.headers[DIAL_ONLY_HEADER] !== undefined)
      agreed = agreeOn(protocol, response.headers, node)
    })
    webSocket.once('open', () => {
      // No handler is attached yet: frames that came with the answer wait until the link begins.
      webSocket.pause()
      if (!agreed.ok || theirs === null) {
        webSocket.terminate()
        return resolve({ result: 'refused', reason: 'protocol', by: 'us', why: agreed.ok ? NO_INSTANCE : agreed.why })
      }
      const through = way.kind === 'relay' ? { relay: way.address } : {}
      const peer = { node, cluster, certificate, protocol: agreed.protocol, dialed: dialing.peer.address, ...through }
      resolve({ result: 'opened', opened: { peer, instance: theirs, webSocket, socket } })
    })
    webSocket.once('unexpected-response', (_request, response) => {
      resolve(declined(response, path, dialing))
      socket.destroy()
    })
    webSocket.on('error', () => resolve({ result: 'unreachable' }))
    socket.once('close', () => resolve({ result: 'unreachable' }))
  })
}

/** True for a failed TLS handshake, false for a failed connection. */
function isTlsError(error: NodeJS.ErrnoException): boolean {
  return error.code?.startsWith('ERR_SSL_') ?? false
}
