/** LE14: from version 2 of the rules on, only the creator of a record changes it. The clients of a world give no record away. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { PublicKey } from '@baton/shared/base/ids'
import { openTransactions } from '@baton/shared/core/chain/blocks/open-transactions'
import { rulesAt } from '@baton/shared/core/chain/execution/rules-votes'
import { writtenBy } from '@baton/shared/core/chain/transactions/effects'
import type { NodeSend } from '@baton/shared/core/node/io'
import { RIVAL_PREFIX } from '../../rival.ts'
import type { Host } from '../host.ts'
import type { Scene } from './scene.ts'

export class Owners {
  readonly #scene: Scene
  readonly #creators = new Map<string, PublicKey>()

  constructor(scene: Scene) {
    this.#scene = scene
  }

  /** The first execution of a height. */
  executed({ state }: Host, { block, receipts }: Extract<NodeSend, { kind: 'executed' }>): void {
    const opened = openTransactions(sha256, block.transactions)
    const { height } = block.header
    for (const [index, { transaction }] of opened.ok ? opened.value.entries() : []) {
      const receipt = receipts[index]!
      for (const { key, version } of receipt.height === height ? writtenBy(transaction, receipt) : []) {
        if (key.startsWith(RIVAL_PREFIX)) continue
        const creator = this.#creators.get(key)
        if (version === 1) this.#creators.set(key, transaction.sender)
        else if (creator !== transaction.sender && rulesAt(state.chain.votes, height) >= 2) {
          const what = `${transaction.sender} has changed the record ${key} of ${creator} at height ${height}`
          this.#scene.breach('LE14 a record belongs to its creator', what)
        }
      }
    }
  }
}
