/** RG2, RC3: a fallback excuses a contradiction, so it must be the last resort. A cluster that may sign alone for an engine has none unless it is the only member, and recovers only on an operator's word. */

import type { ClusterId, NodeId } from '@baton/shared/base/ids'
import type { RegistryInput, RegistryStep } from '@baton/shared/core/mastership/registry/messages'
import type { Registry } from '@baton/shared/core/mastership/registry/types'
import type { NodeStep } from '@baton/shared/core/node/current-step'
import type { NodeInput } from '@baton/shared/core/node/io'
import type { NodeState } from '@baton/shared/core/node/state'
import type { Host } from '../host.ts'
import type { Scene } from './scene.ts'
import { seatsAt } from './voters.ts'

/** The clock of a node may run this much faster than true time. */
const CLOCK_RATE_MAX = 1.01

export class Fallbacks {
  readonly #scene: Scene
  /** When each host last began a recovery, or executed a block in one. */
  readonly #movedAt = new Map<Host, number>()
  /** The open links of each process, with the cluster at the other end. */
  readonly #links = new Map<Host, Map<NodeId, ClusterId>>()

  constructor(scene: Scene) {
    this.#scene = scene
  }

  began(host: Host): void {
    this.#links.set(host, new Map())
  }

  stepped(host: Host, before: NodeState, input: NodeInput, { state, send }: NodeStep): void {
    if (input.kind === 'link' && input.up) this.#links.get(host)?.set(input.peer, input.cluster)
    if (input.kind === 'link' && !input.up) this.#links.get(host)?.delete(input.peer)
    if (state.recovery === null) return
    if (before.recovery === null || state.chain.tip.height > before.chain.tip.height) {
      this.#movedAt.set(host, this.#scene.now())
    }
    const fallsBack = send.some((one) => one.kind === 'recovered' && one.by.kind === 'log' && one.by.missing)
    const wrong = fallsBack ? this.#objection(host, state) : null
    if (wrong !== null) this.#scene.breach('RC3 a fallback is the last resort', `${host.node} falls back, ${wrong}`)
  }

  registryStepped(before: Registry, input: RegistryInput, { write }: RegistryStep): void {
    if (input.kind !== 'claim' || input.claim.evidence.kind === 'lost') return
    if (before.status !== 'founded' || before.recovery !== null || before.fenced !== null) return
    const { node } = input.claim
    const recovers = write.some((one) => one.kind === 'grant' && one.grant.recovering)
    if (!recovers || !maySignAlone(this.#scene.hosts.get(node)!.state)) return
    this.#scene.breach('RG2 a signer recovers only when an operator says so', `${node} is granted as recovering`)
  }

  #objection(host: Host, state: NodeState): string | null {
    const { config, chain } = state
    const isOnlyMember = seatsAt(this.#scene.voters.series, chain.tip.height + 1).present.length === 1
    if (maySignAlone(state) && !isOnlyMember) return 'but its cluster signs for an engine'
    const stillMs = this.#scene.now() - (this.#movedAt.get(host) ?? 0)
    if (stillMs * CLOCK_RATE_MAX < config.election.recoverAfterMs) {
      return `but its chain has stood still for only ${stillMs.toFixed(0)} ms`
    }
    const reached = new Set([host.cluster, ...(this.#links.get(host)?.values() ?? [])])
    const isQuorum = this.#scene.voters.areQuorum(reached, chain.tip.height + 1)
    return isQuorum ? null : `but has links to only ${reached.size - 1} other clusters`
  }
}

function maySignAlone({ config, guard }: NodeState): boolean {
  return config.signs === true && guard.policy.durability !== 'required'
}
