/** How other nodes reach a node: what it says in its address statement (MB40). */
import * as id from '../id-schemas.ts'

export interface Reach {
  /** `host:port`. */
  readonly address: string
}

export const REACH_FIELDS = { address: id.address }
