/** LE32: the shares of the mempool and the work of a transaction, by the members and proposals of the built-in ledger. */

import { LIMITS } from '../../../base/limits.ts'
import type { Genesis } from '../../../formats/genesis/genesis.ts'
import type { StateView } from '../../chain/application.ts'
import { type Demands, PLAIN_DEMANDS } from '../../chain/transactions/demands.ts'
import { senderOf } from '../../chain/types.ts'
import { Minters } from '../built-in/minters.ts'
import { Members } from './members.ts'
import { approvedBytes } from './proposals.ts'

/** A proposal that is not there yet may come in the same block as its approval. */
const MISSING_PROPOSAL_BYTES = 100 * LIMITS.actionBytes

/** Each member has a share for its owner keys, one for its other agents, and one for its clients. All unknown keys have one together. */
export function ownedDemands(genesis: Pick<Genesis, 'clusters'>, tip: () => StateView): Demands {
  const minters = new Minters(genesis)
  const members = new Members(genesis, minters)
  return {
    sharesOf(key) {
      const view = tip()
      const admissions = members.admissionsOf(key, view)
      if (admissions.length === 0) return PLAIN_DEMANDS.sharesOf(key)
      const agentOf = admissions.find(({ agent }) => agent)?.member
      if (agentOf !== undefined && minters.mints(key, view)) return [`${agentOf}/owners`]
      return admissions.map(({ member, agent }) => (agent ? `${member}/agents` : member))
    },
    workOf(signed) {
      const { approves = [] } = senderOf(signed)
      const approved = approves.length === 0 ? 0 : approvedBytes(approves, tip(), MISSING_PROPOSAL_BYTES)
      return PLAIN_DEMANDS.workOf(signed) + Math.floor(approved / LIMITS.actionBytes)
    },
  }
}
