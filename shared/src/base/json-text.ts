/** JSON from outside, checked against a schema before it is used. */

import * as z from 'zod'
import type { ErrorCode } from './errors.ts'
import { LIMITS } from './limits.ts'
import { READ_LIMITS } from './read-limits.ts'
import { failure, type Result, success } from './result.ts'

/** An object or list takes so many times the memory of a number. */
const CONTAINER_WEIGHT = 4
/** Baton's own documents are less deep. Each further level counts for each value, because indented text grows with both. */
const FREE_LEVELS = 12
/** Large documents of Baton have more characters for each unit of weight. */
const CHARACTERS_PER_WEIGHT = 8

/**
 * LM10: whether `text` would take far more memory as values, or as indented text, than any document of Baton of its length.
 * @param freeLevels more, for a text that is never indented
 */
export function isJsonTooHeavy(text: string, freeLevels = FREE_LEVELS): boolean {
  let room = READ_LIMITS.jsonWeight + text.length / CHARACTERS_PER_WEIGHT
  let depth = 0
  for (let at = 0; at < text.length; at++) {
    const sign = text[at]
    if (sign === '"') at = endOfString(text, at)
    else if (sign === '}' || sign === ']') depth -= 1
    else if (sign === ',' || sign === '{' || sign === '[') {
      if (sign !== ',') depth += 1
      room -= (sign === ',' ? 1 : CONTAINER_WEIGHT) + Math.max(0, depth - freeLevels)
      if (room < 0 || depth > READ_LIMITS.jsonLevels) return true
    }
  }
  return false
}

function endOfString(text: string, start: number): number {
  for (let at = text.indexOf('"', start + 1); at >= 0; at = text.indexOf('"', at + 1)) {
    let before = at - 1
    while (text[before] === '\\') before -= 1
    if ((at - before) % 2 === 1) return at
  }
  return text.length
}

/** LM10: a list that can be long. The check ends at its first wrong item, where `z.array` would keep a description of each. */
export function listOf<Item>(item: z.ZodType<Item>, { min = 0, max = Number.MAX_SAFE_INTEGER } = {}) {
  return z
    .array(z.unknown())
    .min(min)
    .max(max)
    .transform((given, context) => {
      const items: Item[] = []
      for (const one of given) {
        const { success, data, error } = item.safeParse(one)
        if (!success) {
          const { path, message } = error.issues[0]!
          context.addIssue({ code: 'custom', path: [items.length, ...path], message })
          return z.NEVER
        }
        items.push(data)
      }
      return items
    })
}

/** Never throws. The caller limits the length of `text`. @param what names the document in the reason of a failure */
export function parseJson<T>(schema: z.ZodType<T>, text: string, code: ErrorCode, what: string): Result<T> {
  if (isJsonTooHeavy(text)) return failure(code, `${what} has too many values or levels`)
  let value: unknown
  try {
    value = JSON.parse(text)
  } catch {
    return failure(code, `${what} is not JSON`)
  }
  const parsed = schema.safeParse(value)
  return parsed.success ? success(parsed.data) : failure(code, explainIssues(parsed.error))
}

/** Whether `value` is nested more than `levels` deep. `JSON.parse` reads any depth, but `JSON.stringify` throws at a depth of some thousands. */
export function isDeeper(value: unknown, levels: number): boolean {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return false
  return levels === 0 || Object.values(value).some((inner) => isDeeper(inner, levels - 1))
}

/** The first problems of an input in one line: `syncSet.0: …; nonce: …`. */
export function explainIssues(error: z.ZodError): string {
  const lines = error.issues.slice(0, 3).map((issue) => `${issue.path.join('.') || 'input'}: ${issue.message}`)
  return lines.join('; ').slice(0, LIMITS.whyCharacters)
}
