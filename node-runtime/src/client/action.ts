/**
 * Parses unsigned actions from a JSON line: `{"put":{…}}`, `{"pay":{…}}`, or several that take effect together, `{"all":[{"put":{…}},{"pay":{…}}]}`.
 * The value of a record is text. An object or a list stands for its compact JSON text (`fieldText`).
 */
import type { OwnedAction } from '@baton/shared/core/ledger/owned/types'
import type { Action } from '@baton/shared/core/ledger/types'
import { LIMITS } from '@baton/shared/limits'
import { failure, type Result, success } from '@baton/shared/result'
import type { z } from 'zod'
import { fieldText, itemTexts } from '../text/json-field.ts'
import { FORMAT_1_FIELDS, PLAIN_FIELDS, PROPOSAL_FIELDS } from './action-fields.ts'

/** An action of a transaction of either format. */
export type AnyAction = Action | OwnedAction

type Fields = Readonly<Record<string, z.ZodType>>

const { put, 'replace-minter': replaceMinter } = PLAIN_FIELDS
const FORMAT_1: Fields = { put, ...FORMAT_1_FIELDS, 'replace-minter': replaceMinter }
const FORMAT_2: Fields = { ...PLAIN_FIELDS, ...PROPOSAL_FIELDS }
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
  if (onlyField(value)?.[0] === ALL) return readList((value as { all: unknown }).all, line, [ALL], FORMAT_2)
  const action = readAction(value, line, { ...FORMAT_1, ...FORMAT_2 }, [ALL])
  return action.ok ? success([action.value]) : action
}

/** Whether only a transaction of format 1 can have these actions. */
export function needsFormat1(actions: readonly AnyAction[]): actions is readonly [Action] {
  return actions.some(({ kind }) => Object.hasOwn(FORMAT_1_FIELDS, kind))
}

/** Whether a transaction of format 1 can have these actions. */
export function fitsFormat1(actions: readonly AnyAction[]): actions is readonly [Action] {
  return actions.length === 1 && Object.hasOwn(FORMAT_1, actions[0]!.kind)
}

function readAction(value: unknown, text: string, known: Fields, others: readonly string[] = []): Result<AnyAction> {
  const field = onlyField(value)
  if (field === null || !Object.hasOwn(known, field[0])) {
    const names = [...Object.keys(known), ...others].join(', ')
    const isElsewhere = field !== null && Object.hasOwn({ ...FORMAT_1, ...FORMAT_2 }, field[0])
    const why = isElsewhere ? `${field[0]} is not possible here, only` : 'not an object with one of'
    return failure('BAD_REQUEST', `${why} ${names}`)
  }
  const [kind, content] = field
  const fields = kind === 'put' ? withText(content, text) : success(content)
  if (!fields.ok) return fields
  const parsed = known[kind]!.safeParse(fields.value)
  if (!parsed.success) {
    const issue = parsed.error.issues[0]!
    return failure('BAD_REQUEST', `${[kind, ...issue.path].join('.')}: ${issue.message}`)
  }
  const action = { kind, ...withoutUndefined(parsed.data as object) } as AnyAction
  if (action.kind !== 'propose') return success(action)
  const actions = readList(action.actions, text, [kind, 'actions'], PLAIN_FIELDS)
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

/** @param content of a `put`, whose value may be an object or a list */
function withText(content: unknown, text: string): Result<unknown> {
  const value = (content as { value?: unknown } | null)?.value
  if (typeof value !== 'object' || value === null) return success(content)
  const stored = fieldText(text, ['put', 'value'])
  return stored.ok
    ? success({ ...(content as object), value: stored.value })
    : failure(stored.code, `put.value: ${stored.why}`)
}

function withoutUndefined(fields: object): object {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined))
}
