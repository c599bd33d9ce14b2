/** The kinds of values in baton.toml. Each message continues "KEY = VALUE …". */
import { type Ms, NAME_PATTERN } from '@baton/shared/base/ids'
import * as z from 'zod'
import { parseAddress, whyNoAddress } from '../../platform/sockets/address.ts'
import { readDuration } from '../../platform/text/duration.ts'
import { readSize } from '../../platform/text/size.ts'

export const flag = z.boolean('must be true or false')

export const pathText = z.string('must be a path in quotes').min(1, 'must not be empty')

export const address = z
  .string('must be "host:port" in quotes')
  .refine((text) => parseAddress(text) !== null, { error: ({ input }) => whyNoAddress(String(input)) })

export const url = z
  .string('must be an address in quotes')
  .refine(
    (text) => /^https?:\/\/[^\s/]+(?:\/[^\s?#]*)?$/.test(text) && URL.canParse(text),
    'must be an http:// or https:// address',
  )

export const command = z
  .array(z.string(), 'must be a list: the program and its arguments, each in quotes')
  .min(1, 'must name a program')
  .max(64, 'must have at most 63 arguments')

/** In milliseconds. */
export const duration = measure(
  readDuration,
  'must be a time in quotes, such as "12h", "90d" or "10y" ("m" is minutes)',
)

/** In bytes. */
export const size = measure(readSize, 'must be a size in quotes, such as "500MB", "200GB" or "2TB"')

/** Null for "all". */
export function boundOrAll(bound: typeof size) {
  return z
    .preprocess((value) => (value === 'all' ? undefined : value), bound.optional())
    .transform((most) => most ?? null)
    .prefault('all')
}

function measure(read: (text: string) => number | null, must: string) {
  return z
    .string(must)
    .refine((text) => read(text) !== null, must)
    .transform((text) => read(text)!)
}

export function name<Id extends string>() {
  return z
    .string('must be a name in quotes')
    .regex(NAME_PATTERN, 'must be 1 to 63 lower-case letters, digits and inner hyphens') as z.ZodType<
    string,
    string
  > as z.ZodType<Id, string>
}

export function count(most: number) {
  return z.int('must be a whole number').min(0, 'must not be negative').max(most, `must be at most ${most}`)
}

export function ms(least: number, most: number) {
  return z
    .int('must be a whole number of milliseconds')
    .min(least, `must be at least ${least} ms`)
    .max(most, `must be at most ${most} ms`) as z.ZodType<number, number> as z.ZodType<Ms, number>
}

/** @param words at least two */
export function oneOf<const Word extends string>(words: readonly Word[]) {
  const quoted = words.map((word) => `"${word}"`)
  return z.enum(words, `must be ${quoted.slice(0, -1).join(', ')} or ${quoted.at(-1)}`)
}

export function withoutEndSlash(url: string): string {
  return url.replace(/\/+$/, '')
}
