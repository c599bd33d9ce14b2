/** One attempt at a link: TCP → TLS → certificate check → upgrade request. The upgrade is not requested before the check. */
import type { IncomingMessage } from 'node:http'
import { text } from 'node:stream/consumers'
import { connect, type TLSSocket } from 'node:tls'
import type { ProcessInstance } from '@baton/shared/crypto/session-proof'
import type { NodeCertificate } from '@baton/shared/crypto/statement-types'
import type { NodeId } from '@baton/shared/ids'
import type { PeerAddress, RefusedLink } from '@baton/shared/ports/peer-links'
import type { ProtocolRange } from '@baton/shared/protocol/versions'
import { type ClientOptions, WebSocket } from 'ws'
import { parseAddress } from '../../config/address.ts'
import { http } from '../../http/node-http.ts'
import type { TlsIdentity } from '../../identity/load-identity.ts'
import { lookup } from '../../program/name-lookups.ts'
import { type Admission, admitOutbound } from './admission.ts'
import { ADDRESS_HEADER, HANDSHAKE_MS, LINK_PATH, PACKET_BYTES } from './constants.ts'
import {
  EARLIER_HEADER,
  formatInstance,
  INSTANCE_HEADER,
  instanceIn,
  NO_TWIN_HEADER,
  QUESTION_PATH,
} from './instance.ts'
import type { OpenedSocket } from './link.ts'
import { refusalIn, sendRefusalRequest } from './refusals.ts'
import { diallingContext } from './tls-options.ts'
import { type AgreedProtocol, agreeOn, formatRange, PROTOCOL_HEADER } from './versions.ts'

/** `unreachable`: no answer, or the connection was lost. There is nothing to report. */
export type DialResult =
  | { readonly result: 'opened'; readonly opened: OpenedSocket }
  | { readonly result: 'refused'; readonly refused: RefusedLink }
  /** ID9, the answer to a question: no twin of this process has a link there. */
  | { readonly result: 'no-twin' }
  | { readonly result: 'unreachable' }

const UNREACHABLE: DialResult = { result: 'unreachable' }

export interface DialOptions {
  readonly node: NodeId
  readonly peer: PeerAddress
  readonly tls: TlsIdentity
  readonly admission: Admission
  readonly protocol: ProtocolRange
  /** Null: nothing is sent about the process (ID9). */
  readonly instance: ProcessInstance | null
  /** Only asks whether there is a twin, and wants no link. */
  readonly asks?: boolean
  /** MB40: the address statement of this node, for a peer that must dial it. */
  readonly ownAddress?: string | undefined
  /** Aborts the attempt; its result is then `unreachable`. */
  readonly signal: AbortSignal
}

type Target = Pick<DialOptions, 'node' | 'peer' | 'tls' | 'admission' | 'signal'>

const ANSWER_BYTES = 65_536

/** Never rejects; ends within `HANDSHAKE_MS`. */
export function dial(options: DialOptions): Promise<DialResult> {
  return onChecked(options, async (socket, certificate) => {
    const upgraded = await upgrade(socket, certificate, options)
    return upgraded.result === 'refused' ? refusal(options, upgraded) : upgraded
  })
}

/** Asks a node without a link. Null when it gives no answer, as an older node does. Never rejects; ends within `HANDSHAKE_MS`. */
export async function askPeer(target: Target, path: string): Promise<string | null> {
  const answer = await onChecked(target, (socket) =>
    new Promise<string | null>((resolve) => {
      const read = async (response: IncomingMessage) => {
        const isGood = response.statusCode === 200 && Number(response.headers['content-length']) <= ANSWER_BYTES
        resolve(isGood ? await text(response).catch(() => null) : null)
      }
      http.get({ path, createConnection: () => socket }, read).on('error', () => resolve(null))
    }).finally(() => socket.destroy()),
  )
  return typeof answer === 'string' ? answer : null
}

function refusal({ node, peer }: Target, { reason, why, by }: Pick<RefusedLink, 'reason' | 'why' | 'by'>): DialResult {
  return { result: 'refused', refused: { reason, why, by, direction: 'outbound', address: peer.address, node } }
}

/** Connects, checks which node answers, and only then goes on with `use`. */
async function onChecked<Result>(
  options: Target,
  use: (socket: TLSSocket, certificate: NodeCertificate) => Promise<Result>,
): Promise<Result | DialResult> {
  const { node, peer, admission, signal } = options
  const target = parseAddress(peer.address)
  if (target === null || signal.aborted) return UNREACHABLE
  const socket = connect({
    secureContext: diallingContext(options.tls),
    host: target.host,
    port: target.port,
    lookup,
    rejectUnauthorized: false,
    checkServerIdentity: () => undefined,
  })
  const abandon = () => socket.destroy()
  signal.addEventListener('abort', abandon, { once: true })
  const deadline = setTimeout(abandon, HANDSHAKE_MS)
  try {
    const tlsProblem = await secured(socket)
    if (tlsProblem !== null)
      return isTlsError(tlsProblem)
        ? refusal(options, { by: 'us', reason: 'tls', why: tlsProblem.message })
        : UNREACHABLE
    const check = await admitOutbound(socket, admission, { node, cluster: peer.cluster })
    if (socket.destroyed) return UNREACHABLE
    if (!check.ok) {
      sendRefusalRequest(socket, check.reason)
      return refusal(options, { by: 'us', ...check })
    }
    return await use(socket, check.value)
  } finally {
    clearTimeout(deadline)
    signal.removeEventListener('abort', abandon)
  }
}

/** Null when the handshake has succeeded, else the error that ended it. */
function secured(socket: TLSSocket): Promise<NodeJS.ErrnoException | null> {
  return new Promise((resolve) => {
    socket.setNoDelay(true)
    socket.once('secureConnect', () => resolve(null))
    // This handler is never removed: a TLS alert can arrive after the handshake, because the server checks the client last.
    socket.on('error', (error) => {
      socket.destroy()
      resolve(error)
    })
    socket.once('close', () => resolve(new Error('closed')))
  })
}

type Upgraded =
  | { readonly result: 'opened'; readonly opened: OpenedSocket }
  | ({ readonly result: 'refused' } & Pick<RefusedLink, 'reason' | 'by' | 'why'>)
  | { readonly result: 'no-twin' }
  | { readonly result: 'unreachable' }

function upgrade(
  socket: TLSSocket,
  certificate: NodeCertificate,
  { protocol, instance, asks = false, ownAddress, peer: { address: dialed } }: DialOptions,
): Promise<Upgraded> {
  const { node, cluster } = certificate
  return new Promise((resolve) => {
    const options: ClientOptions = {
      // ws uses the checked socket; the URL is only text in the request.
      createConnection: (() => socket) as never,
      perMessageDeflate: false,
      maxPayload: PACKET_BYTES,
      followRedirects: false,
      headers: {
        [PROTOCOL_HEADER]: formatRange(protocol),
        ...(instance === null ? {} : { [INSTANCE_HEADER]: formatInstance(instance) }),
        ...(ownAddress === undefined ? {} : { [ADDRESS_HEADER]: ownAddress }),
      },
      // Masking protects proxies from browsers (RFC 6455, section 10.3). Inside TLS there are none, and a zero mask costs nothing.
      generateMask: (mask) => void mask.fill(0),
    }
    const webSocket = new WebSocket(`ws://peer${asks ? QUESTION_PATH : LINK_PATH}`, options)
    let agreed: AgreedProtocol = { ok: false, why: 'the answer to the upgrade was not read' }
    let theirs: ProcessInstance | null = null
    webSocket.once('upgrade', (response) => {
      theirs = instanceIn(response.headers)
      agreed = agreeOn(protocol, response.headers, node)
    })
    webSocket.once('open', () => {
      // No handler is attached yet: frames that came with the answer wait until the link begins.
      webSocket.pause()
      if (!agreed.ok) {
        webSocket.terminate()
        return resolve({ result: 'refused', reason: 'protocol', by: 'us', why: agreed.why })
      }
      const peer = { node, cluster, certificate, protocol: agreed.protocol, dialed }
      resolve({ result: 'opened', opened: { peer, instance: theirs, webSocket, socket } })
    })
    webSocket.once('unexpected-response', (_request, response) => {
      const { headers } = response
      const reason = refusalIn(headers) ?? 'protocol'
      const spoken = reason === 'protocol' ? agreeOn(protocol, headers, node) : null
      const why = spoken?.ok === false ? spoken.why : 'it does not accept the certificate of this node'
      if (asks && headers[NO_TWIN_HEADER] !== undefined) resolve({ result: 'no-twin' })
      else if (reason === 'identity-in-use') {
        const earlier = String(headers[EARLIER_HEADER] ?? 'an unknown place')
        resolve({
          result: 'refused',
          reason,
          by: 'them',
          why: `another process with this node's key runs at ${earlier}`,
        })
      } else resolve({ result: 'refused', reason, by: 'them', why })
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
