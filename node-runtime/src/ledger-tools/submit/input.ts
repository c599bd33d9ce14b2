/** How `submit` reads its file, and the check of the whole file before anything is sent (CLI14). */

import { hash } from 'node:crypto'
import { BatonError } from '@baton/shared/base/errors'
import type { PublicKey } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { assetName, readerNames } from '../../client/action-fields.ts'
import type { BatonClient } from '../../client/baton-client.ts'
import { nullFor } from '../../client/proof-source.ts'
import { printAside } from '../../platform/program/command-io.ts'
import { ListingError } from '../../platform/program/listing-error.ts'
import { checked } from '../../platform/text/check-input.ts'
import { type InputLine, nameOf } from '../input/input-line.ts'
import { type InputOptions, isStream, readLines } from '../input/lines.ts'
import { type Mapping, readMapping, recordMapping } from '../input/table/mapping.ts'
import { PaymentChecks } from './payment-checks.ts'
import { type Plan, planOf } from './plan.ts'
import type { ReadingOptions } from './reading-options.ts'

const LEFT_OUT_TOLD = 20
/** What a line takes in memory beside its text. */
const LINE_BYTES = 200

/** @throws BatonError BAD_REQUEST, CONFIG_UNREADABLE */
export function inputOf(options: ReadingOptions): InputOptions {
  const { encoding, accept, total, headerLine, sheet, skip, trim, json } = options
  let leftOut = 0
  const onLeftOut = (line: number, what: string): void => {
    leftOut += 1
    if (json) process.stderr.write(`${JSON.stringify({ line, leftOut: what })}\n`)
    else if (leftOut <= LEFT_OUT_TOLD) printAside(`line ${line} is left out: ${what}`)
    else if (leftOut === LEFT_OUT_TOLD + 1) process.stderr.write('more lines are left out; use --json to see all\n')
  }
  const skips: InputOptions['skips'] =
    skip &&
    (({ line, isHidden }) => skip.some((each) => (each === 'hidden' ? isHidden : line >= each.from && line <= each.to)))
  const named = options.sealFor?.flatMap((names) => names.split(',').map((name) => name.trim()))
  const sealFor = named && checked(readerNames, named, '--seal-for')
  return { encoding, accept, total, headerLine, sheet, skips, trim, sealFor, onLeftOut, mapping: mappingOf(options) }
}

/** A digest of what decides the action of a row, beside its cells. Null for JSON. */
export function readingOf({ mapping, encoding, trim }: InputOptions): string | null {
  return mapping ? hash('sha256', JSON.stringify([mapping.text, encoding, trim])).slice(0, 16) : null
}

export interface CheckedInput {
  /** Null for a pipe whose lines are sent as they come. */
  readonly plan: Plan | null
  readonly checks: PaymentChecks
  /** The sheet that is read, if the file is a workbook. */
  readonly sheet: string | null
  readonly isPipe: boolean
  /** Reads the input before `lines` does. Of a pipe, it keeps all lines in memory for that. */
  ahead(): AsyncIterable<InputLine>
  /** @param signal ends the wait for a silent pipe */
  lines(signal: AbortSignal): AsyncIterable<InputLine>
}

/**
 * Reads the whole file once, and refuses it if a line is in doubt. A pipe ends at its first such line instead, unless an option needs all of it.
 * @throws BatonError BAD_REQUEST, and like `readLines` and `client.query`
 */
export async function checkFile(
  file: string,
  { given, options }: { readonly given: InputOptions; readonly options: ReadingOptions },
  client: BatonClient,
  signer: PublicKey | null,
): Promise<CheckedInput> {
  let sheet: string | null = null
  const onSheet = (name: string) => {
    sheet = name
  }
  let input: InputOptions = { ...given, decimalsOf: decimalsFrom(client), onSheet }
  let kept: readonly InputLine[] | null = null
  const checks = new PaymentChecks(options, input, client)
  const isPipe = await isStream(file)
  async function* ahead() {
    if (isPipe) kept ??= await inMemory(readLines(file, input))
    yield* kept ?? readLines(file, input)
  }
  async function* lines(signal: AbortSignal) {
    yield* kept ?? readLines(file, { ...input, signal })
  }
  const needsAll = options.references === false || (options.count ?? options.total) !== undefined
  const plan = isPipe && !needsAll ? null : await planOf(ahead(), signer, checks)
  if (plan !== null) input = { ...input, onLeftOut: () => undefined }
  if (!plan?.doubted.count) return { plan, checks, sheet, isPipe, ahead, lines }
  const told = plan.doubted.asText((line) => `${nameOf(line)}: ${line.wrong}`)
  throw new ListingError('BAD_REQUEST', [`${file} is in doubt, so nothing was sent:`, ...told], {
    remedy: 'correct the file or the mapping; --preview shows what would be signed',
  })
}

async function inMemory(lines: AsyncIterable<InputLine>): Promise<readonly InputLine[]> {
  const kept: InputLine[] = []
  let bytes = 0
  for await (const line of lines) {
    kept.push(line)
    bytes += line.text.length + LINE_BYTES
    if (bytes > LIMITS.pipeBytes)
      throw new BatonError(
        'BAD_REQUEST',
        `the input must be checked as a whole, and is too long for a pipe at ${nameOf(line)}: nothing was sent`,
        {
          remedy: 'save it as a file, and submit that',
        },
      )
  }
  return kept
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
