/**
 * Sends messages in the order of the decisions. Signing a new grant is asynchronous, so later messages wait for it. The
 * platform holds back each message until the writes before it are durable (RG7).
 */
import { unreachable } from '@baton/shared/base/assert'
import type { Outcome, RegistrySend, RequestRef } from '@baton/shared/core/mastership/registry/messages'
import type { Registry } from '@baton/shared/core/mastership/registry/types'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import type { FromAuthority } from '@baton/shared/wire/control'
import type { RequestAnswer } from '../../authority-api.ts'
import { CLOSE, type Sockets } from '../sessions/sockets.ts'
import type { Credentials } from './credentials.ts'
import type { Taken } from './decider.ts'

/** Messages that contain the registry state, and so the signed grant. */
const SHOWS_STATE: { readonly [Name in RegistrySend['kind']]: boolean } = {
  reply: true,
  broadcast: true,
  state: true,
  heard: false,
  wantReport: false,
  wantShown: false,
  sessionClosed: false,
  closeSession: false,
  directory: false,
}

export class Outbox {
  readonly #sockets: Sockets
  readonly #credentials: Credentials
  readonly #onGrant: () => void
  /** HTTP requests that wait for their answer, by channel. */
  readonly #waiting = new Map<string, (answer: RequestAnswer) => void>()
  #last: Promise<void> = Promise.resolve()

  constructor(sockets: Sockets, credentials: Credentials, onGrant: () => void) {
    this.#sockets = sockets
    this.#credentials = credentials
    this.#onGrant = onGrant
  }

  /** Resolves with the answer for this channel. */
  answerTo(channel: string): Promise<RequestAnswer> {
    return new Promise((resolve) => this.#waiting.set(channel, resolve))
  }

  /** @param welcome runs before the sends, because the welcome must be the first message of a session */
  deliver(taken: Taken, welcome?: (view: RegistryView | null) => void): Promise<void> {
    const { registry } = taken
    const shown = welcome !== undefined || taken.sends.some((send) => SHOWS_STATE[send.kind])
    this.#last = this.#last
      .then(async () => {
        const view = shown && registry.status === 'founded' ? await this.#credentials.view(registry) : null
        welcome?.(view)
        for (const send of taken.sends) {
          if (send.kind === 'wantShown') await this.#wantShown(send)
          else this.#say(send, registry, view)
        }
      })
      .catch((error) => console.error('messages of a decision could not be sent', error))
    return this.#last
  }

  async #wantShown({ session, offer }: Extract<RegistrySend, { kind: 'wantShown' }>): Promise<void> {
    this.#sockets.send(session, { t: 'wantShown', offer: offer && (await this.#credentials.offer(offer)) })
  }

  #say(send: Exclude<RegistrySend, { kind: 'wantShown' }>, registry: Registry, view: RegistryView | null): void {
    switch (send.kind) {
      case 'reply':
        this.#reply(send.to, send.outcome, view)
        break
      case 'broadcast':
        if (view !== null) this.#sockets.broadcast({ t: 'state', state: view })
        break
      case 'state':
        if (view !== null) this.#sockets.send(send.session, { t: 'state', state: view })
        break
      case 'heard':
        if (registry.status === 'absent') break
        this.#sockets.send(send.session, {
          t: 'heard',
          report: send.report,
          version: registry.version,
          claimAfterMs: send.claimAfterMs ?? 0,
          frozen: send.frozen,
        })
        break
      case 'wantReport':
        this.#sockets.send(send.session, { t: 'wantReport' })
        break
      case 'sessionClosed':
        this.#sockets.broadcast({ t: 'sessionClosed', node: send.node })
        break
      case 'closeSession':
        this.#sockets.close(send.session, CLOSE.superseded, 'replaced by a newer session of this node')
        break
      case 'directory':
        this.#onGrant()
        break
      default:
        unreachable(send)
    }
  }

  #reply(to: RequestRef, outcome: Outcome, view: RegistryView | null): void {
    const waiting = this.#waiting.get(to.channel)
    if (waiting !== undefined) {
      this.#waiting.delete(to.channel)
      waiting(answerOf(outcome, view))
    } else this.#sockets.send(to.channel, replyOf(to.request, outcome, view))
  }
}

export function answerOf(outcome: Outcome, view: RegistryView | null): RequestAnswer {
  return outcome.ok ? { ok: true, state: view } : { ...outcome, state: view }
}

export function replyOf(request: number, outcome: Outcome, view: RegistryView | null): FromAuthority {
  const answer = answerOf(outcome, view)
  if (!answer.ok) return { t: 'reply', request, ...answer }
  const { state } = answer
  if (state === null) throw new Error('a request was accepted without a registry state')
  return { t: 'reply', request, ok: true, state }
}
