/** How `submit` reads its file, and the check of the whole file before anything is sent (CLI14). */
import { hash } from 'node:crypto'
import { BatonError } from '@baton/shared/errors'
import { PLAIN_FIELDS } from '../../../client/action-fields.ts'
import type { BatonClient } from '../../../client/baton-client.ts'
import { type InputLine, nameOf } from '../../../input/input-line.ts'
import { type InputOptions, isStream, readPieces } from '../../../input/lines.ts'
import { type Mapping, readMapping, recordMapping } from '../../../input/table/mapping.ts'
import type { ReadingOptions } from './reading-options.ts'
import { format } from './tally.ts'

const DOUBTS_TOLD = 5
const LEFT_OUT_TOLD = 20

/** @throws BatonError BAD_REQUEST, CONFIG_UNREADABLE */
export function inputOf(options: ReadingOptions): InputOptions {
  const { encoding, accept, headerLine, sheet, skip, trim, json } = options
  let leftOut = 0
  const onLeftOut = (line: number, what: string): void => {
    leftOut += 1
    if (json) process.stderr.write(`${JSON.stringify({ line, leftOut: what })}\n`)
    else if (leftOut <= LEFT_OUT_TOLD) process.stderr.write(`line ${line} is left out: ${what}\n`)
    else if (leftOut === LEFT_OUT_TOLD + 1) process.stderr.write('more lines are left out; use --json to see all\n')
  }
  const skips: InputOptions['skips'] =
    skip &&
    (({ line, isHidden }) => skip.some((each) => (each === 'hidden' ? isHidden : line >= each.from && line <= each.to)))
  return { encoding, accept, headerLine, sheet, skips, trim, onLeftOut, mapping: mappingOf(options) }
}

/** A digest of what decides the action of a row, beside its cells. Null for JSON. */
export function readingOf({ mapping, encoding, trim }: InputOptions): string | null {
  return mapping ? hash('sha256', JSON.stringify([mapping.text, encoding, trim])).slice(0, 16) : null
}

export interface CheckedInput {
  /** The number of actions. Null for input that can be read only once. */
  readonly total: number | null
  /** The sheet that is read, if the file is a workbook. */
  readonly sheet: string | null
  /** With which the file is read for submission. */
  readonly input: InputOptions
}

/**
 * Reads the whole file once, and refuses it if a line is in doubt. Input that can be read only once ends at its first such line instead.
 * @throws BatonError BAD_REQUEST, and like `readLines` and `client.query`
 */
export async function checkFile(file: string, options: InputOptions, client: BatonClient): Promise<CheckedInput> {
  const input = { ...options, decimalsOf: decimalsFrom(client) }
  if (await isStream(file)) return { total: null, sheet: null, input }
  const doubted: InputLine[] = []
  let doubts = 0
  let total = 0
  let sheet: string | null = null
  const onSheet = (name: string) => {
    sheet = name
  }
  for await (const lines of readPieces(file, { ...input, onSheet })) {
    total += lines.length
    for (const line of lines.filter(({ doubt }) => doubt !== undefined)) {
      doubts += 1
      if (doubted.length < DOUBTS_TOLD) doubted.push(line)
    }
  }
  if (doubts === 0) return { total, sheet, input: { ...input, onLeftOut: () => undefined } }
  const told = doubted.map((line) => `\n  ${nameOf(line)}: ${line.wrong}`).join('')
  const more = doubts > doubted.length ? `\n  … and ${format(doubts - doubted.length)} more` : ''
  throw new BatonError('BAD_REQUEST', `${file} may be misread, so nothing was sent:${told}${more}`, {
    remedy:
      'correct the file or the mapping; --preview shows what would be signed, and --accept signs it as it is written',
  })
}

/** Asks once for each asset, so that every reading of a file gives the same actions. Declared decimals never change. */
export function decimalsFrom(client: BatonClient): (asset: string) => Promise<number | null> {
  const known = new Map<string, number | null>()
  return async (asset) => {
    // A name that no asset can have makes its row wrong later.
    if (!PLAIN_FIELDS.issue.shape.asset.safeParse(asset).success) return null
    if (!known.has(asset)) {
      const { value } = await client.query(`asset/${asset}`).catch(withoutAssets)
      known.set(asset, (value as { decimals?: number } | null)?.decimals ?? null)
    }
    return known.get(asset) ?? null
  }
}

/** An application of a network's own may have no such query. Any other error leaves the decimals unknown, and ends the command. */
function withoutAssets(error: unknown): { readonly value: null } {
  if (error instanceof BatonError && (error.code === 'BAD_REQUEST' || error.code === 'NOT_FOUND'))
    return { value: null }
  throw error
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
