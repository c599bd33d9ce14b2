/** PL4: a master that has taken over from a well one, at that one's wish, is replaced at its first error. */
import type { ClusterId, UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { heirOf } from '@baton/shared/core/mastership/registry/grants/switchover'
import type { RegistryInput, RegistryStep } from '@baton/shared/core/mastership/registry/messages'
import type { RegistryState } from '@baton/shared/core/mastership/registry/types'
import type { Scene } from './scene.ts'

export class Trials {
  readonly #scene: Scene
  readonly #wishes = new Map<ClusterId, Extract<RegistryInput, { kind: 'switchover' }> & { readonly at: number }>()

  constructor(scene: Scene) {
    this.#scene = scene
  }

  stepped(cluster: ClusterId, { registry, hearing }: RegistryState, input: RegistryInput, step: RegistryStep): void {
    const after = step.state.registry
    if (registry.status !== 'founded' || after.status !== 'founded' || step.rejected !== undefined) return
    const wallClock = this.#scene.authorities.get(cluster)!.clock.wall() as UnixMs
    if (input.kind === 'switchover' && after !== registry) this.#wishes.set(cluster, { ...input, at: wallClock })
    if (step.events.some(({ event }) => event === 'master-failed' || event === 'ordered')) this.#wishes.delete(cluster)
    const wish = this.#wishes.get(cluster)
    if (input.kind !== 'masterError' || !input.couldDoBetter || input.node !== wish?.node) return
    const isWished = registry.generation === wish.token.generation && registry.epoch === wish.token.epoch + 1
    if (!isWished || registry.master !== wish.to || wallClock - wish.at >= LIMITS.trialMs) return
    if (after.switchover?.due === true || 'code' in heirOf(registry, hearing, input.node, wallClock, true)) return
    this.#scene.breach('PL4 a move that made things worse is undone', `${wish.to} stays after ${input.error}`)
  }
}
