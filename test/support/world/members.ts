/** The changes of members in a world: what the owners send. `membership.ts` has what the nodes learn of them. */

import type { ClusterId, Height, NodeId } from '@baton/shared/base/ids'
import { rulesAt } from '@baton/shared/core/chain/execution/rules-votes'
import { isLeading, type NodeState, tipHeight } from '@baton/shared/core/node/state'
import type { MemberAction, Motion } from '@baton/shared/formats/members/change'
import { type MemberList, memberIn, newestSet, nextChange } from '@baton/shared/formats/members/member-list'
import { ownerKeyOf } from '../rival.ts'
import type { Host } from './host.ts'
import { ownerOf } from './network.ts'
import { type Plan, type PlannedChange, plannedVoters, tolerates } from './plan.ts'
import { keyOf } from './statements.ts'
import { bundleTransaction } from './transactions.ts'
import type { World } from './world.ts'

/** How often owners and promoted observers send their transactions again. */
const AGAIN_MS = 300

export class WorldMembers {
  /** The voters before and after each planned change. */
  readonly plannedVoters: readonly (readonly string[])[]
  /** Hosts whose chain the owners do not look at, because it is lost. */
  readonly lost = new Set<Host>()
  readonly #world: World
  #sent = 0

  constructor(world: World, plan: Plan) {
    this.#world = world
    this.plannedVoters = plannedVoters(plan)
  }

  /** Whether the guarantees hold at every height with these clusters faulty. */
  tolerate(faulty: Iterable<string>): boolean {
    return tolerates(this.plannedVoters, faulty)
  }

  /**
   * The owners of all voters sign the change, each in a transaction of its own, as soon as version 3 of the rules is in force. Calls `done` when
   * it is executed, and a promoted observer has become a voter.
   */
  change(planned: PlannedChange, done: () => void = () => {}): void {
    const list = this.furthest().chain.members
    const change = nextChange(list, this.#motionOf(planned, list))
    const signers = [
      ...new Set([...newestSet(list).voters, ...(planned.kind === 'leaves' ? [planned.cluster as ClusterId] : [])]),
    ]
    let tries = 0
    const send = () => {
      const { chain } = this.furthest()
      if (chain.members.changes.length >= change.number) {
        if (planned.kind === 'promote') this.#activate(planned.cluster as ClusterId, done)
        else done()
        return
      }
      this.#world.after(AGAIN_MS, send)
      if (rulesAt(chain.votes, chain.tip.height) < 3) return
      const signatures = signers.map((signer) => ({ key: ownerKeyOf(chain, signer), signature: new Uint8Array(64) }))
      for (const [at, signer] of signers.entries()) {
        // A rival may have used up the places of its members. Then all must sign in one transaction.
        const isTogether = at === 0 && rulesAt(chain.votes, chain.tip.height) >= 4
        const own = isTogether && ++tries > 2 ? signatures : [signatures[at]!]
        this.#send(ownerOf(signer), { kind: 'sign-change', change, signatures: own })
      }
    }
    send()
  }

  /** MB5: as the daemon of its master does. */
  #activate(cluster: ClusterId, done: () => void): void {
    if (newestSet(this.furthest().chain.members).voters.includes(cluster)) {
      done()
      return
    }
    this.#world.after(AGAIN_MS, () => this.#activate(cluster, done))
    for (const { node, alive, frozen, state } of this.#world.nodesOf(cluster)) {
      if (!alive || frozen || !isLeading(state) || state.recovery !== null) continue
      if (memberIn(newestSet(state.chain.members), cluster)?.promotion == null) continue
      this.#send(node, { kind: 'activate', cluster, height: tipHeight(state) })
    }
  }

  #motionOf(planned: PlannedChange, list: MemberList): Motion {
    if (planned.kind === 'policy') {
      return { kind: 'policy', policy: { ...newestSet(list).policy, heartbeatBlockMs: planned.heartbeatBlockMs } }
    }
    const member = this.#world.clusters.find(({ cluster }) => cluster === planned.cluster)!
    const { cluster } = member
    if (planned.kind === 'admit') return { kind: 'admit', member }
    if (planned.kind !== 'promote') return { kind: 'remove', cluster, reason: planned.kind }
    return { kind: 'promote', cluster, nodeKeys: this.#world.nodesOf(cluster).map(({ node }) => keyOf(node)) }
  }

  #send(sender: NodeId, action: MemberAction): void {
    this.#sent += 1
    const until = (tipHeight(this.furthest()) + 10_000) as Height
    this.#world.resubmit(
      bundleTransaction(this.#world.genesis.network, keyOf(sender), `m${this.#sent}`, [action], until),
    )
  }

  furthest(): NodeState {
    return [...this.#world.hosts.values()]
      .filter((host) => !this.lost.has(host))
      .map(({ state }) => state)
      .reduce((a, b) => (tipHeight(b) > tipHeight(a) ? b : a))
  }
}
