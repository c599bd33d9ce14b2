/** Reads a table as `baton submit` does, for the targets of CSV and workbooks. */
import assert from 'node:assert/strict'
import { BatonError } from '@baton/shared/base/errors'
import type { InputLine } from '../../node-runtime/src/ledger-tools/input/input-line.ts'
import { recordMapping } from '../../node-runtime/src/ledger-tools/input/table/mapping.ts'
import { Survey } from '../../node-runtime/src/ledger-tools/input/table/survey.ts'
import type { TableOptions } from '../../node-runtime/src/ledger-tools/input/table/table.ts'

const BY_NUMBER = recordMapping('r/{No}')

/**
 * Reads with a mapping, or for some lengths of the input without, which suggests one. Each action is JSON, and a refusal is BAD_REQUEST. A `TypeError`
 * is a bug, also when the reader has called it a damaged file.
 */
export async function checkTable(
  { length }: Buffer,
  read: (options: TableOptions) => AsyncIterable<readonly InputLine[]>,
): Promise<void> {
  try {
    for await (const lines of read({ mapping: length % 5 === 0 ? null : BY_NUMBER, survey: new Survey() })) {
      for (const { text, wrong } of lines) if (wrong === undefined) assert.ok(JSON.parse(text).put)
    }
  } catch (error) {
    if (!(error instanceof BatonError) || error.code !== 'BAD_REQUEST') throw error
    if (error.cause instanceof TypeError) throw error.cause
  }
}
