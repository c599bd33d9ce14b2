/** JSON from outside, checked against a schema before it is used. */

import type { z } from 'zod'
import type { ErrorCode } from './errors.ts'
import { LIMITS } from './limits.ts'
import { failure, type Result, success } from './result.ts'

/** Never throws. The caller limits the length of `text`. @param what names the document in the reason of a failure */
export function parseJson<T>(schema: z.ZodType<T>, text: string, code: ErrorCode, what: string): Result<T> {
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
  if (typeof value !== 'object' || value === null) return false
  return levels === 0 || Object.values(value).some((inner) => isDeeper(inner, levels - 1))
}

/** The first problems of an input in one line: `syncSet.0: …; nonce: …`. */
export function explainIssues(error: z.ZodError): string {
  const lines = error.issues.slice(0, 3).map((issue) => `${issue.path.join('.') || 'input'}: ${issue.message}`)
  return lines.join('; ').slice(0, LIMITS.whyCharacters)
}
