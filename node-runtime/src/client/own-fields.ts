/** API17: an object that a program passes to the library may have fields of the program's own. They are left out before the object is checked. */

import * as z from 'zod'
import { checked, foldName } from '../platform/text/check-input.ts'
import { editDistance } from '../setup/config/nearest.ts'

/** Many ordinary words are one letter away from a shorter name, as `top` is from `to`. */
const TYPO_LETTERS_MIN = 4
/** The names of Node for what the library calls otherwise. */
const OTHER_NAMES: ReadonlyMap<string, string> = new Map([['cert', 'certificate']])

/**
 * `checked` for an object that may have more fields. Use the result: it has only the fields of the schema.
 * @param misplaced names that the library knows elsewhere, and that the caller would rely on
 * @throws BatonError BAD_REQUEST
 * @internal
 */
export function checkedFields<Value>(
  schema: z.ZodType<Value>,
  given: unknown,
  name: string,
  misplaced: readonly string[] = [],
): Value {
  return checked(schema, withoutOwnFields(schema, given, misplaced), name)
}

/**
 * A plain copy with the fields of the schema, also those behind getters of a class. Misspelt and misplaced fields stay in it, so the schema refuses them.
 * @internal
 */
export function withoutOwnFields(schema: z.core.$ZodType, given: unknown, misplaced: readonly string[] = []): unknown {
  if (schema instanceof z.ZodOptional) return withoutOwnFields(schema.unwrap(), given)
  if (!(schema instanceof z.ZodObject) || typeof given !== 'object' || given === null || Array.isArray(given))
    return given
  const known = Object.keys(schema.shape)
  const fields: Record<string, unknown> = {}
  for (const name of known) {
    if (name in given) fields[name] = withoutOwnFields(schema.shape[name], Reflect.get(given, name))
  }
  for (const name of Object.keys(given)) {
    if (known.includes(name)) continue
    if (misplaced.includes(name) || known.some((meant) => isMisspelling(name, meant, given))) fields[name] = null
  }
  return fields
}

function isMisspelling(name: string, meant: string, given: object): boolean {
  const [typed, right] = [foldName(name), foldName(meant)]
  // A class keeps the value of its getter `key` in `_key`.
  if (typed === right && !name.startsWith('_')) return true
  // Beside `value`, the name `values` is no typo.
  if (meant in given) return false
  return typed === right || OTHER_NAMES.get(typed) === meant || isTypo(typed, right)
}

/** Two neighboring letters are swapped, or one letter is missing, added or wrong. */
function isTypo(typed: string, right: string): boolean {
  if (Math.abs(typed.length - right.length) > 1 || editDistance(typed, right) > 1) return false
  return right.length >= TYPO_LETTERS_MIN || `${[...typed].sort()}` === `${[...right].sort()}`
}
