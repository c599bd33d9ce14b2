/** Shows what a file would submit. It needs no network and no key, and signs nothing. */

import { apiCredentials } from '../../client/api-credentials.ts'
import { BatonClient } from '../../client/baton-client.ts'
import { nodeUrls } from '../../client/node-urls.ts'
import { shownAmount, withAccounts } from '../../client/shown-action.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { EXIT_STATUS } from '../../platform/program/exit-status.ts'
import { inDecimals } from '../../platform/text/in-decimals.ts'
import { oneLine } from '../../platform/text/inert.ts'
import { quoted } from '../../platform/text/invisible.ts'
import { nameOf, placeOf } from '../input/input-line.ts'
import { namesOf } from '../input/table/suggest-mapping.ts'
import type { Survey } from '../input/table/survey.ts'
import { examine, type Findings, type Sample } from './findings.ts'
import { inputOf } from './input.ts'
import { actionsIn } from './line-digest.ts'
import type { Listed } from './listed.ts'
import type { LineContent } from './prepare-line.ts'
import type { ReadingOptions } from './reading-options.ts'
import { formatCount } from './tally.ts'

/** How long a node has to tell the decimals of an asset. */
const ASK_MS = 3_000
const SHOWN_AMOUNTS = 10
const SHOWN_CHARACTERS = 1_000
const SEPARATOR_NAMES: Readonly<Record<string, string>> = { ';': 'semicolons', ',': 'commas', '\t': 'tabs' }

/** Sets the exit status when a line is wrong. @throws BatonError like `readLines` */
export async function preview(
  file: string,
  options: ReadingOptions & { readonly url?: readonly string[] },
): Promise<void> {
  const input = inputOf(options)
  const asks = options.url !== undefined && input.mapping?.pays !== false
  const client = asks ? new BatonClient({ ...apiCredentials(), urls: nodeUrls(options.url), retryForMs: ASK_MS }) : null
  const findings = await examine(file, input, options, client).finally(() => client?.close())
  if (options.json) printJson(asJson(file, findings))
  else print(asText(file, findings, input.mapping?.amount?.decimals))
  if (findings.wrong.count > 0) process.exitCode = EXIT_STATUS.client
}

function asText(
  file: string,
  { survey, lines, first, last, wrong, leftOut, doubts, sums, decimals, records }: Findings,
  ofMapping: number | undefined,
): string {
  const { header, notes } = survey
  const decimalsOf = (asset: string | null | undefined) => decimals.get(asset ?? '') ?? ofMapping
  const shown = (sample: Sample) => {
    const amounts = actionsIn(sample.content)
      .slice(0, SHOWN_AMOUNTS)
      .flatMap((action) => {
        const asset = 'asset' in action ? action.asset : undefined
        return 'amount' in action && asset && decimalsOf(asset)
          ? [` = ${shownAmount(action.amount, asset, decimalsOf(asset))}`]
          : []
      })
    return `  ${nameOf(sample.line)}: ${cut(textOf(sample))}${amounts.join(',')}`
  }
  return [
    `${file === '-' ? 'standard input' : file}: ${kindOf(survey)}, ${formatCount(lines)} ${header === null ? 'lines' : 'rows'}`,
    ...(header === null || header.line === 0 ? [] : [`columns (line ${header.line}): ${namesOf(header.columns)}`]),
    ...(first.length === 0 ? [] : ['actions to be signed:', ...first.map(shown)]),
    ...(last === null ? [] : ['  …', shown(last)]),
    ...[...sums.values()].map(({ kind, asset, count, amount }) => {
      const units = asset === null ? 'units' : `minor units of ${asset}`
      const declared = decimalsOf(asset)
      return `sum of ${formatCount(count)} × ${kind}: ${amount} ${units}${declared ? `, which is ${inDecimals(amount, declared)}` : ''}`
    }),
    ...(records.sealed === 0
      ? []
      : [`${formatCount(records.sealed)} of ${formatCount(records.all)} records are sealed; their keys stay visible`]),
    ...titled('left out', leftOut, ({ line, what }) => `line ${line}: ${what}`),
    ...(notes.length === 0 ? [] : ['please check:']),
    ...notes.map(
      (note) => `  line ${note.line}${note.count > 1 ? ` and ${formatCount(note.count - 1)} more` : ''}: ${note.what}`,
    ),
    ...titled('wrong', wrong, ({ line, why }) => `${nameOf(line)}: ${why}`),
    ...(doubts === 0 ? [] : ['While a line is in doubt, the whole file is refused.']),
    'Nothing was signed or sent.',
  ]
    .map(oneLine)
    .join('\n')
}

function kindOf({ encoding, separator, sheet }: Survey): string {
  if (sheet !== null) return `the sheet ${quoted(sheet)} of a workbook`
  const kind =
    separator === null
      ? 'actions in JSON'
      : `a table with ${SEPARATOR_NAMES[separator] ?? `the separator ${separator}`}`
  return `${kind}, ${encoding?.toUpperCase()}`
}

function titled<Item>(title: string, items: Listed<Item>, asLine: (item: Item) => string): readonly string[] {
  return items.count === 0 ? [] : [`${formatCount(items.count)} ${title}:`, ...items.asText(asLine)]
}

/** A line that only writes records is shown as it is, because a value is easier to read as an object. */
function textOf({ line, content }: Sample): string {
  const actions = actionsIn(content)
  if (actions.every(({ kind }) => kind === 'put') && line.sealFor === undefined) return line.text
  const shown = actions.map(withAccounts).map(asLine)
  return JSON.stringify(shown.length === 1 ? shown[0] : { all: shown })
}

/** The action as in a line. */
function asLine({ kind, ...fields }: Readonly<Record<string, unknown>>): object {
  const actions = Array.isArray(fields.actions) ? { actions: fields.actions.map(asLine) } : {}
  return { ['readers' in fields ? 'seal' : `${kind}`]: { ...fields, ...actions } }
}

function cut(text: string): string {
  return text.length > SHOWN_CHARACTERS ? `${text.slice(0, SHOWN_CHARACTERS)}…` : text
}

function shownContent(content: LineContent): object {
  if (content.kind === 'signed') return { signed: true }
  const [action, ...others] = content.actions
  return others.length === 0 ? { action } : { actions: content.actions }
}

function asJson(file: string, { survey, lines, first, last, wrong, leftOut, doubts, sums }: Findings): object {
  const { header, notes, encoding, separator, sheet } = survey
  const shown = ({ line, content }: Sample) => ({ ...placeOf(line), ...shownContent(content) })
  return {
    file,
    ...(sheet === null ? { encoding } : { sheet }),
    ...(separator === null ? {} : { separator }),
    ...(header === null ? {} : { columns: header.columns.given, headerLine: header.line }),
    lines,
    first: first.map(shown),
    last: last === null ? null : shown(last),
    sums: [...sums.values()].map((sum) => ({ ...sum, amount: `${sum.amount}` })),
    leftOut: leftOut.count,
    leftOutLines: leftOut.first,
    notes,
    doubts,
    wrong: wrong.count,
    errors: wrong.first.map(({ line, why }) => ({ ...placeOf(line), why, doubt: line.doubt })),
  }
}
