/** MB42, MB43, ID8: what each process knows of the members, and whom it takes and refuses for a link. */

import type { ClusterId } from '@baton/shared/base/ids'
import type { LinkObjection } from '@baton/shared/core/membership/links'
import type { MemberList } from '@baton/shared/formats/members/member-list'
import type { Host } from '../host.ts'
import type { Scene } from './scene.ts'

/** How long a node keeps its links with a member after the first height without that member. */
const FAREWELL_MS = 5_000

interface Process {
  changes: number
  /** When it executed the first height without each former member, by its own clock. */
  readonly partedAt: Map<ClusterId, number>
}

export class Membership {
  readonly #scene: Scene
  readonly #processes = new Map<Host, Process>()

  constructor(scene: Scene) {
    this.#scene = scene
  }

  began(host: Host, members: MemberList): void {
    const gone = this.#removals().filter(({ last }) => last < host.state.chain.tip.height)
    const partedAt = new Map(gone.map(({ cluster }) => [cluster, Number.NEGATIVE_INFINITY]))
    this.#processes.set(host, { changes: 0, partedAt })
    this.learned(host, members)
  }

  learned(host: Host, { changes }: MemberList): void {
    const process = this.#processes.get(host)!
    const { series } = this.#scene.voters
    const isExecuted = changes.every(({ height }, at) => series[at + 1]?.from === height + 2)
    if (!isExecuted || changes.length < process.changes) {
      const what = `${host.node} knows changes in the blocks [${changes.map(({ height }) => height)}], and knew ${process.changes} before`
      this.#scene.breach('MB42 a process knows only executed changes, and forgets none', what)
    }
    process.changes = changes.length
  }

  executed(host: Host, height: number): void {
    for (const { cluster, last } of this.#removals()) {
      if (last + 1 === height) this.#processes.get(host)!.partedAt.set(cluster, host.clock.now())
    }
  }

  /** The host has decided about a new or an open link. */
  judged(host: Host, peer: Host, objection: LinkObjection | null): void {
    const { breach, voters } = this.#scene
    const ends = host.cluster === peer.cluster ? [] : [host.cluster, peer.cluster]
    const isMaster = host.state.peers.masterships.get(peer.cluster)?.node === peer.node
    if (objection === null) {
      const { partedAt } = this.#processes.get(host)!
      if (ends.some((cluster) => host.clock.now() - (partedAt.get(cluster) ?? Number.NaN) > FAREWELL_MS)) {
        breach('MB43 a former member has no links', `${host.node} takes a link with ${peer.node}`)
      }
      if (host.revoked.has(peer.node) && !isMaster) {
        breach('ID8 a revoked node has links only as master', `${host.node} takes a link with ${peer.node}`)
      }
      return
    }
    const what = `${host.node} refuses ${peer.node}: ${objection.why}`
    if (objection.reason !== 'former-member') {
      if (isMaster || !host.revoked.has(peer.node)) breach('ID8 a master and a valid key keep their links', what)
      return
    }
    const isOver = (last: number) => last <= voters.tip && last !== host.state.chain.tip.height
    if (!this.#removals().some(({ cluster, last }) => ends.includes(cluster) && isOver(last))) {
      breach('MB43 a member keeps its links for its last height', what)
    }
  }

  /** The members that an executed change removes, each with its last height. */
  #removals(): readonly { readonly cluster: ClusterId; readonly last: number }[] {
    const { series } = this.#scene.voters
    return series
      .slice(1)
      .flatMap(({ from, present }, before) =>
        series[before]!.present.filter((one) => !present.includes(one)).map((cluster) => ({ cluster, last: from - 1 })),
      )
  }
}
