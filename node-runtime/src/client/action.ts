/**
 * Parses unsigned actions from a JSON line: `{"put":{…}}`, `{"pay":{…}}`, or several that take effect together, `{"all":[{"put":{…}},{"pay":{…}}]}`.
 * Checks the actions that a program gives to the library, `{ kind: 'put', … }`, against the same fields.
 * In a line, the value of a record is text. An object or a list stands for its compact JSON text (`fieldText`).
 */

import { isMeantAsAccount, parseAccount } from '@baton/shared/base/codec/account'
import { LIMITS } from '@baton/shared/base/limits'
import { failure, type Result, success } from '@baton/shared/base/result'
import type { OwnedAction, PlainAction } from '@baton/shared/core/chain/transactions/actions'
import type { Action } from '@baton/shared/core/chain/types'
import type { z } from 'zod'
import { type Checked, checkInput, wrongField } from '../platform/text/check-input.ts'
import { fieldText, itemTexts } from '../platform/text/json-field.ts'
import { CALL_FIELDS, FORMAT_1_FIELDS, PLAIN_FIELDS, PROPOSAL_FIELDS, readerNames } from './action-fields.ts'
import { withoutOwnFields } from './own-fields.ts'
import { whyTooLarge } from './sealed/envelope.ts'

/** An action of a transaction of either format. */
export type AnyAction = Action | OwnedAction

type Put = Extract<PlainAction, { readonly kind: 'put' }>

/** Writes a record whose `value` only these readers can open. The ledger gets a `put` of the sealed value. */
export interface Seal extends Omit<Put, 'kind'> {
  readonly kind: 'seal'
  /** Accounts that have published a reading key, or `ACCOUNT/LABEL`. */
  readonly readers: readonly string[]
}

/** What `sign` and `execute` take. */
export type Order =
  | AnyAction
  | Seal
  | { readonly kind: 'propose'; readonly actions: readonly (PlainAction | Seal)[]; readonly until: number }

/** A `seal` after it was read: a `put` in all that concerns its order and its outcome. `transactionFor` refuses it. */
export type ToSeal = Put & Pick<Seal, 'readers'>

export function isToSeal(action: { readonly kind: string }): action is ToSeal {
  return action.kind === 'put' && 'readers' in action
}

/** Also those in proposals. */
export function sealsIn(actions: readonly { readonly kind: string }[]): readonly ToSeal[] {
  return actions.flatMap((action) => {
    if (action.kind === 'propose') return sealsIn((action as Extract<OwnedAction, { kind: 'propose' }>).actions)
    return isToSeal(action) ? [action] : []
  })
}

type Fields = Readonly<Record<string, z.ZodType>>

const { put, 'replace-minter': replaceMinter } = PLAIN_FIELDS
const FORMAT_1: Fields = { put, ...FORMAT_1_FIELDS, 'replace-minter': replaceMinter }
const FORMAT_2: Fields = { ...PLAIN_FIELDS, ...CALL_FIELDS, ...PROPOSAL_FIELDS }
/** Only a caller with a node can seal, because it must prove the keys of the readers. */
const seal = put.extend({ readers: readerNames })
const IN_ALL: Fields = { ...PLAIN_FIELDS, seal, ...CALL_FIELDS, ...PROPOSAL_FIELDS }
const ANY_FORMAT: Fields = { ...FORMAT_1, ...IN_ALL }
const ALL = 'all'

/** Parses an action of format 1. Fails with `BAD_REQUEST` and the first reason; never throws. */
export function parseAction(line: string): Result<Action> {
  let value: unknown
  try {
    value = JSON.parse(line)
  } catch {
    return failure('BAD_REQUEST', 'not JSON')
  }
  return readAction(value, line, FORMAT_1) as Result<Action>
}

/**
 * Reads what one line asks for: one action, or with `all` the actions of one transaction. Fails with `BAD_REQUEST` and the first reason; never throws.
 * @param value the parsed line
 */
export function readActions(value: unknown, line: string): Result<readonly AnyAction[]> {
  if (onlyField(value)?.[0] === ALL) return readList((value as { all: unknown }).all, line, [ALL], IN_ALL)
  const action = readAction(value, line, ANY_FORMAT, [ALL])
  return action.ok ? success([action.value]) : action
}

/**
 * API17: the actions of a call of the library, as they are signed.
 * @param given one action, or a list of them
 * @param name of the argument
 * @param format the only format that the call signs, if there is one
 * @throws BatonError BAD_REQUEST, which names the field
 */
export function checkedActions(given: unknown, name: string, format?: 1 | 2): readonly AnyAction[] {
  const known = format === undefined ? ANY_FORMAT : format === 1 ? FORMAT_1 : FORMAT_2
  return Array.isArray(given) && format !== 1 ? checkedList(given, name, known) : [checkedAction(given, name, known)]
}

function checkedList(list: readonly unknown[], name: string, known: Fields): readonly AnyAction[] {
  if (list.length === 0 || list.length > LIMITS.transactionActions) {
    throw wrongField(name, `must have 1 to ${LIMITS.transactionActions} actions`)
  }
  return Array.from(list, (action, index) => checkedAction(action, `${name}[${index}]`, known))
}

function checkedAction(given: unknown, name: string, known: Fields): AnyAction {
  if (typeof given !== 'object' || given === null) throw wrongField(name, 'must be an action: an object with a kind')
  const { kind } = given as { readonly kind?: unknown }
  if (typeof kind !== 'string' || !Object.hasOwn(known, kind)) {
    throw wrongField(`${name}.kind`, `must be one of ${Object.keys(known).join(', ')}`)
  }
  return checkedKind(kind, given, name, known)
}

/** API17: an action of format 1, from an object with its fields. @throws BatonError BAD_REQUEST */
export function checkedFormat1(kind: Action['kind'], fields: object): Action {
  const given: object = Object(fields)
  if ('kind' in given && given.kind !== kind) throw wrongField(`${kind}.kind`, `must be ${kind}`)
  return checkedKind(kind, given, kind, FORMAT_1) as Action
}

function checkedKind(kind: string, given: object, name: string, known: Fields): AnyAction {
  const action = actionOf(
    kind,
    asTyped(kind, withoutOwnFields(known[kind]!, given, misplacedIn(kind, given)) as object),
    name,
    known,
  )
  if (!action.ok) throw wrongField(action.field, action.why)
  const { value } = action
  if (value.kind !== 'propose') return value
  return { ...value, actions: checkedList(value.actions, `${name}.actions`, proposable(known)) } as OwnedAction
}

function proposable(known: Fields): Fields {
  return Object.hasOwn(known, 'seal') ? { ...PLAIN_FIELDS, seal } : PLAIN_FIELDS
}

/** Without these the action would do something else than the caller has written: ignore a condition, move the units of the network, or publish a secret. */
function misplacedIn(kind: string, given: { readonly readers?: unknown }): readonly string[] {
  // Programs that are older than sealed records may have a field `readers` of their own.
  if (kind === 'put') return [given.readers].flat().some(namesAccount) ? ['readers'] : []
  return Object.hasOwn(FORMAT_1_FIELDS, kind) ? ['ifVersion', 'asset'] : ['ifVersion']
}

function namesAccount(reader: unknown): boolean {
  return typeof reader === 'string' && (isMeantAsAccount(reader) || parseAccount(reader.split('/')[0]!).ok)
}

/** Released versions have signed a bigint as its number, and these two nulls as missing fields. */
function asTyped(kind: string, fields: object): object {
  const typed = Object.entries(fields).map(([name, value]) => {
    if (value === null && ['put.ifVersion', 'pay.asset'].includes(`${kind}.${name}`)) return [name, undefined]
    return [name, typeof value === 'bigint' ? Number(value) : value]
  })
  return Object.fromEntries(typed)
}

/** The actions of a proposal are not checked yet. */
function actionOf(kind: string, fields: unknown, name: string, known: Fields): Checked<AnyAction> {
  const read = checkInput(known[kind]!, fields, name)
  if (!read.ok) return read
  const action = { kind: kind === 'seal' ? 'put' : kind, ...withoutUndefined(read.value as object) } as AnyAction
  const why = isToSeal(action) ? whyTooLarge(action.key, action.value, action.readers) : null
  return why === null ? { ok: true, value: action } : { ok: false, field: `${name}.value`, why }
}

/** Whether only a transaction of format 1 can have these actions. */
export function needsFormat1(actions: readonly { readonly kind: string }[]): actions is readonly [Action] {
  return actions.some(({ kind }) => Object.hasOwn(FORMAT_1_FIELDS, kind))
}

/** Whether a transaction of format 1 can have these actions. */
export function fitsFormat1(actions: readonly { readonly kind: string }[]): actions is readonly [Action] {
  return actions.length === 1 && Object.hasOwn(FORMAT_1, actions[0]!.kind)
}

function readAction(value: unknown, text: string, known: Fields, others: readonly string[] = []): Result<AnyAction> {
  const field = onlyField(value)
  if (field === null || !Object.hasOwn(known, field[0])) {
    const names = [...Object.keys(known), ...others].join(', ')
    const isElsewhere = field !== null && Object.hasOwn(ANY_FORMAT, field[0])
    const why = isElsewhere ? `${field[0]} is not possible here, only` : 'not an object with one of'
    return failure('BAD_REQUEST', `${why} ${names}`)
  }
  const [kind, content] = field
  const fields = kind === 'put' || kind === 'seal' ? withText(kind, content, text) : success(content)
  if (!fields.ok) return fields
  const read = actionOf(kind, fields.value, kind, known)
  if (!read.ok) return failure('BAD_REQUEST', `${read.field}: ${read.why}`)
  const action = read.value
  if (action.kind !== 'propose') return success(action)
  const actions = readList(action.actions, text, [kind, 'actions'], proposable(known))
  return actions.ok ? success({ ...action, actions: actions.value } as OwnedAction) : actions
}

/** @param path the names that lead to the list in `text` */
function readList(list: unknown, text: string, path: readonly string[], known: Fields): Result<readonly AnyAction[]> {
  const wrong = (why: string) => failure('BAD_REQUEST', `${path.join('.')}: ${why}`)
  if (!Array.isArray(list) || list.length === 0) return wrong('must be a list of actions')
  if (list.length > LIMITS.transactionActions) return wrong(`must have at most ${LIMITS.transactionActions} actions`)
  const whole = fieldText(text, path)
  if (!whole.ok) return wrong(whole.why)
  const actions: AnyAction[] = []
  for (const [index, item] of itemTexts(whole.value).entries()) {
    const action = readAction(list[index], item, known)
    if (!action.ok) return wrong(`action ${index + 1}: ${action.why}`)
    actions.push(action.value)
  }
  return success(actions)
}

/** Name and content; null unless it is an object with exactly one field. */
function onlyField(value: unknown): readonly [string, unknown] | null {
  const [field, ...rest] = Object.entries(typeof value === 'object' && value !== null ? value : {})
  return field === undefined || rest.length > 0 ? null : field
}

/** @param content of a `put` or `seal`, whose value may be an object or a list */
function withText(kind: string, content: unknown, text: string): Result<unknown> {
  const value = (content as { value?: unknown } | null)?.value
  if (typeof value === 'string' || value === undefined) return success(content)
  if (typeof value !== 'object' || value === null) {
    return failure('BAD_REQUEST', `${kind}.value: must be text, or a JSON object or list`)
  }
  const stored = fieldText(text, [kind, 'value'])
  return stored.ok
    ? success({ ...(content as object), value: stored.value })
    : failure(stored.code, `${kind}.value: ${stored.why}`)
}

function withoutUndefined(fields: object): object {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined))
}
