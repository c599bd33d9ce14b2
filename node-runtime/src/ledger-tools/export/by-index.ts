/** An unproven export with a filter asks the node's index, and reads no block. */

import { BatonError } from '@baton/shared/base/errors'
import type { FoundTransaction, Search } from '../../api/node-service.ts'
import type { BatonClient } from '../../client/baton-client.ts'
import { isNewestFirst, placeIn, type TransactionPage } from '../../client/search.ts'
import type { ExportedBlock } from './rows.ts'

/** The index lists the newest first, so all of them are kept in memory. With more, reading the blocks costs little more. */
const FOUND_MAX = 2_000

/** The blocks of the range that have a match, each with only those. Null: the index cannot tell, so all blocks must be read. */
export async function byIndex(client: BatonClient, search: Search, from: number, to: number) {
  const found: FoundTransaction[] = []
  for (let before: string | null = String(to + 1); before !== null && placeIn(before).height >= from;) {
    const page: TransactionPage | null = await client
      .transactions(search, { before, minHeight: to, retryForMs: 0 })
      .catch((error: unknown) => {
        if (error instanceof BatonError) return null
        throw error
      })
    // An index that begins later lacks the effects of approvals whose proposals came before.
    if (page?.first !== 1 || found.push(...page.transactions) > FOUND_MAX) return null
    // A node must not repeat a page for ever.
    if (page.next !== null && !isNewestFirst([placeIn(before), placeIn(page.next)])) return null
    before = page.next
  }
  const inRange = found.filter(({ height }) => height >= from && height <= to)
  if (!isNewestFirst(inRange)) return null
  return [...Map.groupBy(inRange.reverse(), ({ height }) => height)].map(
    ([height, transactions]) => ({ height, time: transactions[0]!.time, transactions }) as unknown as ExportedBlock,
  )
}
