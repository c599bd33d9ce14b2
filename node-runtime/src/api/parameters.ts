/** The parameters of the routes. The same schemas check a request and describe it in the OpenAPI document. */
import { parseAccount } from '@baton/shared/base/codec/account'
import { BatonError } from '@baton/shared/base/errors'
import { HASH_PATTERN, type Hash, type Height } from '@baton/shared/base/ids'
import * as z from 'zod'
import type { Place } from './node-service.ts'

const PLACE = /^(\d{1,12})(?:\.(\d{1,4}))?$/

const isNot =
  (what: string) =>
  ({ input }: { readonly input?: unknown }) =>
    input === undefined ? `is missing: give ${what}` : `"${input}" is not ${what}`

/** Only plain digits are a number: neither `1e3` nor `0x10` nor an empty text. */
function whole(least: number, most: number, what: string) {
  const number = z
    .int({ error: isNot(what) })
    .min(least)
    .max(most)
  return z.preprocess((text) => (/^(0|[1-9]\d{0,14})$/.test(String(text)) ? Number(text) : text), number)
}

export function height(least = 1, or = '') {
  const what = `a height: give a whole number from ${least}${or}`
  return whole(least, Number.MAX_SAFE_INTEGER, what) as z.ZodType<number> as z.ZodType<Height>
}

export const changeNumber = whole(0, Number.MAX_SAFE_INTEGER, 'the number of a change: give a whole number from 0')

export const proofVersion = whole(1, Number.MAX_SAFE_INTEGER, 'a version of proofs: give a whole number from 1')

export function limit(most: number) {
  return whole(1, most, `a number from 1 to ${most}`)
}

export const transactionId = z
  .string()
  .regex(HASH_PATTERN, { error: isNot('a transaction id: 64 hex digits') })
  .transform((id) => id as Hash)

export const account = z.string().transform((text, context) => {
  const key = parseAccount(text)
  if (key.ok) return key.value
  context.addIssue(key.why)
  return z.NEVER
})

export const place = z
  .string()
  .regex(PLACE, { error: isNot('a place: give "next" of the page before, or a height') })
  .transform((text): Place => {
    const [, at, index = '0'] = PLACE.exec(text)!
    return { height: Number(at) as Height, index: Number(index) }
  })

export const queryPath = z.string({ error: isNot('KIND/KEY, such as record/invoice-1') })

/**
 * A strict schema refuses a parameter that is unknown or repeated. Another one takes the first value of each that it knows.
 * @param given all values of each name
 * @throws BatonError BAD_REQUEST
 */
export function readParameters<Schema extends z.ZodObject>(
  schema: Schema,
  given: Readonly<Record<string, readonly string[]>>,
): z.output<Schema> {
  const entries = Object.entries(given)
  if (schema.def.catchall !== undefined) {
    for (const [name, { length }] of entries) {
      if (!Object.hasOwn(schema.shape, name)) {
        const known = Object.keys(schema.shape).join(', ')
        throw new BatonError('BAD_REQUEST', `there is no parameter ${name}: choose from ${known}`)
      }
      if (length > 1) throw new BatonError('BAD_REQUEST', `${name} is given ${length} times`)
    }
  }
  const parsed = schema.safeParse(Object.fromEntries(entries.map(([name, [value]]) => [name, value])))
  if (parsed.success) return parsed.data
  const { path, message } = parsed.error.issues[0]!
  throw new BatonError('BAD_REQUEST', `${path.join('.')}: ${message}`)
}
