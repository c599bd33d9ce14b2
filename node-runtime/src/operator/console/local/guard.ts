/** The local server acts with the tokens of an operator, and loopback is open to every user of the host and to every page in their browsers. */
import { timingSafeEqual } from 'node:crypto'
import { BatonError } from '@baton/shared/base/errors'
import type { MiddlewareHandler } from 'hono'
import { digestOf } from '../../../setup/config/api-secrets.ts'

/** Any port: an SSH tunnel may have another one. */
const LOOPBACK = /^(127\.0\.0\.1|localhost|\[::1\])(:\d+)?$/

/** Against other pages. One that has made its own name point to loopback has that name in `Host`; any other has its `Origin`. */
export const ownPageOnly: MiddlewareHandler = ({ req }, next) => {
  const { host = '', origin } = req.header()
  if (!LOOPBACK.test(host)) throw new BatonError('FORBIDDEN', 'the console answers only to 127.0.0.1 and localhost')
  if (origin !== undefined && origin !== `http://${host}`)
    throw new BatonError('FORBIDDEN', 'the console answers only its own page')
  return next()
}

/** Against other users. The key comes in a header: a browser would send a cookie to every other port of the host too. */
export function withKey(key: string): MiddlewareHandler {
  const expected = digestOf(`Bearer ${key}`)
  return ({ req }, next) => {
    if (timingSafeEqual(expected, digestOf(req.header('authorization') ?? ''))) return next()
    throw new BatonError('UNAUTHENTICATED', 'the request does not have the key of this console', {
      remedy: 'open the whole address that the command has printed',
    })
  }
}
