/** LE37: checks and executes the actions of an application's own. The texts of refusals are in receipts, so they never change. */

import { KEY_BYTES } from '../../../base/codec/public-key.ts'
import { fromBase64Url } from '../../../base/crypto/bytes.ts'
import { HASH_PATTERN } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type {
  Application,
  ArgumentKind,
  CallOutcome,
  CheckResult,
  ExecutionContext,
  ExecutionOutcome,
  StateView,
} from '../application.ts'
import { applicationFailure } from '../application.ts'
import type { Call } from '../transactions/actions.ts'
import type { TransactionPart } from '../types.ts'

const KINDS: Readonly<Record<ArgumentKind, (value: unknown) => boolean>> = {
  text: (value) => typeof value === 'string',
  integer: (value) => typeof value === 'number',
  count: (value) => typeof value === 'number' && value >= 0,
  flag: (value) => typeof value === 'boolean',
  account: (value) => typeof value === 'string' && fromBase64Url(value)?.length === KEY_BYTES,
  hash: (value) => typeof value === 'string' && HASH_PATTERN.test(value),
}
const TYPE = new RegExp(`^(${Object.keys(KINDS).join('|')})(\\[])?(\\?)?$`)

export function isArgumentType(type: unknown): boolean {
  return typeof type === 'string' && TYPE.test(type)
}

/** Depends on the module alone, so a refusal is final until another module is in force. */
export function checkCall({ actions = {} }: Application, { name, arguments: given }: Call): CheckResult {
  if (!Object.hasOwn(actions, name))
    return applicationFailure('UNKNOWN_ACTION', `the application has no action ${name}`)
  const types = actions[name]!.arguments
  const wrong = (why: string) => applicationFailure('BAD_ARGUMENT', `${name}: ${why}`)
  const unknown = Object.keys(given).find((argument) => !Object.hasOwn(types, argument))
  if (unknown !== undefined) return wrong(`it has no argument ${unknown}`)
  for (const [argument, type] of Object.entries(types)) {
    const [, kind, list, optional] = TYPE.exec(type)!
    if (!Object.hasOwn(given, argument)) {
      if (optional === undefined) return wrong(`${argument} is missing`)
      continue
    }
    const [value, fits] = [given[argument], KINDS[kind as ArgumentKind]]
    if (list === undefined ? fits(value) : Array.isArray(value) && value.every(fits)) continue
    return wrong(`${argument} is not of the type ${type}`)
  }
  return { ok: true }
}

/** The data of a call in the receipt is `{ data, events }`, each only if there is any. Throws if the action returns invalid events. */
export function executeCall(
  application: Application,
  { action, ...transaction }: TransactionPart & { readonly action: Call },
  context: ExecutionContext,
  view: StateView,
): ExecutionOutcome {
  const checked = checkCall(application, action)
  if (!checked.ok) return checked
  // A copy, because the same transaction is executed again.
  const given = Object.fromEntries(
    Object.entries(action.arguments).map(([name, one]) => [name, Array.isArray(one) ? [...one] : one]),
  )
  const outcome = application.actions![action.name]!.execute(given, { ...transaction, ...context }, view)
  return outcome.ok ? withEvents(outcome) : outcome
}

/** Throws if an event is invalid. */
export function withEvents({ writes, data, events = [] }: Extract<CallOutcome, { ok: true }>): ExecutionOutcome {
  if (events.length > LIMITS.callEvents || !events.every(({ topic }) => isTopic(topic))) {
    throw new TypeError(
      `an action emits up to ${LIMITS.callEvents} events, each with a topic of 1 to ${LIMITS.recordKeyCharacters} characters`,
    )
  }
  if (data === undefined && events.length === 0) return { ok: true, writes }
  const emitted = events.map((event) =>
    event.data === undefined ? { topic: event.topic } : { topic: event.topic, data: event.data },
  )
  return {
    ok: true,
    writes,
    data: { ...(data === undefined ? {} : { data }), ...(events.length === 0 ? {} : { events: emitted }) },
  }
}

function isTopic(topic: unknown): boolean {
  return typeof topic === 'string' && topic !== '' && topic.length <= LIMITS.recordKeyCharacters && topic.isWellFormed()
}
