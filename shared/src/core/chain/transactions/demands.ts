/** LE32: what a mempool must know about a transaction to share its places and its blocks fairly. No result depends on it. */
import type { PublicKey } from '../../../base/ids.ts'
import { actionsOf, type SignedTransaction } from '../types.ts'

export interface Demands {
  /** The shares that the transactions of a key may wait in. At least one. */
  sharesOf(key: PublicKey): readonly string[]
  /** How many actions its execution is worth. */
  workOf(signed: SignedTransaction): number
}

/** For an application that knows neither members nor proposals. */
export const PLAIN_DEMANDS: Demands = {
  sharesOf: () => [''],
  workOf: ({ transaction }) => actionsOf(transaction).length,
}
