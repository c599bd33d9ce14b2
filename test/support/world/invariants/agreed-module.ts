/** LE38: the second module executes from the height that most voters have named, and not before. The votes are counted here from the blocks. */
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ClusterId } from '@baton/shared/base/ids'
import { openTransactions } from '@baton/shared/core/chain/blocks/open-transactions'
import { memberActionOf } from '@baton/shared/core/chain/types'
import type { NodeSend } from '@baton/shared/core/node/io'
import type { Host } from '../host.ts'
import { SECOND_MARK, SECOND_MODULE } from '../modules.ts'
import type { Scene } from './scene.ts'

export class AgreedModule {
  readonly #scene: Scene
  readonly #named = new Map<ClusterId, number | null>()
  #from = Number.POSITIVE_INFINITY
  #hasRun = false

  constructor(scene: Scene) {
    this.#scene = scene
  }

  /** The first execution of a height. */
  executed({ store, state }: Host, { block, receipts }: Extract<NodeSend, { kind: 'executed' }>): void {
    const { height } = block.header
    const opened = openTransactions(sha256, block.transactions)
    for (const [index, { transaction }] of opened.ok ? opened.value.entries() : []) {
      const [action, receipt] = [memberActionOf(transaction), receipts[index]!]
      this.#hasRun ||= action === null && height >= this.#from
      if (action?.kind !== 'vote-application' || !receipt.ok) continue
      const { member } = receipt.data as { readonly member: ClusterId }
      this.#named.set(member, action.module === SECOND_MODULE ? action.from : null)
      const same = [...this.#named].flatMap(([one, from]) => (from === action.from ? [one] : []))
      if (this.#scene.voters.areQuorum(same, height)) this.#from = Math.min(this.#from, action.from)
    }
    // The store may have later blocks already.
    if (state.chain.tip.height !== height || (store.stateValue(SECOND_MARK) !== null) === this.#hasRun) return
    const what = `at height ${height} it has ${this.#hasRun ? 'not ' : ''}run, and its first height is ${this.#from}`
    this.#scene.breach('LE38 a module executes from its agreed height on', what)
  }
}
