/** How `submit` reads its file, and the check of the whole file before anything is sent (CLI14). */

import { hash } from 'node:crypto'
import { BatonError } from '@baton/shared/base/errors'
import type { PublicKey } from '@baton/shared/base/ids'
import { assetName, readerNames } from '../../client/action-fields.ts'
import type { BatonClient } from '../../client/baton-client.ts'
import { nullFor } from '../../client/proof-source.ts'
import { printAside } from '../../platform/program/command-io.ts'
import { ListingError } from '../../platform/program/listing-error.ts'
import { checked } from '../../platform/text/check-input.ts'
import { nameOf } from '../input/input-line.ts'
import { type InputOptions, isStream, readLines } from '../input/lines.ts'
import { type Mapping, readMapping, recordMapping } from '../input/table/mapping.ts'
import { type Plan, planOf } from './plan.ts'
import type { ReadingOptions } from './reading-options.ts'

const LEFT_OUT_TOLD = 20

/** @throws BatonError BAD_REQUEST, CONFIG_UNREADABLE */
export function inputOf(options: ReadingOptions): InputOptions {
  const { encoding, accept, headerLine, sheet, skip, trim, json } = options
  let leftOut = 0
  const onLeftOut = (line: number, what: string): void => {
    leftOut += 1
    if (json) process.stderr.write(`${JSON.stringify({ line, leftOut: what })}\n`)
    else if (leftOut <= LEFT_OUT_TOLD) printAside(`line ${line} is left out: ${what}`)
    else if (leftOut === LEFT_OUT_TOLD + 1) process.stderr.write('more lines are left out; use --json to see all\n')
  }
  const onWarning = (line: number, warning: string): void => {
    if (json) process.stderr.write(`${JSON.stringify({ line, warning })}\n`)
    else printAside(`warning: line ${line}: ${warning}`)
  }
  const skips: InputOptions['skips'] =
    skip &&
    (({ line, isHidden }) => skip.some((each) => (each === 'hidden' ? isHidden : line >= each.from && line <= each.to)))
  const named = options.sealFor?.flatMap((names) => names.split(',').map((name) => name.trim()))
  const sealFor = named && checked(readerNames, named, '--seal-for')
  return {
    encoding,
    accept,
    headerLine,
    sheet,
    skips,
    trim,
    sealFor,
    onLeftOut,
    onWarning,
    mapping: mappingOf(options),
  }
}

/** A digest of what decides the action of a row, beside its cells. Null for JSON. */
export function readingOf({ mapping, encoding, trim }: InputOptions): string | null {
  return mapping ? hash('sha256', JSON.stringify([mapping.text, encoding, trim])).slice(0, 16) : null
}

export interface CheckedInput {
  /** Null for input that can be read only once. */
  readonly plan: Plan | null
  /** The sheet that is read, if the file is a workbook. */
  readonly sheet: string | null
  /** With which the file is read for submission. */
  readonly input: InputOptions
}

/**
 * Reads the whole file once, and refuses it if a line is in doubt. Input that can be read only once ends at its first such line instead.
 * @throws BatonError BAD_REQUEST, and like `readLines` and `client.query`
 */
export async function checkFile(
  file: string,
  options: InputOptions,
  client: BatonClient,
  signer: PublicKey | null,
): Promise<CheckedInput> {
  const input = { ...options, decimalsOf: decimalsFrom(client) }
  if (await isStream(file)) return { plan: null, sheet: null, input }
  let sheet: string | null = null
  const onSheet = (name: string) => {
    sheet = name
  }
  const plan = await planOf(readLines(file, { ...input, onSheet }), signer)
  if (plan.doubted.count === 0)
    return { plan, sheet, input: { ...input, onLeftOut: () => undefined, onWarning: () => undefined } }
  const told = plan.doubted.asText((line) => `${nameOf(line)}: ${line.wrong}`)
  throw new ListingError('BAD_REQUEST', [`${file} may be misread, so nothing was sent:`, ...told], {
    remedy:
      'correct the file or the mapping; --preview shows what would be signed, and --accept signs it as it is written',
  })
}

/** Asks once for each asset, so that every reading of a file gives the same actions. Declared decimals never change. */
export function decimalsFrom(client: Pick<BatonClient, 'query'>): (asset: string) => Promise<number | null> {
  const known = new Map<string, number | null>()
  return async (asset) => {
    // A name that no asset can have makes its row wrong later.
    if (!assetName.safeParse(asset).success) return null
    if (!known.has(asset)) {
      // An application of a network's own may have no such query.
      const answer = await client.query(`asset/${asset}`).catch(nullFor('BAD_REQUEST', 'NOT_FOUND'))
      known.set(asset, (answer?.value as { decimals?: number } | null)?.decimals ?? null)
    }
    return known.get(asset) ?? null
  }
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
