/** What a restarted node or a recovering master waits for (RG2, RC2, RC3). It is for operators: no grant or order depends on it. */
import type { ClusterId, NodeId } from '../base/ids.ts'

export const WAIT_KINDS = [
  /** A follower attaches to no master, because the nodes `on` have not told it the highest token. */
  'token',
  /** A follower does not have the whole log of its master `on` yet. */
  'master',
  /** The recorded master does not act under its token, and needs the next one. */
  'grant',
  /** A master reads the logs of the nodes `on`. */
  'logs',
  /** After a restore, a master has not heard from the nodes `on` how far their copies of the chain reach. */
  'copies',
  /** It asks the `clusters` which of its acts they have seen. */
  'answers',
  /** It executes the blocks up to `height`. */
  'blocks',
  /** It leads under the token of an earlier process, and so needs every node. The nodes `on` hold it up. */
  'every-node',
  /** It recovers, and has not read the logs of the nodes `on`. */
  'recovery',
] as const

export interface Wait {
  readonly kind: (typeof WAIT_KINDS)[number]
  readonly on: readonly NodeId[]
  /** Those of `on` that it has no link with. Starting them helps. */
  readonly away: readonly NodeId[]
  readonly clusters?: readonly ClusterId[] | undefined
  /** Whether it reaches an arbiter whose registry is not frozen. */
  readonly arbiter: boolean
  /** Who lets the cluster recover. `signer`: an operator, because the cluster signs for a foreign engine. */
  readonly recovery: 'automatic' | 'operator' | 'signer'
  /** The block that ends the wait. */
  readonly height?: number | undefined
  /** RC3: the time left until the fallback, if no block comes. Missing while that time does not run. */
  readonly fallbackMs?: number | undefined
  /** No height ends its recovery: the chain cannot advance without this cluster, or its log has the records of an engine. */
  readonly isNeeded?: boolean | undefined
  /** It needs a grant because the arbiter has known a longer log on its disk. */
  readonly isStale?: boolean | undefined
  /** Every log of the last sync set is incomplete, so none ends the recovery. */
  readonly hasNoLog?: boolean | undefined
}
