/**
 * How a row of a table becomes an action. A mapping is an action as in JSON lines, in which `{Column}` stands for the cell of that column, and the
 * forms of columns with numbers and dates.
 */
import { BatonError } from '@baton/shared/base/errors'
import { failure, type Result, success } from '@baton/shared/base/result'
import * as z from 'zod'
import { reasonOf } from '../../../platform/files/file-error.ts'
import { quoted } from '../../../platform/text/invisible.ts'
import { fieldText } from '../../../platform/text/json-field.ts'
import { lookAlikeIn } from '../../../platform/text/look-alike.ts'
import { readText } from '../../../platform/text/read-text.ts'
import { type Format, formatSchema, plain } from './format.ts'
import { isBlank } from './row.ts'
import type { TableRow } from './table-row.ts'
import { columnsOf, parseTemplate, type Template } from './template.ts'

export interface Mapping {
  /** As compact JSON, without what leaves the actions as they are. */
  readonly text: string
  /** All columns that it names. */
  readonly columns: readonly string[]
  readonly formats: Readonly<Record<string, Format>>
  /** The columns that it signs, expects values in, or ignores. A table of payments may have no others. */
  readonly settled: readonly string[]
  /** By column: the cells with which a row may be signed. */
  readonly expected: Readonly<Record<string, readonly string[]>>
  /** True when an action has all cells of its row. */
  readonly isWhole: boolean
  /** True when its actions move money. */
  readonly pays: boolean
  /** The columns that make the key of a record, or the reference of a payment. */
  readonly identifying: readonly string[]
  /** The column with the amount of a payment, its asset, and its `minorUnits` if that is a number. Units of the network have no asset. */
  readonly amount: {
    readonly column: string
    readonly asset: Template | undefined
    readonly decimals: number | undefined
  } | null
  /** True when the action of a row has a number that follows from the rows before it. */
  readonly isNumbered: boolean
  /** The action as a JSON line. Fails with BAD_REQUEST. */
  write(row: TableRow): Result<string>
}

type Field = (row: TableRow) => Result<string>

/** The whole row under one key. @param key `receivable/{Invoice no.}` @throws BatonError BAD_REQUEST */
export function recordMapping(key: string): Mapping {
  return mappingFrom(JSON.stringify({ put: { key } }), '--record')
}

/** @throws BatonError BAD_REQUEST */
export function readMapping(file: string): Mapping {
  let text: string
  try {
    text = readText(file)
  } catch (error) {
    throw new BatonError('CONFIG_UNREADABLE', `the mapping ${file} cannot be read: ${reasonOf(error)}`, {
      cause: error,
    })
  }
  return mappingFrom(text, file)
}

const template = z.string().transform((text, context) => {
  const parsed = parseTemplate(text)
  if (parsed.ok) return parsed.value
  context.addIssue(parsed.why)
  return z.NEVER
})
const column = template.refine(
  (parts) => parts.length === 1 && 'column' in parts[0]!,
  'must be a column, such as "{Amount}"',
)
const count = z.union([z.int().min(0), column], 'must be a whole number or a column, such as "{Amount}"')
const record = z.strictObject({ key: template, value: z.unknown().optional(), ifVersion: count.optional() })
const schema = z.strictObject({
  columns: z.record(z.string(), formatSchema).default({}),
  ignore: z.array(z.string(), 'must be a list of columns, such as ["Note"]').default([]),
  expect: z.record(z.string(), z.array(z.string(), 'must be a list of cells, such as ["open"]')).default({}),
  put: record.optional(),
  seal: record.extend({ readers: z.array(template).min(1, 'must not be empty') }).optional(),
  transfer: z.strictObject({ to: template, amount: count, sequence: count }).optional(),
  mint: z.strictObject({ to: template, amount: count }).optional(),
  pay: z
    .strictObject({ to: template, amount: count, asset: template.optional(), reference: template.optional() })
    .optional(),
  issue: z.strictObject({ to: template, amount: count, asset: template, reference: template.optional() }).optional(),
})
const KINDS = ['put', 'transfer', 'mint', 'pay', 'issue', 'seal'] as const

function mappingFrom(text: string, source: string): Mapping {
  let json: unknown
  try {
    json = JSON.parse(text)
  } catch (error) {
    throw wrong(source, `not JSON: ${lookAlikeIn(text) ?? reasonOf(error)}`)
  }
  const parsed = schema.safeParse(json)
  if (!parsed.success) {
    const issue = parsed.error.issues[0]!
    throw wrong(source, [issue.path.join('.'), issue.message].filter((part) => part !== '').join(': '))
  }
  const { columns, ignore, expect, seal, put = seal, transfer, mint, pay, issue } = parsed.data
  const used = new Set(Object.keys(expect))
  const note = (parts: Template): Template => {
    for (const name of columnsOf(parts)) used.add(name)
    return parts
  }
  const number = (given: number | Template): Field =>
    typeof given === 'number' ? () => success(`${given}`) : wholeNumber(note(given))
  const [kind, ...others] = KINDS.filter((name) => parsed.data[name] !== undefined)
  if (kind === undefined || others.length > 0) throw wrong(source, `it must have one of ${KINDS.join(', ')}`)
  const fields: Record<string, Field> = {}
  if (put !== undefined) {
    fields.key = identifier('key', note(put.key))
    if (columnsOf(put.key).length === 0)
      throw wrong(source, 'the key has no column, so that all rows would write the same record')
    const value = valueField(put.value, text, kind, note)
    if (!value.ok) throw wrong(source, `${kind}.value: ${value.why}`)
    fields.value = value.value
    if (put.ifVersion !== undefined) fields.ifVersion = number(put.ifVersion)
  }
  if (seal !== undefined) {
    const readers = seal.readers.map((reader) => asText(note(reader)))
    fields.readers = (row) => {
      const names = joined(readers.map((reader) => ['', reader(row)]))
      return names.ok ? success(`[${names.value}]`) : names
    }
  }
  if (transfer !== undefined) {
    const { to, amount, sequence } = transfer
    fields.to = asText(note(to))
    fields.amount = number(amount)
    fields.sequence = typeof sequence === 'number' ? (row) => success(`${sequence + row.before}`) : number(sequence)
  }
  const payment = mint ?? pay ?? issue
  if (payment !== undefined) {
    fields.to = asText(note(payment.to))
    fields.amount = number(payment.amount)
  }
  const paid = (payment ?? transfer)?.amount
  const asset = pay?.asset ?? issue?.asset
  if (asset !== undefined) fields.asset = asText(note(asset))
  const reference = pay?.reference ?? issue?.reference
  if (reference !== undefined) {
    if (columnsOf(reference).length === 0)
      throw wrong(source, 'the reference has no column, so that only one row would be paid')
    fields.reference = identifier('reference', note(reference))
  }
  const [paidIn] = typeof paid === 'object' ? columnsOf(paid) : []
  const form = columns[paidIn ?? '']
  const decimals = form?.kind === 'number' && typeof form.minorUnits === 'number' ? form.minorUnits : undefined
  const amount = paidIn === undefined ? null : { column: paidIn, asset, decimals }
  const byAsset = Object.values(columns).some((format) => format.kind === 'number' && format.minorUnits === 'asset')
  if (byAsset && amount?.asset === undefined) {
    throw wrong(source, '"minorUnits":"asset" needs pay or issue with an asset, and a column as the amount')
  }
  return {
    text: JSON.stringify({ ...(json as object), ignore: undefined, expect: undefined }),
    columns: [...new Set([...Object.keys(columns), ...used])],
    formats: columns,
    settled: [...used, ...ignore],
    expected: expect,
    isWhole: put !== undefined && put.value === undefined,
    pays: put === undefined,
    identifying: columnsOf(put?.key ?? reference ?? []),
    amount,
    isNumbered: typeof transfer?.sequence === 'number',
    write: (row) => {
      const content = joined(Object.entries(fields).map(([name, field]) => [`"${name}":`, field(row)]))
      return content.ok ? success(`{"${kind}":{${content.value}}}`) : content
    },
  }
}

function wrong(source: string, why: string): BatonError {
  return new BatonError('BAD_REQUEST', `the mapping in ${source} is not valid: ${why}`, {
    remedy: `write it like an action, with columns in braces: {"put":{"key":"receivable/{Invoice no.}"}}`,
  })
}

/** Fields of an object, with commas. */
function joined(fields: readonly (readonly [string, Result<string>])[]): Result<string> {
  const failed = fields.find(([, value]) => !value.ok)?.[1]
  if (failed?.ok === false) return failed
  return success(fields.map(([name, value]) => `${name}${value.ok ? value.value : ''}`).join(','))
}

const asText =
  (parts: Template): Field =>
  (row) => {
    const text = row.fill(parts)
    return text.ok ? success(JSON.stringify(text.value)) : text
  }

/** Different rows must not meet in one key or reference by chance or on purpose: `a/b` + `c` and `a` + `b/c`. */
const identifier =
  (what: 'key' | 'reference', parts: Template): Field =>
  (row) => {
    for (const [at, part] of parts.entries()) {
      if (!('column' in part)) continue
      const cell = row.fill([part])
      if (!cell.ok) return cell
      if (isBlank(cell.value)) return failure('BAD_REQUEST', `"${part.column}" is empty, and the ${what} needs it`)
      if (
        cell.value.includes('/') &&
        parts.slice(at + 1).some((later) => 'text' in later && later.text.includes('/'))
      ) {
        return failure(
          'BAD_REQUEST',
          `"${part.column}" has a slash, and only the last part of the ${what} may have one of its own`,
        )
      }
    }
    return asText(parts)(row)
  }

const wholeNumber =
  (parts: Template): Field =>
  (row) => {
    const [part] = parts
    const name = part !== undefined && 'column' in part ? part.column : ''
    const json = row.json(name)
    if (!json.ok || /^[-\d]/.test(json.value)) return json
    const text = row.fill(parts)
    if (!text.ok) return text
    if (/^(?:0|[1-9]\d*)$/.test(plain(text.value))) return success(plain(text.value))
    if (plain(text.value) === '') return failure('BAD_REQUEST', `"${name}" is empty`)
    return failure(
      'BAD_REQUEST',
      `"${name}" is ${quoted(text.value)}, not a whole number in digits: name its form under "columns" in the mapping`,
    )
  }

/** A string token of compact JSON, and the colon after a name. */
const STRING = /("[^"\\]*(?:\\.[^"\\]*)*")(:?)/

/** Without `value`, the whole row. */
function valueField(value: unknown, mapping: string, kind: string, note: (parts: Template) => Template): Result<Field> {
  if (value === undefined) return success((row) => row.whole())
  if (typeof value === 'string') {
    const parts = parseTemplate(value)
    return parts.ok ? success(asText(note(parts.value))) : parts
  }
  if (typeof value !== 'object' || value === null) return failure('BAD_REQUEST', 'must be text, an object or a list')
  const text = fieldText(mapping, [kind, 'value'])
  if (!text.ok) return text
  const pieces: Field[] = []
  // Splitting with two groups gives: text between strings, string, colon, …
  const tokens = text.value.split(STRING)
  for (let at = 0; at < tokens.length; at += 3) {
    const [between = '', string, colon] = tokens.slice(at, at + 3)
    pieces.push(() => success(between))
    if (string === undefined) continue
    if (colon === ':') pieces.push(() => success(`${string}:`))
    else {
      const parts = parseTemplate(JSON.parse(string) as string)
      if (!parts.ok) return parts
      const [part, ...more] = note(parts.value)
      pieces.push(
        part !== undefined && 'column' in part && more.length === 0
          ? (row) => row.json(part.column)
          : asText(parts.value),
      )
    }
  }
  return success((row) => {
    let json = ''
    for (const piece of pieces) {
      const next = piece(row)
      if (!next.ok) return next
      json += next.value
    }
    return success(json)
  })
}
