/** Checks what a person or a program has given against a schema, and says which field is wrong and why. It never repeats a value, which may be a secret. */
import { BatonError } from '@baton/shared/base/errors'
import type { z } from 'zod'

/** `field` is a path such as `actions[2].writers.threshold`. */
export type Checked<Value> =
  { readonly ok: true; readonly value: Value } | { readonly ok: false; readonly field: string; readonly why: string }

const NAME_CHARACTERS = 64
const TYPES: Readonly<Record<string, string>> = {
  string: 'text',
  number: 'a number',
  int: 'a whole number',
  boolean: 'true or false',
  array: 'a list',
  object: 'an object',
}

/** @param name of the whole value; empty if its fields have names of their own */
export function checkInput<Value>(schema: z.ZodType<Value>, value: unknown, name: string): Checked<Value> {
  const parsed = schema.safeParse(value, { error: reasonOf })
  if (parsed.success) return { ok: true, value: parsed.data }
  const { issues } = parsed.error
  // A misspelt field is also missing.
  const issue = issues.find(({ code }) => code === 'unrecognized_keys') ?? issues[0]!
  const path = issue.code === 'unrecognized_keys' ? [...issue.path, issue.keys[0]!] : issue.path
  const steps = path.map((step) => (typeof step === 'number' ? `[${step}]` : `.${shown(String(step))}`)).join('')
  return { ok: false, field: name === '' ? steps.slice(1) : name + steps, why: issue.message }
}

/** `checkInput` for an argument of a call. @throws BatonError BAD_REQUEST */
export function checked<Value>(schema: z.ZodType<Value>, value: unknown, name: string): Value {
  const result = checkInput(schema, value, name)
  if (result.ok) return result.value
  throw wrongField(result.field, result.why)
}

export function wrongField(field: string, why: string): BatonError {
  return new BatonError('BAD_REQUEST', `${field}: ${why}`, { details: { field } })
}

/** For the checks of a schema that have no message of their own. */
function reasonOf(issue: z.core.$ZodRawIssue): string | undefined {
  switch (issue.code) {
    case 'unrecognized_keys':
      return unknownField(issue.keys[0]!, Object.keys((issue.inst as z.ZodObject).shape))
    case 'invalid_type': {
      const isWhole = (issue.inst as { readonly isInt?: boolean } | undefined)?.isInt === true
      return issue.input === undefined
        ? 'is missing'
        : `must be ${TYPES[isWhole ? 'int' : issue.expected] ?? issue.expected}`
    }
    case 'invalid_value':
      return `must be one of ${issue.values.join(', ')}`
    case 'too_small':
      return isCounted(issue) && issue.minimum === 1 ? 'must not be empty' : bound('at least', issue.minimum, issue)
    case 'too_big':
      return bound('at most', issue.maximum, issue)
    default:
      return undefined
  }
}

function isCounted({ origin }: { readonly origin: string }): boolean {
  return origin === 'string' || origin === 'array'
}

function bound(side: string, limit: number | bigint, issue: { readonly origin: string }): string {
  if (!isCounted(issue)) return `must be ${side} ${limit}`
  return `must have ${side} ${limit} ${issue.origin === 'string' ? 'characters' : 'items'}`
}

/** Without case and separators. */
export function foldName(name: string): string {
  return name.toLowerCase().replace(/[\s_-]/g, '')
}

function unknownField(name: string, known: readonly string[]): string {
  const meant = known.find((each) => foldName(each) === foldName(name))
  return `is unknown: ${meant === undefined ? `choose from ${known.join(', ')}` : `did you mean ${meant}?`}`
}

function shown(name: string): string {
  return /^[\w-]+$/.test(name) && name.length <= NAME_CHARACTERS ? name : JSON.stringify(name.slice(0, NAME_CHARACTERS))
}
