/** EL9: when a master asks to go home. */

import { isLeading } from '@baton/shared/core/node/state'
import type { Host } from '../host.ts'
import type { Scene } from './scene.ts'

/** A wait has five slots, and a cluster asks in the first half of its slot. */
const APART_SHARE = 0.1

export class Homecomings {
  readonly #scene: Scene
  /** The last look of each process that did not find it leading, or its first look. */
  readonly #followedAt = new Map<Host, { readonly life: number; readonly at: number }>()
  readonly #requests: { readonly host: Host; readonly wall: number; readonly changes: number }[] = []

  constructor(scene: Scene) {
    this.#scene = scene
  }

  looks(host: Host): void {
    if (isLeading(host.state) && this.#followedAt.get(host)?.life === host.life) return
    this.#followedAt.set(host, { life: host.life, at: host.clock.now() })
  }

  asks(host: Host, afterMs: number): void {
    const { breach } = this.#scene
    const ledMs = host.clock.now() - this.#followedAt.get(host)!.at
    if (ledMs < afterMs) breach('EL9 a master waits before it goes home', `${host.node} asks after ${ledMs} ms`)
    const request = { host, wall: host.clock.wall(), changes: host.state.chain.members.changes.length }
    // The slots go by each master's own clock and list of members.
    for (const { host: other, wall, changes } of this.#requests) {
      const isNear = changes === request.changes && Math.abs(wall - request.wall) < APART_SHARE * afterMs
      if (isNear && other.cluster !== host.cluster) {
        breach(
          'EL9 one cluster at a time goes home',
          `${host.node} asks at ${request.wall}, and ${other.node} at ${wall}`,
        )
      }
    }
    this.#requests.push(request)
  }
}
