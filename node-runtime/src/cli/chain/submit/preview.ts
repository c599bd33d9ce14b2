/** Shows what a file would submit. It needs no network and no key, and signs nothing. */
import { hash } from 'node:crypto'
import { LIMITS } from '@baton/shared/limits'
import { type InputLine, nameOf } from '../../../input/input-line.ts'
import { type InputOptions, readLines } from '../../../input/lines.ts'
import { Survey } from '../../../input/table/survey.ts'
import { type OutputOptions, print, printJson } from '../../../program/command-io.ts'
import { EXIT_STATUS } from '../../../program/exit-status.ts'
import { inputOf, type ReadingOptions } from './input.ts'
import { type LineContent, readLine } from './prepare-line.ts'
import { format } from './tally.ts'

const SHOWN = 3
const LISTED_MAX = 20
const SHOWN_CHARACTERS = 1_000
const SEPARATOR_NAMES: Readonly<Record<string, string>> = { ';': 'semicolons', ',': 'commas', '\t': 'tabs' }

interface Sample {
  readonly line: InputLine
  readonly content: LineContent
}

interface Wrong {
  readonly line: InputLine
  readonly why: string
}

interface Findings {
  readonly survey: Survey
  readonly lines: number
  readonly first: readonly Sample[]
  /** Null when it is among the first ones. */
  readonly last: Sample | null
  readonly wrong: { readonly count: number; readonly listed: readonly Wrong[] }
}

/** Sets the exit status when a line is wrong. @throws BatonError like `readLines` */
export async function preview(file: string, options: ReadingOptions & OutputOptions): Promise<void> {
  const findings = await examine(file, inputOf(options))
  if (options.json) printJson(asJson(file, findings))
  else print(asText(file, findings))
  if (findings.wrong.count > 0) process.exitCode = EXIT_STATUS.client
}

async function examine(file: string, options: InputOptions): Promise<Findings> {
  const survey = new Survey()
  const records = new WrittenRecords(survey)
  const first: Sample[] = []
  const listed: Wrong[] = []
  let last: Sample | null = null
  let count = 0
  let lines = 0
  for await (const line of readLines(file, { ...options, survey })) {
    lines += 1
    const content = readLine(line)
    if (!content.ok) {
      count += 1
      if (listed.length < LISTED_MAX) listed.push({ line, why: content.why })
      continue
    }
    const sample = { line, content: content.value }
    if (first.length < SHOWN) first.push(sample)
    else last = sample
    if (content.value.kind === 'signed') continue
    for (const action of content.value.actions) if (action.kind === 'put') records.add(action.key, line.number)
  }
  return { survey, lines, first, last, wrong: { count, listed } }
}

/** Notes records that are written twice. */
class WrittenRecords {
  readonly #survey: Survey
  /** 52 bits of the digest of each key: a whole number takes a quarter of the memory of a text. */
  readonly #digests = new Set<number>()

  constructor(survey: Survey) {
    this.#survey = survey
  }

  add(key: string, line: number): void {
    const digest = Number.parseInt(hash('sha256', key).slice(0, 13), 16)
    if (this.#digests.has(digest)) {
      this.#survey.note('an earlier line writes the same record, and this one a new version of it', line)
    } else if (this.#digests.size < LIMITS.previewedKeys) this.#digests.add(digest)
    else this.#survey.note('there are too many records to find all that are written twice', line)
  }
}

function asText(file: string, { survey, lines, first, last, wrong }: Findings): string {
  const { header, notes, encoding } = survey
  const name = file === '-' ? 'standard input' : file
  const separator = header === null ? '' : (SEPARATOR_NAMES[header.separator] ?? `the separator ${header.separator}`)
  const kind = header === null ? 'actions in JSON' : `a table with ${separator}`
  const shown = (sample: Sample) => `  ${nameOf(sample.line)}: ${cut(sample.line.text)}`
  const more = wrong.count - wrong.listed.length
  return [
    `${name}: ${kind}, ${encoding.toUpperCase()}, ${format(lines)} ${header === null ? 'lines' : 'rows'}`,
    ...(header === null
      ? []
      : [`columns (line ${header.line}): ${header.columns.given.map((column) => JSON.stringify(column)).join(', ')}`]),
    ...(first.length === 0 ? [] : ['actions to be signed:', ...first.map(shown)]),
    ...(last === null ? [] : ['  …', shown(last)]),
    ...(notes.length === 0 ? [] : ['please check:']),
    ...notes.map(
      (note) => `  line ${note.line}${note.count > 1 ? ` and ${format(note.count - 1)} more` : ''}: ${note.what}`,
    ),
    ...(wrong.count === 0 ? [] : [`${format(wrong.count)} wrong:`]),
    ...wrong.listed.map(({ line, why }) => `  ${nameOf(line)}: ${why}`),
    ...(more > 0 ? [`  … and ${format(more)} more`] : []),
    'Nothing was signed or sent.',
  ].join('\n')
}

function cut(text: string): string {
  return text.length > SHOWN_CHARACTERS ? `${text.slice(0, SHOWN_CHARACTERS)}…` : text
}

function shownContent(content: LineContent): object {
  if (content.kind === 'signed') return { signed: true }
  const [action, ...others] = content.actions
  return others.length === 0 ? { action } : { actions: content.actions }
}

function asJson(file: string, { survey, lines, first, last, wrong }: Findings): object {
  const { header, notes, encoding } = survey
  const place = ({ number, item }: InputLine) => (item === null ? { line: number } : { line: number, item })
  const shown = ({ line, content }: Sample) => ({
    ...place(line),
    ...shownContent(content),
  })
  return {
    file,
    encoding,
    ...(header === null ? {} : { separator: header.separator, columns: header.columns.given, headerLine: header.line }),
    lines,
    first: first.map(shown),
    last: last === null ? null : shown(last),
    notes,
    wrong: wrong.count,
    errors: wrong.listed.map(({ line, why }) => ({ ...place(line), why })),
  }
}
