/** LE34 to LE36: what no rival gets past version 4 of the rules. */
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { LIMITS } from '@baton/shared/base/limits'
import { openTransactions } from '@baton/shared/core/chain/blocks/open-transactions'
import { rulesAt } from '@baton/shared/core/chain/execution/rules-votes'
import { readOpenChanges } from '@baton/shared/core/chain/state/stored-members'
import { actionsOf, memberActionOf } from '@baton/shared/core/chain/types'
import { decodeQuota } from '@baton/shared/core/ledger/owned/quotas'
import type { NodeSend } from '@baton/shared/core/node/io'
import { OVERWORK } from '../../rival.ts'
import type { Host } from '../host.ts'
import type { Scene } from './scene.ts'

/** At the first execution of a height. */
export function checkLedgerBounds(scene: Scene, host: Host, executed: Extract<NodeSend, { kind: 'executed' }>): void {
  const { block, receipts } = executed
  const { height } = block.header
  const { votes } = host.state.chain
  const opened = rulesAt(votes, height) < 4 ? null : openTransactions(sha256, block.transactions)
  for (const [index, { transaction, id }] of opened?.ok ? opened.value.entries() : []) {
    const receipt = receipts[index]!
    const isChange = memberActionOf(transaction) !== null
    if (isChange && !receipt.ok) {
      scene.breach('LE36 a block has nothing that no quota pays for', `${id} at ${height}: ${receipt.why}`)
    }
    if (isChange) checkPlaces(scene, host)
    if (actionsOf(transaction).filter(({ kind }) => kind === 'approve').length < OVERWORK) continue
    if (receipt.ok) scene.breach('LE35 the work of a transaction is bounded and paid', `${id} has succeeded`)
    const paid = decodeQuota(host.store.stateValue('q/'))?.[1] ?? 0
    if (
      !receipt.ok &&
      receipt.code === 'TOO_MUCH_WORK' &&
      paid < Math.floor(LIMITS.transactionWork / LIMITS.workPerByte)
    ) {
      scene.breach(
        'LE35 the work of a transaction is bounded and paid',
        `strangers have paid ${paid} bytes at ${height}`,
      )
    }
  }
}

function checkPlaces(scene: Scene, { store, state }: Host): void {
  const open = readOpenChanges(store)
  for (const [key, member] of state.chain.votes.minters) {
    const signed = open.filter(({ keys }) => keys.includes(key)).length
    if (signed * scene.voters.newest.present.length <= LIMITS.allOpenChanges) continue
    scene.breach('LE34 a member has its part of the open changes', `${member} has signed ${signed}`)
  }
}
