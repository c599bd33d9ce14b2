/** The history of token tables (NW3). With it the certificates of old blocks can be checked without the chain. */
import { encodeCanonical } from '../../../base/codec/cbor.ts'
import type { FieldReader } from '../../../base/codec/field-reader.ts'
import type { Credential, Height } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { damaged, storedField } from '../state/stored-field.ts'
import type { ChainReader, LedgerWrite } from '../store.ts'
import { SYSTEM_PREFIX } from '../types.ts'
import { credentialsOf, type TokenTable } from './tokens.ts'

/** Height of the last block that changed the table. */
export const CHANGED_KEY = `${SYSTEM_PREFIX}tokens-changed`

type Reader = Pick<ChainReader, 'stateValue'>

/** The writes for a block that changed the token table. Each row names the height of the previous one. */
export function writeTokenHistory(table: TokenTable, height: Height, reader: Reader): readonly LedgerWrite[] {
  return [
    tokenHistoryRow(table, height, changedAt(reader)),
    { kind: 'state', key: CHANGED_KEY, value: encodeCanonical([height]) },
  ]
}

/** @param before height of the previous row; 0: there is none */
export function tokenHistoryRow(table: TokenTable, height: Height, before: Height) {
  return rowWrite(credentialsOf(table), height, before)
}

function rowWrite(credentials: readonly Credential[], height: Height, before: Height) {
  const pairs = credentials.map(({ grant, certificate }) => [grant, certificate])
  return { kind: 'state', key: historyKey(height), value: encodeCanonical([before, pairs]) } satisfies LedgerWrite
}

/** The rows from the one of height `last` down. */
export function* rowsFrom(reader: Reader, last: Height): Iterable<ReturnType<typeof readRow> & { height: Height }> {
  for (let height = last; height > 0;) {
    const row = storedField(reader.stateValue(historyKey(height)), readRow)
    if (row === null || row.before >= height) return
    yield { ...row, height }
    height = row.before
  }
}

/** RT2: lets the history begin with a row of this height, as it does in a node that has taken the state of that height. */
export function beginTokenHistory(reader: Reader, height: Height): readonly LedgerWrite[] {
  const rows = [...rowsFrom(reader, changedAt(reader))]
  const [next, earlier] = [rows.findLast((row) => row.height > height), rows.filter((row) => row.height <= height)]
  if (earlier.length === 0) return []
  return [
    ...earlier.map((row): LedgerWrite => ({ kind: 'state', key: historyKey(row.height), value: null })),
    rowWrite(earlier[0]!.credentials, height, 0 as Height),
    next === undefined
      ? { kind: 'state', key: CHANGED_KEY, value: encodeCanonical([height]) }
      : rowWrite(next.credentials, next.height, height),
  ]
}

/** The credentials in the row of exactly this height. */
export function credentialsChangedAt(reader: Reader, height: Height): readonly Credential[] {
  return storedField(reader.stateValue(historyKey(height)), readRow)?.credentials ?? []
}

/**
 * The credentials for the token table after the block of this height, sorted by cluster. Null when the history begins later.
 * @throws BatonError STORAGE_DAMAGED when it ends at a row that is missing (HI3)
 */
export function credentialsAt(reader: Reader, height: Height): readonly Credential[] | null {
  let oldest: { readonly before: Height } | null = null
  for (const row of rowsFrom(reader, changedAt(reader))) {
    if (row.height <= height) return row.credentials
    oldest = row
  }
  if (oldest === null ? reader.stateValue(CHANGED_KEY) === null : oldest.before === 0) return null
  throw damaged('a row of the history of tokens is missing')
}

function readRow(fields: FieldReader) {
  return {
    before: fields.height(),
    credentials: fields.list(LIMITS.clusters, (item) => item.array((pair) => pair.credential())),
  }
}

export function changedAt(reader: Reader): Height {
  return storedField(reader.stateValue(CHANGED_KEY), (fields) => fields.height()) ?? (0 as Height)
}

export function historyKey(height: Height): string {
  return `${SYSTEM_PREFIX}tokens/${height}`
}
