/** RG2, RG5, EL2: which node may become master, when, and what ends a mastership. */

import type { NodeStep } from '@baton/shared/core/node/current-step'
import type { NodeState } from '@baton/shared/core/node/state'
import { patienceMs } from '@baton/shared/core/waits'
import type { Resignation } from '@baton/shared/crypto/statement-types'
import { type ClusterId, compareTokens, formatToken, type NodeId, sameToken, type Token } from '@baton/shared/ids'
import type { Host } from '../host.ts'
import { CutOffs } from './cut-offs.ts'
import type { Held } from './held.ts'
import type { Scene } from './scene.ts'

export class Masterships {
  readonly #scene: Scene
  readonly #held: Held
  /** By process: a node that restarts before another one is granted may continue under its token (RG2). */
  readonly #resigned = new Map<string, Token>()
  /** The waits of new masters on an old disk, by node and token. A restart does not end one; leading does. */
  readonly #waits = new Map<string, CutOffs>()
  readonly #forgets: (cluster: ClusterId) => void

  constructor(scene: Scene, held: Held, forgets: (cluster: ClusterId) => void) {
    this.#scene = scene
    this.#held = held
    this.#forgets = forgets
  }

  stepped(host: Host, before: NodeState, step: NodeStep): void {
    const { state } = step
    if (host.wiped && state.returning !== null) this.#waitsOn(host, state, state.returning.resumed)
    if (state.guard.role.kind !== 'leading') return
    if (before.guard.role.kind !== 'leading') {
      this.#leads(host, step)
      this.#waits.delete(waitOf(host, state))
    } else if (state.guard.role.held > before.guard.role.held) this.#holdsMore(host, state.guard.role.required.syncSet)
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
    const mastership = state.masterships.get(host.cluster)
    if (claim === undefined || mastership?.recovering === true) return
    if (compareTokens(claim.token, state.guard.token) >= 0 && !sameToken(claim.token, state.guard.token)) return
    // It may take over the missing entries and start to lead in one step.
    const isTaken = write.some((one) => one.kind === 'entry' && one.entry.hash === claim.hash)
    if (isTaken || host.has(claim.index, claim.hash)) return
    // No guarantee covers an old disk and the loss of every other copy (docs/architecture.md). The member then counts as faulty.
    if (this.#waits.get(waitOf(host, state))?.excuses(this.#scene.now())) {
      this.#forgets(host.cluster)
      return
    }
    const what = `${host.node} leads under ${formatToken(state.guard.token)} without the held index ${claim.index}`
    this.#scene.breach('RG2 a clean master has every held entry', what)
  }

  #waitsOn(host: Host, state: NodeState, resumed: boolean): void {
    const key = waitOf(host, state)
    if (resumed && !this.#waits.has(key)) return
    const wait = this.#waits.get(key) ?? new CutOffs(patienceMs(state.config.election))
    wait.look(this.#scene.now(), !this.#canGetHeld(host))
    this.#waits.set(key, wait)
  }

  #canGetHeld({ cluster, node }: Host): boolean {
    const { hosts, answers } = this.#scene
    const claim = this.#held.of(cluster)
    if (claim === undefined) return true
    const hasIt = (other: Host) => other.cluster === cluster && other.has(claim.index, claim.hash)
    return [...hosts.values()].some((other) => hasIt(other) && (other.node === node || answers(node, other.node)))
  }
}

function waitOf(host: Host, { guard }: NodeState): string {
  return `${host.node} ${formatToken(guard.token)}`
}

function processOf({ node, life }: Host): string {
  return `${node}/${life}`
}
