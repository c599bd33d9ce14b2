/**
 * Opens a session step by step. Each step is a message that may be lost, delayed or duplicated, and either end may be
 * gone when it arrives. As in the driver, the host abandons an attempt after a timeout and starts another one.
 */
import type { NodeId } from '@baton/shared/base/ids'
import { knowsGrant } from '@baton/shared/core/node/restart/registry-memory'
import type { WorldAuthority } from './authority.ts'
import type { Host } from './host.ts'
import type { Schedule } from './schedule.ts'
import { registrationOf } from './statements.ts'

/** `challenge` and `welcome` go to the host, `hello` to the authority. */
export type SessionStep = 'challenge' | 'hello' | 'welcome'

/**
 * `lost`: the connection breaks and the host notices. `silent`: the message is lost, and the host notices only at the
 * timeout. `late`: it arrives after the host has abandoned the attempt. `twice`: it arrives, and a copy arrives later.
 */
export type Mishap = 'lost' | 'silent' | 'late' | 'twice'
export type Mishaps = (host: Host, step: SessionStep) => Mishap | null

export interface HandshakePorts {
  readonly schedule: Schedule
  readonly authorityOf: (session: string) => WorldAuthority
  /** The other nodes of the cluster in the configuration of this host. */
  readonly peersOf: (host: Host) => readonly NodeId[]
  readonly mishaps: () => Mishaps | undefined
  /** Both directions of a session keep their order. */
  readonly toHost: (session: string, arrive: () => void) => void
  readonly toAuthority: (session: string, arrive: () => void) => void
  readonly hearsFrom: (host: Host) => boolean
  readonly reaches: (host: Host) => boolean
  readonly welcomed: (host: Host, session: string, view: ReturnType<WorldAuthority['view']>) => void
  /** The host's connection broke: it reconnects. */
  readonly broke: (host: Host, session: string) => void
}

/** Timeout from the connection to the welcome, as in the driver. */
const HANDSHAKE_MS = 5_000

export class Handshakes {
  readonly #ports: HandshakePorts
  readonly #attempts = new Map<Host, string>()

  constructor(ports: HandshakePorts) {
    this.#ports = ports
  }

  /** The session that this host is opening, or null. */
  of(host: Host): string | null {
    return this.#attempts.get(host) ?? null
  }

  begin(host: Host, session: string): void {
    const { schedule, toHost, reaches } = this.#ports
    this.#attempts.set(host, session)
    schedule.after(HANDSHAKE_MS, () => this.#break(host, session))
    this.#say(host, session, 'challenge', toHost, () => {
      if (this.of(host) === session && reaches(host)) host.feed({ kind: 'challenged', challenge: challengeOf(session) })
    })
  }

  /** The node has stored the challenge. */
  answer(host: Host, challenge: string): void {
    const session = this.of(host)
    if (session === null || challengeOf(session) !== challenge) return
    const { toAuthority, toHost, hearsFrom, reaches, authorityOf, welcomed } = this.#ports
    const authority = authorityOf(session)
    const hasGrant = knowsGrant(host.state)
    // RG2: only the first process of a new host finds the file of the first start.
    const firstNodes = host.life === 1 ? [] : this.#ports.peersOf(host)
    let greeted = false
    this.#say(host, session, 'hello', toAuthority, () => {
      // An answer is accepted once (ID5).
      if (greeted || !hearsFrom(host) || authority.revoked.has(host.node)) return
      greeted = true
      authority.sessions.set(session, host.node)
      authority.input({ kind: 'memberSeen', nonce: challenge, member: registrationOf(host), hasGrant, firstNodes })
      authority.input({ kind: 'sessionOpened', node: host.node, session })
      const view = authority.view()
      this.#say(host, session, 'welcome', toHost, () => {
        if (this.of(host) !== session || !reaches(host)) return
        this.#attempts.delete(host)
        welcomed(host, session, view)
      })
    })
  }

  /** The host abandons its attempt. Returns false when there was none. */
  end(host: Host): boolean {
    return this.#attempts.delete(host)
  }

  #break(host: Host, session: string): void {
    if (this.of(host) !== session) return
    this.#attempts.delete(host)
    this.#ports.broke(host, session)
  }

  #say(host: Host, session: string, step: SessionStep, way: HandshakePorts['toHost'], arrive: () => void): void {
    const { schedule, mishaps } = this.#ports
    const mishap = mishaps()?.(host, step) ?? null
    switch (mishap) {
      case 'lost':
        way(session, () => this.#break(host, session))
        return
      case 'silent':
        return
      case 'late':
        schedule.after(HANDSHAKE_MS + 1, arrive)
        return
      case 'twice':
        way(session, arrive)
        schedule.after(HANDSHAKE_MS / 10, arrive)
        return
      case null:
        way(session, arrive)
        return
    }
  }
}

function challengeOf(session: string): string {
  return `challenge-${session}`
}
