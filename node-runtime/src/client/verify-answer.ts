/** Checks the answer to a query against a result hash that the caller trusts. */

import type { Hash } from '@baton/shared/base/ids'
import { type ProvenFacts, rerunQuery } from '@baton/shared/core/chain/proofs/proven-view'
import type { QueryAnswer } from '@baton/shared/core/chain/proofs/queries'
import { RecordsAndTransfers } from '@baton/shared/core/ledger/built-in/records-and-transfers'
import { type Genesis, ownersOf } from '@baton/shared/formats/genesis/genesis'
import { stringify } from '../api/answer.ts'
import { provenEntries, saidStateSchema } from './proven-state.ts'

/** Their answers follow from their entry alone. Other kinds can depend on genesis. */
const WITHOUT_GENESIS = /^(record|signatures|account|balance|asset|proposal|namespace)\//

/**
 * Whether `answer`, as `BatonClient.query` returns it, is what the built-in application answers for `answer.path` in the state with this result hash.
 * The header of block H + 1 has the result of height H. False for an answer that needs more than the state, such as a history.
 * @param genesis needed for the kinds `key`, `minter` and `setting`, and those of version 3 of the ledger rules
 */
export function verifyAnswer(answer: QueryAnswer, result: Hash, genesis?: Genesis): boolean {
  const { data } = saidStateSchema.safeParse(answer)
  if (data?.proof == null || typeof answer.path !== 'string') return false
  if (genesis === undefined && !WITHOUT_GENESIS.test(answer.path)) return false
  const { proof, reads, height } = data
  const entries = provenEntries(result, proof.result, [proof, ...(reads?.entries ?? [])])
  if (entries === null || proof.result.height !== height || answer.result !== result) return false
  const of = genesis ?? { clusters: [] }
  const facts: ProvenFacts = { entries, executed: new Map(), owners: ownersOf(of) }
  const rerun = rerunQuery(new RecordsAndTransfers(of), answer.path, facts)
  if (rerun.kind !== 'answered' || !rerun.outcome.ok) return false
  return rerun.outcome.key === proof.key && stringify(rerun.outcome.value) === stringify(answer.value)
}
