/** Durations and times on the command line: 90s, 15m, 2h, 30d, 5y, 2026-11-30T02:00:00Z. */
import { BatonError } from '@baton/shared/base/errors'
import type { OutputOptions } from '../platform/program/command-io.ts'
import { readDuration } from '../platform/text/duration.ts'

const MINUTE_MS = 60_000

export function isTooLong(text: string): boolean {
  return /^[1-9]\d*[smhdy]$/.test(text) && readDuration(text) === null
}

export const TOO_LONG = 'is too long: a duration has at most six digits, and at most 250000y'

/** In milliseconds. @throws BatonError BAD_REQUEST */
export function parseDuration(option: string, text: string): number {
  const ms = readDuration(text)
  if (isTooLong(text)) throw new BatonError('BAD_REQUEST', `${option} "${text}" ${TOO_LONG}`)
  if (ms === null)
    throw new BatonError('BAD_REQUEST', `${option} "${text}" is not a duration such as 90s, 15m, 2h, 30d or 5y`)
  return ms
}

/** A day, a time of day, and perhaps a zone. */
const TIME = /^(\d{4}-\d\d-\d\d)T\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:[Zz]|[+-]\d\d:?\d\d)?$/

/** Parses a duration from `now`, or a time in ISO 8601, which without a zone is local time (BK6). Returns Unix time in ms. @throws BatonError BAD_REQUEST */
export function parseTime(option: string, text: string, now: number): number {
  if (/^\d+[a-z]$/.test(text)) return now + parseDuration(option, text)
  const [, day] = TIME.exec(text) ?? []
  const at = Date.parse(text)
  if (day === undefined || Number.isNaN(at)) {
    throw new BatonError(
      'BAD_REQUEST',
      `${option} "${text}" is neither a time such as 2026-11-30T02:00:00Z nor a duration such as 2h`,
    )
  }
  // `Date` takes February 30 for a day in March.
  if (!new Date(day).toISOString().startsWith(day)) {
    throw new BatonError('BAD_REQUEST', `${option} "${text}": there is no day ${day}`, { remedy: 'correct the date' })
  }
  return at
}

/**
 * BK6: says on standard error which time an option has become.
 * @param meaning words that the time follows, such as `the pause ends at`
 */
export function printTime(option: string, meaning: string, at: number, { json }: OutputOptions): void {
  const [utc, local] = [new Date(at).toISOString(), localTime(at)]
  const zone = Intl.DateTimeFormat().resolvedOptions().timeZone ?? 'UTC'
  const line = `${option}: ${meaning} ${utc} (UTC), which is ${local} in local time (${zone})`
  process.stderr.write(`${json === true ? JSON.stringify({ option, utc, local, zone }) : line}\n`)
}

function localTime(at: number): string {
  const shifted = new Date(at - new Date(at).getTimezoneOffset() * MINUTE_MS)
  return shifted.toISOString().replace(/\.\d+Z$/, offsetAt(at))
}

/** Of this host at that time, such as +02:00. */
function offsetAt(at: number): string {
  const minutes = -new Date(at).getTimezoneOffset()
  return `${minutes < 0 ? '-' : '+'}${new Date(Math.abs(minutes) * MINUTE_MS).toISOString().slice(11, 16)}`
}
