/**
 * The WebSockets of an authority. They outlive the object's memory (hibernation), so each socket's state is in its
 * attachment. The maps here are rebuilt from the attachments.
 */

import { Crowd } from '@baton/shared/base/crowd'
import type { NodeId, UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { ProcessInstance } from '@baton/shared/formats/statements/session-proof'
import type { FromAuthority } from '@baton/shared/wire/control'

/** The platform allows at most 2 KB. */
export type Attachment =
  /** Waits for the answer to the challenge, which is valid once and until `expiresAt`. */
  | {
      readonly phase: 'challenged'
      readonly id: string
      readonly source: string
      readonly challenge: string
      readonly expiresAt: UnixMs
    }
  /** The challenge was answered, and the proof is being verified. */
  | { readonly phase: 'proving'; readonly id: string; readonly source: string; readonly expiresAt: UnixMs }
  | {
      readonly phase: 'open'
      readonly id: string
      readonly node: NodeId
      readonly openedAt: UnixMs
      /** The agreed version of the control protocol. */
      readonly protocol: number
      /** RG8: the node has sent `shown`, which it may do once unasked. */
      readonly shown: boolean
      /** ID9: the process of the node, and its source address. */
      readonly instance: ProcessInstance
      readonly source: string
      /** RG14: the one that the session has answered. A probe names it. */
      readonly challenge: string
    }

export const CLOSE = {
  normal: 1000,
  refused: 4403,
  superseded: 4409,
  tooLarge: 1009,
  overloaded: 4429,
} as const

/** Codes that only report a close without a code, a broken connection or a failed TLS handshake. They must not be sent (RFC 6455, 7.4.1). */
const NEVER_SENT: readonly number[] = [1005, 1006, 1015]

export class Sockets {
  readonly #context: DurableObjectState
  readonly #byId = new Map<string, WebSocket>()
  /** Sockets that have not answered their challenge. */
  readonly #challenged = new Crowd<string>()
  /** Sessions that were sent their welcome, which must be the first message. */
  readonly #welcomed = new Set<string>()
  #gone: (id: string) => void = () => undefined

  constructor(context: DurableObjectState) {
    this.#context = context
    // A socket closed here stays in the platform's list until the other side has answered. A dead host never does.
    const alive = context.getWebSockets().filter(({ readyState }) => readyState === WebSocket.OPEN)
    const challenged: Extract<Attachment, { phase: 'challenged' }>[] = []
    for (const socket of alive) {
      const attachment = attachmentOf(socket)
      this.#byId.set(attachment.id, socket)
      if (attachment.phase === 'open') this.#welcomed.add(attachment.id)
      if (attachment.phase === 'challenged') challenged.push(attachment)
    }
    challenged.sort((a, b) => a.expiresAt - b.expiresAt)
    for (const { id, source } of challenged) this.#challenged.add(id, source)
  }

  /** Open sessions, oldest first. When the object starts, these are the sessions that outlived its memory. */
  open(): readonly Extract<Attachment, { phase: 'open' }>[] {
    const open = [...this.#byId.values()].map(attachmentOf).filter((attachment) => attachment.phase === 'open')
    return open.sort((a, b) => a.openedAt - b.openedAt)
  }

  /**
   * The socket to close before a new one is accepted, or null: when too many challenges are unanswered, the oldest of the address with the most.
   * Sessions of admitted nodes do not count, so strangers cannot displace them.
   */
  crowdedOutBy(source: string): WebSocket | null {
    if (this.#challenged.size < LIMITS.controlStrangers) return null
    const oldest = this.#challenged.givesWay(source)
    return (oldest !== undefined && this.#byId.get(oldest)) || null
  }

  has(socket: WebSocket): boolean {
    return this.#byId.get(attachmentOf(socket).id) === socket
  }

  accept(socket: WebSocket, attachment: Extract<Attachment, { phase: 'challenged' }>): void {
    this.#context.acceptWebSocket(socket)
    socket.serializeAttachment(attachment)
    this.#byId.set(attachment.id, socket)
    this.#challenged.add(attachment.id, attachment.source)
  }

  /** Stores the next phase of a socket. */
  keep(socket: WebSocket, attachment: Exclude<Attachment, { phase: 'challenged' }>): void {
    socket.serializeAttachment(attachment)
    this.#challenged.delete(attachment.id)
  }

  /** Sends the welcome. From then on the session receives broadcasts. */
  welcome(id: string, message: FromAuthority): void {
    this.#welcomed.add(id)
    this.send(id, message)
  }

  send(id: string, message: FromAuthority): void {
    const socket = this.#byId.get(id)
    if (socket !== undefined) trySend(socket, JSON.stringify(message))
  }

  broadcast(message: FromAuthority): void {
    const text = JSON.stringify(message)
    for (const id of this.#welcomed) {
      const socket = this.#byId.get(id)
      if (socket !== undefined) trySend(socket, text)
    }
  }

  close(id: string, code: number, reason: string): void {
    const socket = this.#byId.get(id)
    if (socket !== undefined) this.closeSocket(socket, code, reason)
  }

  /** Also answers a close by the other side. A socket that is already gone is not an error. */
  closeSocket(socket: WebSocket, code: number, reason: string): void {
    this.forget(socket)
    try {
      socket.close(isSendable(code) ? code : CLOSE.normal, reason)
    } catch {}
  }

  forget(socket: WebSocket): void {
    const { id } = attachmentOf(socket)
    this.#byId.delete(id)
    this.#challenged.delete(id)
    this.#welcomed.delete(id)
    this.#gone(id)
  }

  /** Registers a callback for the end of each session. */
  onGone(gone: (id: string) => void): void {
    this.#gone = gone
  }

  /** Passes sockets with an overdue handshake to `expired`. Returns when the next one is due, or null. */
  expire(now: number, expired: (socket: WebSocket) => void): number | null {
    let next: number | null = null
    for (const socket of [...this.#byId.values()]) {
      const attachment = attachmentOf(socket)
      if (attachment.phase === 'open') continue
      if (attachment.expiresAt <= now) expired(socket)
      else next = Math.min(next ?? attachment.expiresAt, attachment.expiresAt)
    }
    return next
  }
}

export function attachmentOf(socket: WebSocket): Attachment {
  return socket.deserializeAttachment() as Attachment
}

function isSendable(code: number): boolean {
  return !NEVER_SENT.includes(code)
}

/** Ignores a dead socket: `webSocketClose` or `webSocketError` reports it. */
function trySend(socket: WebSocket, text: string): void {
  try {
    socket.send(text)
  } catch {}
}
