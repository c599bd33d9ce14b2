import { BatonError } from '@baton/shared/base/errors'

/** Of `adopt` and `release`, before they have touched anything. */
export function refusal(why: string, remedy: string): BatonError {
  return new BatonError('BAD_REQUEST', `${why}: nothing was changed`, { remedy })
}
