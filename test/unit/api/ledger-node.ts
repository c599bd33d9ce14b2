/** The real ledger behind the real API, without consensus: every transaction gets a block of its own. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import type { Hash, PublicKey } from '@baton/shared/base/ids'
import { admitTransaction } from '@baton/shared/core/chain/blocks/admit-transaction'
import { decodeSigned } from '@baton/shared/core/chain/codec/transaction'
import type { RulesVersion } from '@baton/shared/core/chain/execution/rules-votes'
import { answerYielding } from '@baton/shared/core/chain/proofs/queries'
import type { Receipt } from '@baton/shared/core/chain/types'
import type { NodeStatus, Submitted } from '../../../node-runtime/src/api/node-service.ts'
import { answerQuery } from '../../support/whole-forms.ts'
import { APPLICATION, Ledger, mint, NETWORK, OWNER, signed } from '../ledger/ledger-network.ts'
import { createMemoryService } from './memory-service.ts'
import { startApi } from './start-api.ts'

export type LedgerNode = Awaited<ReturnType<typeof startLedgerNode>>

export async function startLedgerNode(rules: RulesVersion) {
  const ledger = new Ledger(APPLICATION, undefined, rules)
  const service = createMemoryService()
  const { status, submit: show, transaction: shown } = service
  /** The memory service shows a transaction under the hash of all its bytes. */
  const decided = new Map<Hash, { readonly shownAs: Hash; readonly receipt: Receipt }>()

  async function execute(bytes: Uint8Array): Promise<Submitted> {
    const transaction = decodeSigned(sha256, bytes)
    if (!transaction.ok) throw new BatonError(transaction.code, transaction.why)
    const admission = admitTransaction(sha256, ledger.chain, transaction.value, ledger.store, APPLICATION)
    if (!admission.ok) throw new BatonError(admission.code, admission.why, { details: { ...admission.reason } })
    const receipt = admission.kind === 'executed' ? admission.receipt : ledger.run(transaction.value).receipts[0]!
    decided.set(receipt.id, { shownAs: (await show(bytes)).id, receipt })
    return { id: receipt.id, height: receipt.height, index: receipt.index, receipt }
  }
  service.submit = execute
  service.status = () => {
    const { genesis, tip } = ledger.chain
    const versions = { version: rules, known: 3, named: {}, from: {} }
    return { ...status(), network: NETWORK, genesis, height: tip.height, rules: versions } as NodeStatus
  }
  service.query = function* (path) {
    const answer = yield* answerYielding(ledger.chain, path, ledger.context)
    if (!answer.ok) throw new BatonError(answer.code, answer.why)
    return answer.value
  }
  service.transaction = function* (id) {
    const known = decided.get(id)
    return known === undefined ? null : { ...(yield* shown(known.shownAs))!, id, receipt: known.receipt }
  }
  const api = await startApi(service, { listen: { host: '127.0.0.1', port: 0 }, report: () => {}, refused: () => {} })
  const read = <Value>(path: string) => {
    const answer = answerQuery(ledger.chain, path, ledger.context)
    if (!answer.ok) throw new Error(answer.why)
    return answer.value.value as Value | null
  }
  return {
    ledger,
    service,
    /** The transactions that the node can show. */
    decided,
    execute,
    url: `127.0.0.1:${api.address.port}`,
    stop: () => api.stop(0),
    read,
    /** Units of the network. */
    fund: (to: PublicKey, amount: number) => void ledger.run(signed(OWNER, mint(to, amount))),
    balance: (account: PublicKey) => read<{ balance: number }>(`account/${account}`)?.balance ?? 0,
  }
}
