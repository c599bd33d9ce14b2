/** How `submit` reads its file, and the check of the whole file before anything is sent. */
import { BatonError } from '@baton/shared/errors'
import type { BatonClient } from '../../../client/baton-client.ts'
import { countLines, type InputOptions } from '../../../input/lines.ts'
import { type Mapping, readMapping, recordMapping } from '../../../input/table/mapping.ts'

export interface ReadingOptions {
  /** Standard name. */
  readonly encoding?: string
  /** For a table: the key of the record that a row writes, or the file of a mapping. */
  readonly record?: string
  readonly mapping?: string
}

/** @throws BatonError BAD_REQUEST, CONFIG_UNREADABLE */
export function inputOf(options: ReadingOptions): InputOptions {
  return { encoding: options.encoding, mapping: mappingOf(options) }
}

export interface CheckedInput {
  /** The number of actions. Null for input that can be read only once. */
  readonly total: number | null
  /** With which the file is read for submission. */
  readonly input: InputOptions
}

/** Reads the whole file once. @throws BatonError like `readLines` */
export async function checkInput(file: string, input: InputOptions, _client: BatonClient): Promise<CheckedInput> {
  return { total: await countLines(file, input), input }
}

/** Null when the user gave none. */
function mappingOf({ record, mapping }: ReadingOptions): Mapping | null {
  if (record !== undefined && mapping !== undefined) {
    throw new BatonError('BAD_REQUEST', '--record and --mapping both say what a row writes', {
      remedy: 'give only --mapping, with the key in its file: {"put":{"key":"receivable/{Invoice no.}"}}',
    })
  }
  if (record !== undefined) return recordMapping(record)
  return mapping === undefined ? null : readMapping(mapping)
}
