/** RG2, RG5, EL2: which node may become master, when, and what ends a mastership. */

import { compareTokens, formatToken, type NodeId, sameToken, type Token } from '@baton/shared/base/ids'
import type { NodeStep } from '@baton/shared/core/node/current-step'
import type { NodeState } from '@baton/shared/core/node/state'
import type { Resignation } from '@baton/shared/formats/statements/types'
import type { Host } from '../host.ts'
import type { Held } from './held.ts'
import type { Scene } from './scene.ts'

export class Masterships {
  readonly #scene: Scene
  readonly #held: Held
  /** By process: a node that restarts before another one is granted may continue under its token (RG2). */
  readonly #resigned = new Map<string, Token>()

  constructor(scene: Scene, held: Held) {
    this.#scene = scene
    this.#held = held
  }

  stepped(host: Host, before: NodeState, step: NodeStep): void {
    const { state } = step
    if (state.guard.role.kind !== 'leading') return
    if (before.guard.role.kind !== 'leading') this.#leads(host, step)
    else if (state.guard.role.held > before.guard.role.held) this.#holdsMore(host, state.guard.role.required.syncSet)
  }

  /** A resignation leaves the node. Everything that it signed must have left before. */
  resigned(host: Host, { generation, epoch }: Resignation): void {
    this.#resigned.set(processOf(host), { generation, epoch })
  }

  signed(host: Host, token: Token): void {
    const resigned = this.#resigned.get(processOf(host))
    if (resigned !== undefined && compareTokens(token, resigned) <= 0) {
      const what = `${host.node} signs under ${formatToken(token)}, which it has resigned`
      this.#scene.breach('EL2 nothing is signed after a resignation', what)
    }
  }

  /** Uses the sync set at the moment of the step: an entry may be released after the second disk was removed. */
  #holdsMore(host: Host, syncSet: readonly NodeId[]): void {
    if (host.state.config.guard.durability !== 'required' || syncSet.length >= 2) return
    this.#scene.breach(
      'RG5 required durability needs two disks',
      `${host.node} considers an entry held that only its own disk must store`,
    )
  }

  /** A new master has on disk, or takes over, everything that a clean predecessor held. */
  #leads(host: Host, { state, write }: NodeStep): void {
    const claim = this.#held.of(host.cluster)
    const mastership = state.peers.masterships.get(host.cluster)
    if (claim === undefined || mastership?.recovering === true) return
    if (compareTokens(claim.token, state.guard.token) >= 0 && !sameToken(claim.token, state.guard.token)) return
    // It may take over the missing entries and start to lead in one step.
    const isTaken = write.some((one) => one.kind === 'entry' && one.entry.hash === claim.hash)
    // A recovery may have begun a new log at a lower index. The base of an older log says nothing about its entries.
    const { base } = host.disk
    const isOfNewerLog =
      claim.index >= claim.barrier && claim.index < base.index && compareTokens(base.token, claim.token) < 0
    if (isTaken || (host.has(claim.index, claim.hash) && !isOfNewerLog)) return
    const what = `${host.node} leads under ${formatToken(state.guard.token)} without the held index ${claim.index}`
    this.#scene.breach('RG2 a clean master has every held entry', what)
  }
}

function processOf({ node, life }: Host): string {
  return `${node}/${life}`
}
