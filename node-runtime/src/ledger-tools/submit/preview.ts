/** Shows what a file would submit. It needs no network and no key, and signs nothing. */

import type { Party, Writers } from '@baton/shared/core/chain/transactions/actions'
import { OWNED_ACTIONS } from '@baton/shared/core/chain/transactions/actions'
import type { AnyAction } from '../../client/action.ts'
import { apiCredentials } from '../../client/api-credentials.ts'
import { BatonClient } from '../../client/baton-client.ts'
import { nodeUrls } from '../../client/node-urls.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { EXIT_STATUS } from '../../platform/program/exit-status.ts'
import { inDecimals } from '../../platform/text/in-decimals.ts'
import { oneLine } from '../../platform/text/inert.ts'
import { quoted } from '../../platform/text/invisible.ts'
import { describeParty } from '../account/describe.ts'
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
const SHOWN_CHARACTERS = 1_000
const SEPARATOR_NAMES: Readonly<Record<string, string>> = { ';': 'semicolons', ',': 'commas', '\t': 'tabs' }

/** Sets the exit status when a line is wrong. @throws BatonError like `readLines` */
export async function preview(
  file: string,
  options: ReadingOptions & { readonly url?: readonly string[] },
): Promise<void> {
  const input = inputOf(options)
  const asks = options.url !== undefined && input.mapping?.amount?.asset !== undefined
  const client = asks ? new BatonClient({ ...apiCredentials(), urls: nodeUrls(options.url), retryForMs: ASK_MS }) : null
  const findings = await examine(file, input, client).finally(() => client?.close())
  if (options.json) printJson(asJson(file, findings))
  else print(asText(file, findings))
  if (findings.wrong.count > 0) process.exitCode = EXIT_STATUS.client
}

function asText(
  file: string,
  { survey, lines, first, last, wrong, leftOut, doubts, sums, decimals, records }: Findings,
): string {
  const { header, notes } = survey
  const shown = (sample: Sample) => `  ${nameOf(sample.line)}: ${cut(textOf(sample))}`
  return [
    `${file === '-' ? 'standard input' : file}: ${kindOf(survey)}, ${formatCount(lines)} ${header === null ? 'lines' : 'rows'}`,
    ...(header === null || header.line === 0 ? [] : [`columns (line ${header.line}): ${namesOf(header.columns)}`]),
    ...(first.length === 0 ? [] : ['actions to be signed:', ...first.map(shown)]),
    ...(last === null ? [] : ['  …', shown(last)]),
    ...[...sums.values()].map(({ kind, asset, count, amount }) => {
      const units = asset === null ? 'units' : `minor units of ${asset}`
      const declared = decimals.get(asset ?? '')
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
  return JSON.stringify(actions.length === 1 ? withAccounts(actions[0]!) : { all: actions.map(withAccounts) })
}

/** The action as in a line, with its accounts in their written form. */
function withAccounts({ kind, ...fields }: AnyAction): object {
  const shown = (name: string, value: unknown): unknown => {
    if (name === 'actions') return (value as AnyAction[]).map(withAccounts)
    if (name === 'readers') return value
    if (typeof value === 'object' && name !== 'arguments')
      return { ...value, parties: (value as Writers).parties.map(describeParty) }
    // These two of format 1 have no row, and name their account as `pay` does.
    const row = kind === 'transfer' || kind === 'mint' ? OWNED_ACTIONS.pay : OWNED_ACTIONS[kind]
    const isAccount = row.fields.some((one) => one.name === name && (one.type === 'account' || one.type === 'payer'))
    return isAccount ? describeParty(value as Party) : value
  }
  return {
    ['readers' in fields ? 'seal' : kind]: Object.fromEntries(
      Object.entries(fields).map(([name, value]) => [name, shown(name, value)]),
    ),
  }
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
