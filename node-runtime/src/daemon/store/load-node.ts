/** Loads and checks everything that a starting node needs. An altered row or a break in the hash chain is damage and never skipped (EL6, GU3). */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { compareTokens, HASH_PATTERN } from '@baton/shared/base/ids'
import { EMPTY_BASE } from '@baton/shared/core/mastership/guard/state'
import type { StoredNode } from '@baton/shared/core/node/store'
import { ENTRY_KINDS, isIntactEntry } from '@baton/shared/formats/log/entry-codec'
import type { LogBase, LogEntry } from '@baton/shared/formats/log/types'
import { storageDamaged } from '../../platform/files/storage-error.ts'
import { promisesIn } from './promise-table.ts'
import type { StoredView } from './stored-view.ts'

/**
 * @param keepsLongLog false: the log of a node that must re-sync is checked, but not returned
 * @throws BatonError STORAGE_DAMAGED with the table, the row and what is wrong with it
 */
export function loadNode(folder: string, stored: StoredView, keepsLongLog = true): StoredNode {
  const promises = promisesIn(stored.promises())
  const base = promises.base ?? EMPTY_BASE
  return {
    own: promises.own ?? null,
    challenges: promises.challenges ?? [],
    nodes: promises.nodes ?? null,
    promised: promises.promised,
    view: promises.view,
    required: promises.required ?? null,
    base,
    entries: checkedEntries(folder, stored, base, keepsLongLog || !promises.resync?.needed),
    masterships: promises.masterships,
    reshape: promises.reshape ?? null,
    recovered: promises.recovered ?? null,
    crossed: promises.crossed ?? null,
    resyncNeeded: promises.resync?.needed ?? false,
    resyncWhy: promises.resync?.why ?? '',
    isDiskIntact: promises.resync?.isDiskIntact,
  }
}

function checkedEntries(folder: string, stored: StoredView, base: LogBase, keeps: boolean): readonly LogEntry[] {
  const entries: LogEntry[] = []
  let last = base
  // From 0, not from the base: an entry below the base is damage too.
  for (const entry of stored.entries(0, Number.MAX_SAFE_INTEGER)) {
    const problem = entryProblem(last, entry)
    if (problem !== null) {
      const details = { table: 'log', index: entry.index, after: last.index }
      throw storageDamaged(folder, `log entry ${entry.index}: ${problem}`, details)
    }
    if (keeps) entries.push(entry)
    last = entry
  }
  return entries
}

function entryProblem(last: LogBase, entry: LogEntry): string | null {
  if (entry.index !== last.index + 1) return `it follows entry ${last.index}`
  if (!ENTRY_KINDS.includes(entry.kind)) return `its kind "${entry.kind}" does not exist`
  if (compareTokens(entry.token, last.token) < 0) return 'its token is lower than that of the entry before it'
  if (entry.previous !== last.hash) return 'it does not continue the hash chain'
  // Checked before hashing: the encoder treats a malformed hash as a bug of this program.
  if (!HASH_PATTERN.test(entry.previous)) return 'the hash of its predecessor is malformed'
  return isIntactEntry(sha256, entry) ? null : 'its content does not match its hash'
}
