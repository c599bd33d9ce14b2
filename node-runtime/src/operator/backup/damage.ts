import { BatonError, messageOf } from '@baton/shared/base/errors'

const REMEDY =
  'do not restore this copy; take another one. If it is the folder of a node: stop the node, run `baton rebuild`, start it, and check its disk'

/** What `baton verify` has found. @param height the first bad one, if the damage has a height */
export function damage(what: string, height: number | null = null): BatonError {
  const message = height === null ? what : `the first bad height is ${height}: ${what}`
  return new BatonError('STORAGE_DAMAGED', message, { remedy: REMEDY, details: { height } })
}

/** The error to throw for one that a check has met. Bytes that no node has written can make a decoder throw anything. */
export function asDamage(error: unknown, height: number | null = null): BatonError {
  if (!(error instanceof BatonError)) return damage(messageOf(error), height)
  const hasRemedy = error.remedy === REMEDY || error.details.isIncomplete === true
  return error.code !== 'STORAGE_DAMAGED' || hasRemedy ? error : damage(error.message, height)
}
