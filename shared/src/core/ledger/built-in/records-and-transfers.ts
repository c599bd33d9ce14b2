/** The built-in application: a ledger of records and transfers. */

import { unreachable } from '../../../base/assert.ts'
import { HASH_PATTERN, type Hash } from '../../../base/ids.ts'
import type { Genesis } from '../../../formats/genesis/genesis.ts'
import type { Acceptance } from '../../chain/application.ts'
import {
  type Application,
  applicationFailure,
  type CheckResult,
  type ExecutionContext,
  type ExecutionOutcome,
  type QueryOutcome,
  type QueryView,
  type StateView,
  type TipView,
} from '../../chain/application.ts'
import type { Transaction, TransactionPart } from '../../chain/types.ts'
import { OwnedLedger } from '../owned/owned-ledger.ts'
import { OWNED_QUERIES } from '../owned/owned-queries.ts'
import { isReadable } from '../owned/readable.ts'
import { LISTS, queryList } from './lists.ts'
import { Minters, notMinter } from './minters.ts'
import { checkPut, executePut, queryHistory, queryRecord, versionWrittenBy } from './records.ts'
import { checkSealing } from './sealed.ts'
import { checkTransfer, executeMint, executeTransfer, queryAccount } from './transfers.ts'

export const RECORDS_AND_TRANSFERS = 'records-and-transfers'

export class RecordsAndTransfers implements Application {
  readonly name = RECORDS_AND_TRANSFERS
  readonly snapshot = 'records-and-transfers/1'
  readonly #minters: Minters
  readonly #owned: OwnedLedger

  constructor(genesis: Pick<Genesis, 'clusters' | 'rules' | 'settings'>) {
    this.#minters = new Minters(genesis)
    this.#owned = new OwnedLedger(genesis)
  }

  accept(...sent: Parameters<OwnedLedger['accept']>): Acceptance {
    return this.#owned.accept(...sent)
  }

  canRead(key: string, value: Uint8Array): boolean {
    return isReadable(key, value)
  }

  check(part: TransactionPart, view: TipView): CheckResult {
    const { sender, action } = part
    const sealing = checkSealing(part, view)
    if (!sealing.ok) return sealing
    switch (action.kind) {
      case 'put':
        return checkPut(action, view)
      case 'transfer':
        return checkTransfer(sender, action, view)
      case 'mint':
        return this.#minters.mints(sender, view) ? { ok: true } : notMinter()
      case 'replace-minter':
        return this.#minters.check(sender, action, view)
      case 'expel':
      case 'propose':
        // Earlier rules have no guardians.
        return (view.rules ?? 1) >= 3 ? this.#owned.check(part, view) : { ok: true }
      default:
        return { ok: true }
    }
  }

  execute(transaction: TransactionPart, context: ExecutionContext, view: StateView): ExecutionOutcome {
    if ((context.rules ?? 1) >= 2) return this.#owned.execute(transaction, context, view)
    // Blocks under version 1 of the rules have only transactions of format 1.
    const { sender, action } = transaction as Transaction
    switch (action.kind) {
      case 'put':
        return executePut(action, context, view)
      case 'transfer':
        return executeTransfer(sender, action, view)
      case 'mint':
        return this.#minters.mints(sender, view) ? executeMint(action, view) : notMinter()
      case 'replace-minter':
        return this.#minters.execute(sender, action, view)
      default:
        return unreachable(action)
    }
  }

  /** `record/KEY`, `history/KEY`, `version/TRANSACTION/KEY`, `account/PUBLIC-KEY`, `minter/PUBLIC-KEY`, and those of `owned/owned-queries.ts`. */
  query(path: string, view: QueryView): QueryOutcome {
    const [kind, rest] = splitOnce(path)
    switch (kind) {
      case 'record':
        return queryRecord(rest, view)
      case 'history':
        return queryHistory(rest, view)
      case 'version': {
        const [id, key] = splitOnce(rest)
        if (!HASH_PATTERN.test(id)) return applicationFailure('BAD_REQUEST', `not a transaction id: ${id}`)
        return { ok: true, value: versionWrittenBy(id as Hash, key, view), key: null }
      }
      case 'account':
        return queryAccount(rest, view)
      case 'minter':
        return this.#minters.query(rest, view)
      default:
        return this.#owned.query(kind, rest, view) ?? queryList(kind, rest, view) ?? unknownQuery(kind)
    }
  }
}

function unknownQuery(kind: string): QueryOutcome {
  const known = ['record', 'history', 'version', 'account', 'minter', ...LISTS, ...Object.keys(OWNED_QUERIES)]
  return applicationFailure('BAD_REQUEST', `unknown query ${kind}: there are ${known.join(', ')}`)
}

function splitOnce(path: string): readonly [string, string] {
  const slash = path.indexOf('/')
  return slash < 0 ? [path, ''] : [path.slice(0, slash), path.slice(slash + 1)]
}
