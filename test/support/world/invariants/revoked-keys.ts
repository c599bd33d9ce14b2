/** ID8: a node with a revoked key gets no grant and sends no claim, and nodes that know of the revocation do not support it. */

import { type ClusterId, formatToken, type NodeId } from '@baton/shared/base/ids'
import type { RegistryInput, RegistryStep } from '@baton/shared/core/mastership/registry/messages'
import type { RegistryState } from '@baton/shared/core/mastership/registry/types'
import type { NodeStep } from '@baton/shared/core/node/current-step'
import type { NodeInput } from '@baton/shared/core/node/io'
import type { NodeState } from '@baton/shared/core/node/state'
import type { PeerMessage } from '@baton/shared/formats/peer-messages'
import type { Host } from '../host.ts'
import type { Scene } from './scene.ts'

const NOBODY: ReadonlySet<NodeId> = new Set()

export class RevokedKeys {
  readonly #scene: Scene
  /** The revocations that the running process was told about, whatever its machine did with them. */
  readonly #told = new Map<Host, ReadonlySet<NodeId>>()

  constructor(scene: Scene) {
    this.#scene = scene
  }

  began(host: Host): void {
    this.#told.delete(host)
  }

  stepped(host: Host, before: NodeState, input: NodeInput, { send }: NodeStep): void {
    if (input.kind === 'revoked') this.#told.set(host, new Set(input.nodes))
    const told = this.#told.get(host) ?? NOBODY
    if (told.size === 0) return
    for (const act of send) {
      if (act.kind === 'claim' && told.has(host.node)) {
        const what = `${host.node} claims ${formatToken(act.claim)} although it knows that its key is revoked`
        this.#scene.breach('ID8 nothing is claimed under a revoked key', what)
      } else if (act.kind === 'peer') this.#says(host, act.to, act.message, told)
      else if (act.kind === 'reshape') this.#adds(host, before, act.syncSet, told)
    }
  }

  /** The authority stores the notice before it acts on it, so the revoked nodes are read from its storage. */
  registryStepped(cluster: ClusterId, before: RegistryState, input: RegistryInput, step: RegistryStep): void {
    for (const write of step.write) {
      if (write.kind !== 'grant' || !this.#scene.authorities.get(cluster)!.revoked.has(write.grant.node)) continue
      const what = `${cluster}: ${formatToken(write.grant)} is granted to ${write.grant.node}, whose key is revoked`
      this.#scene.breach('ID8 nothing is granted to a revoked key', what)
    }
    if (input.kind === 'revoked') this.#ordersAway(cluster, before, input, step)
  }

  /** RG9: the votes of a revoked master count until it is replaced, so a switch must be ordered at once. */
  #ordersAway(
    cluster: ClusterId,
    { registry: was }: RegistryState,
    { node, key }: Extract<RegistryInput, { kind: 'revoked' }>,
    { state: { registry: is } }: RegistryStep,
  ): void {
    if (was.status !== 'founded' || is.status !== 'founded' || was.master !== node) return
    const registered = was.nodes.get(node)
    if (registered?.key !== key || registered.revoked === true || is.orders.some((order) => order.node === node)) return
    this.#scene.breach(
      'ID8 a revoked master is ordered to be replaced',
      `${cluster}: no order is active against ${node}`,
    )
  }

  #says(host: Host, to: NodeId, message: PeerMessage, told: ReadonlySet<NodeId>): void {
    if (message.t !== 'preVoteAnswer' || !message.granted || !told.has(to)) return
    const what = `${host.node} gives ${to} a pre-vote although it knows that its key is revoked`
    this.#scene.breach('ID8 a revoked node gets no pre-vote', what)
  }

  /** If an addition was requested before the notice came, the master repeats the request until the registry has answered. */
  #adds(host: Host, { guard: { role } }: NodeState, syncSet: readonly NodeId[], told: ReadonlySet<NodeId>): void {
    const counts = role.kind === 'leading' || role.kind === 'returning'
    const counted = counts ? [...role.required.syncSet, ...role.required.pending] : []
    const added = syncSet.find((node) => told.has(node) && !counted.includes(node))
    if (added === undefined) return
    const what = `${host.node} adds ${added} to the sync set although it knows that its key is revoked`
    this.#scene.breach('ID8 a revoked node is not added to the sync set', what)
  }
}
