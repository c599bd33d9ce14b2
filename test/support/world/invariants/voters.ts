/**
 * MB1, MB20: who votes at each height. It is counted here from the transactions and receipts of executed blocks, without the list of the ledger or of
 * any node.
 */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ClusterId, PublicKey } from '@baton/shared/base/ids'
import { openTransactions } from '@baton/shared/core/chain/blocks/open-transactions'
import { actionsOf } from '@baton/shared/core/chain/types'
import type { NodeStep } from '@baton/shared/core/node/current-step'
import type { NodeSend } from '@baton/shared/core/node/io'
import type { Change, SignedChange } from '@baton/shared/formats/members/change'
import type { Host } from '../host.ts'
import { ownerOf } from '../network.ts'
import { keyOf } from '../statements.ts'
import type { Scene, SignedAct } from './scene.ts'

export interface Seats {
  /** The first height. */
  readonly from: number
  readonly voters: readonly ClusterId[]
  /** Voters and observers. */
  readonly present: readonly ClusterId[]
}

export function seatsAt(series: readonly Seats[], height: number): Seats {
  return series.findLast(({ from }) => from <= height) ?? series[0]!
}

export class Voters {
  /** By the number of the change. */
  readonly series: Seats[]
  /** The highest height that any node has executed. */
  tip = 0
  readonly #breach: Scene['breach']
  /** The keys that have signed each open change. */
  readonly #signers = new Map<string, Set<PublicKey>>()
  /** The owner keys that have replaced others. */
  readonly #replacedBy = new Map<PublicKey, PublicKey>()

  constructor(founders: readonly ClusterId[], breach: Scene['breach']) {
    this.series = [{ from: 1, voters: founders, present: founders }]
    this.#breach = breach
  }

  get newest(): Seats {
    return this.series.at(-1)!
  }

  at(height: number): readonly ClusterId[] {
    return seatsAt(this.series, height).voters
  }

  /** Whether the clusters include more than two thirds of the voters of a height. */
  areQuorum(clusters: Iterable<ClusterId>, height: number): boolean {
    const [named, voters] = [new Set(clusters), this.at(height)]
    return 3 * voters.filter((voter) => named.has(voter)).length > 2 * voters.length
  }

  stepped(host: Host, { state: { consensus, recovery }, send }: NodeStep): void {
    for (const one of send) if (one.kind === 'executed' && one.block.header.height > this.tip) this.#executed(one)
    if (consensus.kind === 'idle' || consensus.kind === 'decided' || consensus.setting.mayVote || recovery !== null)
      return
    if (!this.at(consensus.height).includes(host.cluster)) return
    this.#breach('MB20 a voter takes part in each of its heights', `${host.node} only observes ${consensus.height}`)
  }

  signed({ node }: Host, { cluster, height, place }: SignedAct): void {
    if (this.at(height).includes(cluster)) return
    this.#breach('MB20 only the voters of a height sign', `${node} signs ${place}, where ${this.at(height)} vote`)
  }

  #executed({ block, receipts }: Extract<NodeSend, { kind: 'executed' }>): void {
    const { height } = block.header
    this.tip = height
    const opened = openTransactions(sha256, block.transactions)
    for (const [index, { transaction }] of opened.ok ? opened.value.entries() : []) {
      const [action] = actionsOf(transaction)
      if (!receipts[index]!.ok || receipts[index]!.height !== height) continue
      if (action?.kind === 'activate') this.#change(action, height)
      if (action?.kind === 'sign-change' && this.#isSigned(action)) this.#change(action.change.what, height)
    }
    // A new key signs from the next block on.
    for (const [index, { transaction }] of opened.ok ? opened.value.entries() : []) {
      const replacing = actionsOf(transaction).find((action) => action.kind === 'replace-minter')
      if (replacing !== undefined && receipts[index]!.ok) this.#replacedBy.set(transaction.sender, replacing.to)
    }
  }

  #isSigned({ change, signatures }: SignedChange): boolean {
    const name = JSON.stringify(change)
    const keys = new Set([...(this.#signers.get(name) ?? []), ...signatures.map(({ key }) => key)])
    this.#signers.set(name, keys)
    const signers = new Set(this.newest.present.filter((member) => keys.has(this.#ownerKey(member))))
    const { what } = change
    const isAgreed = what.kind !== 'remove' || what.reason === 'ejected' || signers.has(what.cluster)
    return isAgreed && this.areQuorum(signers, this.newest.from)
  }

  #ownerKey(member: ClusterId): PublicKey {
    let key = keyOf(ownerOf(member))
    while (this.#replacedBy.has(key)) key = this.#replacedBy.get(key)!
    return key
  }

  #change(what: Change['what'], height: number): void {
    let { voters, present } = this.newest
    if (what.kind === 'admit') present = [...present, what.member.cluster]
    if (what.kind === 'activate') voters = [...voters, what.cluster]
    if (what.kind === 'remove') {
      voters = voters.filter((one) => one !== what.cluster)
      present = present.filter((one) => one !== what.cluster)
    }
    this.series.push({ from: height + 2, voters, present })
  }
}
