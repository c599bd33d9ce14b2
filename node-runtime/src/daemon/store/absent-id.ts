/**
 * HI3: no hash shows that a transaction is absent, and one that seems absent is executed again. SQLite keeps each id twice, in its row and in the
 * index. If the index has lost an id to damage, the binary search for it ends beside the damaged entry: that is the id itself, with a few other digits,
 * or an entry that has misled the search, and is out of order. Only such entries are compared with their rows, which may not be in memory.
 */
import type { DatabaseSync } from 'node:sqlite'
import type { Hash } from '@baton/shared/base/ids'
import { damagedState } from '@baton/shared/core/chain/state/stored-field'

const DIGITS_MAX = 8
const side = (where: string) => `SELECT rowid AS row, id FROM transactions WHERE id ${where} LIMIT 2`
/** A search for equality can be misled where the other two are not. It then gives the row of another id. */
const EQUAL = side('= unhex(?1)')
const [BELOW, ABOVE] = [side('< unhex(?1) ORDER BY id DESC'), side('> unhex(?1) ORDER BY id')]

/** The function takes an id that the index lacks, and throws BatonError STORAGE_DAMAGED. */
export function absenceCheck(database: DatabaseSync): (id: Hash) => void {
  const ids = (rows: string) => `(SELECT lower(group_concat(hex(id))) FROM (${rows}))`
  const beside = database.prepare(`SELECT ${ids(BELOW)}, ${ids(ABOVE)}, ${ids(EQUAL)}`, { returnArrays: true })
  const differing = (rows: string) =>
    `SELECT 1 FROM (${rows}) entry LEFT JOIN transactions stored ON stored.rowid = entry.row WHERE stored.id IS NOT entry.id`
  const damaged = database.prepare(`${differing(BELOW)} UNION ALL ${differing(ABOVE)}`)
  return (id) => {
    const [below = [], above = [], [found] = [id]] = (beside.get(id) as unknown as (string | null)[]).map((text) =>
      text?.split(','),
    )
    const all = [...below.reverse(), id, ...above]
    const isOdd = all.some((one, at) => at > 0 && (one <= all[at - 1]! || isAlike(one, all[at - 1]!)))
    if (found !== id || (isOdd && damaged.get(id) !== undefined)) throw damagedState('the id of a transaction')
  }
}

function isAlike(one: string, other: string): boolean {
  let differing = 0
  for (let at = 0; at < one.length; at++) if (one[at] !== other[at] && ++differing > DIGITS_MAX) return false
  return true
}
