/** PO4: what the arbiter has recorded of a stricter policy holds for every later master, whatever that master knows. */

import { type ClusterId, formatToken } from '@baton/shared/base/ids'
import type { RegistryStep } from '@baton/shared/core/mastership/registry/messages'
import type { Registry } from '@baton/shared/core/mastership/registry/types'
import type { NodeStep } from '@baton/shared/core/node/current-step'
import type { NodeState } from '@baton/shared/core/node/state'
import type { Host } from '../host.ts'
import type { Scene } from './scene.ts'

export class StricterPolicies {
  readonly #scene: Scene
  /** By cluster and token: the number of the `required` policy under which it was granted. */
  readonly #requiredBy = new Map<string, number>()

  constructor(scene: Scene) {
    this.#scene = scene
  }

  registryStepped(cluster: ClusterId, before: Registry, { write, events }: RegistryStep): void {
    if (before.status !== 'founded') return
    const { policy, policyChange } = before
    if (policy.recovery === 'operator' && events.some(({ event }) => event === 'recovery-fallback')) {
      this.#scene.breach('PO4 a stricter policy outlasts a switch', `${cluster} falls back without an operator`)
    }
    if (policyChange === undefined || policy.durability !== 'required') return
    for (const one of write) {
      if (one.kind === 'grant') this.#requiredBy.set(`${cluster} ${formatToken(one.grant)}`, policyChange.sequence)
    }
  }

  stepped(host: Host, { guard: { role: was } }: NodeState, { state: { guard, config } }: NodeStep): void {
    const { role, token } = guard
    if (role.kind !== 'leading' || was.kind !== 'leading' || role.held <= was.held) return
    if (role.required.syncSet.length > 1) return
    const required = this.#requiredBy.get(`${host.cluster} ${formatToken(token)}`)
    if (required === undefined || (config.election.change?.sequence ?? 0) > required) return
    const what = `${host.node} holds an entry alone, but was granted under policy ${required}, which requires a standby`
    this.#scene.breach('PO4 a stricter policy outlasts a switch', what)
  }
}
