/**
 * CP5: recognizes that Cloudflare has stopped the control plane because of the account's plan or spending limit. Cloudflare says so only in text: its
 * edge answers with an error page instead of the Worker, and a Durable Object throws.
 */
import { BatonError } from './errors.ts'

/** `error code: 1027` in plain text; `Error 1027` in HTML, also with tags between the two. */
const ERROR_PAGE = /\berror(?: code:)?(?:\s|<[^<>]{0,200}>){1,50}(1027|1103)\b/i
/** Of `volume of requests`, `duration`, `rows read` or `rows written`. */
const FREE_TIER = /Exceeded allowed ([a-z ]{1,40}) in Durable Objects free tier/
const SPENDING_CAP = "Exceeded the account's spending cap for Durable Objects"

/** Null for any other page. */
export function limitInPage(page: string): BatonError | null {
  const code = ERROR_PAGE.exec(page)?.[1]
  if (code === undefined) return null
  return code === '1027' ? freePlan('error 1027') : spendingLimit('error 1103, which can have other causes')
}

/** Null for any other exception. */
export function limitInException(exception: unknown): BatonError | null {
  const message = exception instanceof Error ? exception.message : ''
  const what = FREE_TIER.exec(message)?.[1]
  if (what !== undefined) return freePlan(`Durable Objects: ${what}`)
  return message.includes(SPENDING_CAP) ? spendingLimit('Durable Objects') : null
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
