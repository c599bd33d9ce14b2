/** A ledger of four members under version 3 of the ledger rules, whose owners change the members. Signatures are arbitrary bytes. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ClusterId, PublicKey } from '@baton/shared/base/ids'
import { admitTransaction } from '@baton/shared/core/chain/blocks/admit-transaction'
import { validateBlock } from '@baton/shared/core/chain/blocks/validate-block'
import { queryView } from '@baton/shared/core/chain/proofs/queries'
import type { BundleAction } from '@baton/shared/core/chain/transactions/actions'
import type { Receipt, SignedTransaction } from '@baton/shared/core/chain/types'
import { RecordsAndTransfers } from '@baton/shared/core/ledger/built-in/records-and-transfers'
import type { Change, MemberAction, Motion } from '@baton/shared/formats/members/change'
import { newestSet, nextChange, votersAt } from '@baton/shared/formats/members/member-list'
import { expect } from 'vitest'
import {
  bundle,
  CLUSTERS,
  certificateFor,
  clusterNamed,
  FOUNDING,
  Ledger,
  mastership,
  OWNERS,
  publicKey,
} from '../ledger/ledger-network.ts'

export const [C1, C2, C3, C4] = CLUSTERS as [ClusterId, ClusterId, ClusterId, ClusterId]
export const [O1, O2, O3, O4] = OWNERS as [PublicKey, PublicKey, PublicKey, PublicKey]
export const [O5, NODE5, CARRIER] = [35, 45, 46].map(publicKey) as [PublicKey, PublicKey, PublicKey]
export const NEWCOMER = clusterNamed('c5', O5)
export const C5 = NEWCOMER.cluster
export const ADMIT: Motion = { kind: 'admit', member: NEWCOMER }
export const PROMOTE: Motion = { kind: 'promote', cluster: C5, nodeKeys: [NODE5] }

export function ejection(cluster: ClusterId): Motion {
  return { kind: 'remove', cluster, reason: 'ejected' }
}

export function signing(change: Change<Motion>, keys: readonly PublicKey[]): MemberAction {
  return { kind: 'sign-change', change, signatures: keys.map((key) => ({ key, signature: new Uint8Array(64) })) }
}

export function codeOf(receipt: Receipt): string {
  return receipt.ok ? 'ok' : receipt.code
}

export class Consortium extends Ledger {
  time = 1_000

  constructor(rules: 2 | 3 | 4 = 3) {
    super(new RecordsAndTransfers({ ...FOUNDING, rules }), undefined, rules)
    this.masters = [...CLUSTERS, C5].map((cluster) => mastership(cluster))
  }

  get set() {
    return newestSet(this.chain.members)
  }

  /** Validates and executes a block that all voters of its height sign. A start at that height must find the same chain. */
  block(...transactions: SignedTransaction[]): readonly Receipt[] {
    const proposed = this.propose(transactions, this.time)
    expect(validateBlock(this.chain, proposed, this.context)).toMatchObject({ ok: true })
    const { receipts } = this.execute(proposed)
    const voters = votersAt(this.chain.members, this.chain.tip.height)
    this.lastCommit = certificateFor(
      proposed.block,
      this.masters.filter(({ cluster }) => voters.includes(cluster)),
    )
    const { members, tokens, nextTokens, votes } = this.chain
    expect(this.reloaded()).toMatchObject({ members, tokens, nextTokens, votes })
    return receipts
  }

  send(sender: PublicKey, ...actions: BundleAction[]): Receipt {
    return this.block(bundle(sender, actions))[0]!
  }

  sign(what: Motion, ...keys: PublicKey[]): Receipt {
    return this.send(CARRIER, signing(nextChange(this.chain.members, what), keys))
  }

  /** Executes a change with the signatures of all voters, and the block that announces it. */
  change(what: Motion): void {
    expect(this.sign(what, ...this.chain.votes.minters.keys())).toMatchObject({ data: { executed: true } })
    this.block()
  }

  join(): void {
    this.change(ADMIT)
    this.change(PROMOTE)
    expect(codeOf(this.send(NODE5, { kind: 'activate', cluster: C5, height: this.chain.tip.height }))).toBe('ok')
    this.block()
  }

  /** Proposes the actions with the first key, and approves them with the others. Returns whether they were executed. */
  together(
    [first, ...others]: readonly PublicKey[],
    ...actions: Extract<BundleAction, { kind: 'propose' }>['actions']
  ) {
    const made = this.send(first!, { kind: 'propose', actions, until: 1_000 as never })
    const receipts = [made, ...others.map((key) => this.send(key, { kind: 'approve', proposal: made.id }))]
    return receipts.some((receipt) => receipt.ok && (receipt.data as { executed: boolean }).executed)
  }

  admission(sender: PublicKey, action: BundleAction) {
    return admitTransaction(sha256, this.chain, bundle(sender, [action]), this.store, this.application)
  }

  query(path: string): unknown {
    const outcome = this.application.query(path, queryView(sha256, this.store, this.chain))
    return outcome.ok ? outcome.value : outcome.code
  }
}
