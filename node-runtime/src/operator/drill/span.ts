import { en } from '../console/page/text/en.ts'

/** A length of time. One that is compared with a bound must not be rounded to it, so seconds have all their decimals. */
export function span(ms: number, units = en.units): string {
  if (ms < 1_000) return `${Math.round(ms)} ${units.ms}`
  if (ms % 3_600_000 === 0) return `${ms / 3_600_000} ${units.h}`
  if (ms < 120_000) return `${Math.round(ms) / 1_000} ${units.s}`
  const seconds = Math.ceil(ms / 1_000)
  return `${Math.floor(seconds / 60)} ${units.min}${seconds % 60 === 0 ? '' : ` ${seconds % 60} ${units.s}`}`
}
