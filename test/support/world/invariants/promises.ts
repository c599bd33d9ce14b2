/** RG13: what a promise binds a node to, and when a registry may offer and complete a generation. It sees the steps of every living registry. */

import { type ClusterId, compareTokens, formatToken, sameToken, type Token } from '@baton/shared/base/ids'
import type { RegistryInput, RegistryStep } from '@baton/shared/core/mastership/registry/messages'
import type { Created, FoundedRegistry, RegistryState } from '@baton/shared/core/mastership/registry/types'
import type { NodeStep } from '@baton/shared/core/node/current-step'
import type { NodeInput } from '@baton/shared/core/node/io'
import type { NodeState } from '@baton/shared/core/node/state'
import type { WorldAuthority } from '../authority.ts'
import type { Host } from '../host.ts'
import type { Held } from './held.ts'
import { isFrozen, type Scene } from './scene.ts'

interface Promised {
  readonly generation: number
  readonly id: string
  /** The grant that was shown with it. */
  readonly grant: Token | null
  /** A promise ends with the disk. */
  readonly lostDisks: number
}

export class Promises {
  readonly #scene: Scene
  readonly #held: Held
  readonly #lying: ReadonlySet<ClusterId>
  /** Those that have reached a registry. */
  readonly #given = new Map<Host, readonly Promised[]>()
  readonly #raisedTo = new Map<ClusterId, number>()
  readonly #completed = new Map<ClusterId, readonly number[]>()

  constructor(scene: Scene, held: Held, lying: ReadonlySet<ClusterId>) {
    this.#scene = scene
    this.#held = held
    this.#lying = lying
  }

  stepped(host: Host, before: NodeState, input: NodeInput, { state, send }: NodeStep): void {
    const promised = this.#binding(host)
    if (promised === undefined) return
    const breaks = (what: string) =>
      this.#scene.breach('RG13 a node keeps its promise', `${host.node} has promised ${promised.id}, and ${what}`)
    const isVoid = (one?: { generation: number } | null) => one != null && one.generation < promised.generation
    if (isVoid(state.restart.promised?.offer ?? { generation: 0 })) breaks('forgets that')
    for (const one of send) {
      if (isVoid(one.kind === 'claim' ? one.claim : one.kind === 'reshape' ? one.token : null))
        breaks(`sends a ${one.kind}`)
    }
    const { role, token } = state.guard
    if (role.kind !== 'leading' || !isVoid(token)) return
    if (promised.grant !== null && compareTokens(token, promised.grant) > 0) breaks(`leads under ${formatToken(token)}`)
    const was = before.guard.role
    const word = input.kind === 'view' ? input.view : input.kind === 'syncSet' ? input.syncSet.recorded : null
    if (isVoid(word) && was.kind === 'leading' && `${was.required.syncSet}` !== `${role.required.syncSet}`)
      breaks(`takes the sync set ${role.required.syncSet}`)
  }

  registryStepped(from: WorldAuthority, before: RegistryState, input: RegistryInput, step: RegistryStep): void {
    const [was, is] = [before.registry, step.state.registry]
    if (was.status === 'absent' || is.status === 'absent' || from.arbiter !== 'edge' || this.#lying.has(is.cluster))
      return
    if (input.kind === 'shown') this.#shown(input)
    if (is.generation > was.generation) this.#raised(from, is, input)
    if (is.status !== 'founded') return
    if (endsRestore(step)) this.#completes(is, step)
    if (from === this.#scene.authorities.get(is.cluster) || isFrozen(is)) return
    const earlier = this.#counted(is.cluster).find(({ durableToken }) => durableToken !== null)
    if (was.status === 'unfounded' && is.generation === 0 && earlier !== undefined)
      this.#scene.breach('RG13 a cluster is founded once', `${earlier.node} has a token, and ${is.master} gets epoch 1`)
    if (input.kind === 'report' && step.rejected?.code !== 'PEER_UNEXPECTED')
      this.#rivals(is, this.#scene.hosts.get(input.node)!)
  }

  /** Whether this step has completed the highest generation so far. */
  isNewest({ cluster }: WorldAuthority, step: RegistryStep): boolean {
    const { generation } = step.state.registry as Created
    return endsRestore(step) && generation >= Math.max(...(this.#completed.get(cluster) ?? []))
  }

  #binding(host: Host): Promised | undefined {
    const last = this.#given.get(host)?.at(-1)
    return last?.lostDisks === host.lostDisks ? last : undefined
  }

  #shown({ node, grant, memory }: Extract<RegistryInput, { kind: 'shown' }>): void {
    const host = this.#scene.hosts.get(node)!
    const given = this.#given.get(host) ?? []
    if (!memory?.isStored || memory.promised === null || given.some(({ id }) => id === memory.promised!.id)) return
    if (this.#binding(host)?.generation === memory.promised.generation)
      this.#scene.breach('RG13 a node keeps its promise', `${node} promises one generation twice`)
    const all = [...given, { ...memory.promised, grant, lostDisks: host.lostDisks }]
    this.#given.set(
      host,
      all.sort((a, b) => a.generation - b.generation),
    )
  }

  #raised(from: WorldAuthority, { cluster, generation }: Created, input: RegistryInput): void {
    const highest = this.#raisedTo.get(cluster) ?? 0
    this.#raisedTo.set(cluster, Math.max(highest, generation))
    if (input.kind === 'operator') return
    const away = this.#counted(cluster).filter(({ node }) => from.state.hearing.sessions.get(node)?.state !== 'open')
    if (away.length === 0 && generation <= highest + 1) return
    const what = `${generation} follows ${highest}, with ${away.length} nodes away`
    this.#scene.breach('RG13 an offer needs every node, and skips no generation', what)
  }

  #completes(is: FoundedRegistry, { events }: RegistryStep): void {
    const { breach, hosts, authorities } = this.#scene
    const { cluster, generation, offer, lastGrant, recovery } = is
    const completed = this.#completed.get(cluster) ?? []
    this.#completed.set(cluster, [...completed, generation])
    if (offer === undefined || !events.some(({ event }) => event === 'restored')) return
    if (completed.includes(generation)) breach('RG13 one registry completes a generation', `${cluster}: ${generation}`)
    for (const host of [...this.#counted(cluster), ...is.syncSet.map((node) => hosts.get(node)!)]) {
      if (!this.#given.get(host)?.some(({ id }) => id === offer))
        breach('RG13 a restore needs every promise', `${offer} lacks that of ${host.node}`)
    }
    for (const grant of authorities.get(cluster)!.grants)
      if (grant.generation < generation && compareTokens(grant, lastGrant) > 0) grant.isOverruled = true
    const mayBeEmptied = [...is.syncSet, ...(recovery?.lastClean.short ?? [])].some(
      (node) => hosts.get(node)!.lostDisks > 0,
    )
    if (recovery?.lastClean.short !== undefined && mayBeEmptied) return
    const { registry: earlier } = authorities.get(cluster)!.state
    if (earlier.status !== 'founded' || !sameToken(earlier.lastGrant, lastGrant)) return
    const { recovered } = hosts.get(is.master)!.disk
    const votes = !lastGrant.recovering || (recovered !== null && sameToken(recovered, lastGrant))
    if (recovery === null ? earlier.recovery !== null && !votes : earlier.recovery === null && votes)
      breach('RG13 a restore neither starts nor ends a recovery', `${is.master}: ${JSON.stringify(recovery)}`)
  }

  /** A registry that is not the deciding one, and not frozen, hears this node. */
  #rivals(registry: FoundedRegistry, host: Host): void {
    const held = this.#held.of(host.cluster)
    const couldLead =
      registry.syncSet.includes(host.node) && (this.#binding(host)?.generation ?? 0) <= registry.generation
    if (held !== undefined && couldLead && host.remembers && !host.hasDurably(held.index, held.hash))
      this.#scene.breach('RG13 no other registry could elect a node that lacks a held entry', host.node)
  }

  /** The nodes that have seen a registry, and are not revoked. */
  #counted(cluster: ClusterId): readonly Host[] {
    const { revoked, state } = this.#scene.authorities.get(cluster)!
    const known = [...(state.registry as Created).nodes.values()]
    return known.flatMap((one) => (one.revoked || revoked.has(one.node) ? [] : this.#scene.hosts.get(one.node)!))
  }
}

function endsRestore({ events }: RegistryStep): boolean {
  return events.some(({ event }) => event === 'restored' || event === 'restore-accepted')
}
