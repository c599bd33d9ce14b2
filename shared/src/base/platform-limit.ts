/**
 * CP5: recognizes that Cloudflare has stopped the control plane because of the account's plan or spending limit. Cloudflare says so only in text: its
 * edge answers with an error page instead of the Worker, and a Durable Object throws. CP7: the same for a request that its security settings stop.
 */
import { BatonError } from './errors.ts'

/** `error code: 1027` in plain text; `Error 1027` in HTML, also with tags between the two. */
const ERROR_PAGE = /\berror(?: code:)?(?:\s|<[^<>]{0,200}>){1,50}(1003|1010|1015|1016|1020|1027|1103)\b/i
/** Of `volume of requests`, `duration`, `rows read` or `rows written`. */
const FREE_TIER = /Exceeded allowed ([a-z ]{1,40}) in Durable Objects free tier/
const SPENDING_CAP = "Exceeded the account's spending cap for Durable Objects"

/** By the code on the page. */
const SECURITY_SETTINGS: Readonly<Record<string, string>> = {
  1010: 'its Browser Integrity Check',
  1015: 'a rate limiting rule',
  1020: 'a firewall rule',
}

/** For an answer with a status of 400 or more. Null unless Cloudflare has stopped the request. */
export function stopInAnswer(headers: Readonly<Record<string, unknown>>, page: string): BatonError | null {
  if (headers['cf-mitigated'] !== 'challenge') return limitInPage(page)
  return notLetThrough('a challenge for browsers, as of Bot Fight Mode, Under Attack mode or a WAF rule')
}

/** Null for any other page. */
export function limitInPage(page: string): BatonError | null {
  const code = codeInPage(page)
  if (code === undefined) return null
  if (code in SECURITY_SETTINGS) return notLetThrough(`${SECURITY_SETTINGS[code]} [error ${code}]`)
  if (code === '1103') return spendingLimit('error 1103, which can have other causes')
  return code === '1027' ? freePlan('error 1027') : null
}

/** Of the error pages that Baton explains. */
export function codeInPage(page: string): string | undefined {
  return ERROR_PAGE.exec(page)?.[1]
}

/** Also a disk that takes no write. Null for any other exception. */
export function limitInException(exception: unknown): BatonError | null {
  const message = exception instanceof Error ? exception.message : ''
  const what = FREE_TIER.exec(message)?.[1]
  if (what !== undefined) return freePlan(`Durable Objects: ${what}`)
  if (/SQLITE_(FULL|IOERR|READONLY|CANTOPEN)/.test(message)) {
    const remedy = 'make room on the disk of the control plane, or start a spare: see docs/network/control-plane.md'
    return new BatonError('UNREACHABLE', `the disk of the control plane cannot store a decision: ${message}`, {
      remedy,
    })
  }
  return message.includes(SPENDING_CAP) ? spendingLimit('Durable Objects') : null
}

/**
 * CP11: null unless the exception of a call to a Durable Object is the platform's. Cloudflare marks resets and overload. For a while after a deploy,
 * an object may also lack a method that the new Worker calls.
 */
export function outageInException(exception: unknown): BatonError | null {
  const { retryable, overloaded, message } = Object(exception)
  const isOlder = /RPC receiver does not implement/.test(message)
  if (retryable !== true && overloaded !== true && !isOlder) return null
  const what = isOlder ? 'still runs an earlier version' : overloaded ? 'is overloaded' : 'was reset or out of reach'
  const remedy = 'the outcome is unknown: look at the state, and retry. If this lasts, run `baton control-plane check`'
  return new BatonError('UNREACHABLE', `a Durable Object of the control plane ${what}: ${message}`, { remedy })
}

function notLetThrough(means: string): BatonError {
  const message = `Cloudflare has stopped the request with ${means}; switch that off for this host name`
  const remedy =
    "the account's owner finds the rule under Security, Events in Cloudflare's dashboard: see docs/network/control-plane.md"
  return new BatonError('UNREACHABLE', message, { remedy })
}

function freePlan(sign: string): BatonError {
  const why = `a daily limit of Cloudflare's free plan is exceeded until 00:00 UTC [${sign}]`
  return stopped(why, 'change the account to the plan Workers Paid')
}

function spendingLimit(sign: string): BatonError {
  return stopped(`the Cloudflare account has reached its spending limit [${sign}]`, 'raise or remove that limit')
}

/** UNREACHABLE, because the outcome of the request is unknown. Nodes pass on only the message, so it says what to do. */
function stopped(why: string, action: string): BatonError {
  const remedy = "the account's owner finds plan and spending limits under Billing in Cloudflare's dashboard"
  return new BatonError('UNREACHABLE', `${why}; ${action}`, { remedy })
}
