/** API38: a request that the platform or a proxy has stopped. The node is not at fault, and a second attempt would end in the same way. */

import { BatonError } from '@baton/shared/base/errors'
import { codeInPage } from '@baton/shared/base/platform-limit'

export class TurnedAway extends Error {
  readonly remedy: string

  constructor(message: string, remedy: string) {
    super(message)
    this.remedy = remedy
  }
}

export function isTurnedAway(error: unknown): boolean {
  return error instanceof BatonError && error.cause instanceof TurnedAway
}

const PUBLIC = 'a deployed Worker reaches only a public name, by https:// on port 443, with a public certificate'
/** Cloudflare's errors that last until somebody changes the setup. */
const FOR_GOOD: Readonly<Record<string, string>> = {
  1003: 'does not take an IP address',
  1016: 'cannot resolve the name',
  525: 'has failed in the TLS handshake',
  526: 'does not trust the certificate',
}
/** A node that restarts causes these too, so they are tried again. */
const OF_ORIGIN: Readonly<Record<string, string>> = {
  521: 'the connection was refused',
  522: 'the connection took too long',
  523: 'there is no route',
  524: 'the answer took too long',
}

/** For an answer without an error code of Baton. Null if it says nothing about the way. @param status 0: a redirect that a browser hides */
export function turnedAwayBy(status: number, page: string): TurnedAway | null {
  const code = [codeInPage(page), String(status)].find((one) => one !== undefined && one in FOR_GOOD)
  if (code !== undefined) return new TurnedAway(`Cloudflare ${FOR_GOOD[code]} [error ${code}]`, PUBLIC)
  if (status === 0 || (status >= 300 && status < 400)) {
    const remedy = 'give the address that serves the API itself. If the proxy wants a login, log in again'
    return new TurnedAway('a proxy has answered with a redirect, which the client does not follow', remedy)
  }
  if (![401, 403, 407].includes(status)) return null
  return new TurnedAway(
    `a proxy has refused the request with status ${status}`,
    'check its rules, and your login there',
  )
}

/** Null for any other status. */
export function originFailure(status: number): { readonly message: string; readonly remedy: string } | null {
  if (!(status in OF_ORIGIN)) return null
  const message = `Cloudflare does not reach it: ${OF_ORIGIN[status]} [error ${status}]`
  return { message, remedy: `check that the node and its proxy run; ${PUBLIC}` }
}
