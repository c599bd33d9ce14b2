/** CP8: makes sure that this directory is the one of its network, and not a new one in another jurisdiction. */
import { messageOf } from '@baton/shared/base/errors'
import { failure, type Result, success } from '@baton/shared/base/result'
import { isClaimed } from '../../adapters/database-owner.ts'
import { readMeta, writeMeta } from '../../adapters/meta.ts'
import type { Sql } from '../../adapters/sql.ts'
import type { Env } from '../../env.ts'
import type { DirectoryApi, DirectoryUse } from '../directory-api.ts'

const SETTLED = 'jurisdiction-settled'
/** Only some accounts have these, and the platform may refuse the others at any step. Silence and overload are no refusal. */
const RESTRICTED = /^fedramp/
const ANSWER_MS = 3_000

interface NoAnswer {
  readonly why: string
  /** Asking again may succeed. */
  readonly mayPass: boolean
}

export class Jurisdiction {
  readonly #sql: Sql
  readonly #name: string
  readonly #isFirst: boolean
  #isGood = false
  #asking: Promise<Result<null>> | null = null

  constructor(sql: Sql, env: Env) {
    this.#sql = sql
    this.#name = env.JURISDICTION || 'none'
    this.#isFirst = env.FIRST_JURISDICTION === this.#name
  }

  use(): DirectoryUse {
    if (readMeta(this.#sql, SETTLED) !== null) return 'settled'
    return isClaimed(this.#sql) ? 'used' : 'empty'
  }

  get isGood(): boolean {
    this.#isGood ||= this.use() === 'settled'
    return this.#isGood
  }

  /** @param others by their jurisdiction */
  check(others: () => ReadonlyMap<string, DirectoryApi>): Promise<Result<null>> {
    this.#asking ??= this.#ask(others()).finally(() => {
      this.#asking = null
    })
    return this.#asking
  }

  async #ask(others: ReadonlyMap<string, DirectoryApi>): Promise<Result<null>> {
    const answers = await usesOf(others)
    const own = this.use()
    // Earlier versions took a change, and so may have used several. Then the configured one stays.
    const home = answers.find(({ use }) => use === 'settled' || (use === 'used' && own === 'empty'))
    if (home !== undefined) {
      const [was, remedy] =
        home.name === ''
          ? ['without a jurisdiction', 'remove JURISDICTION']
          : [`in the jurisdiction ${home.name}`, `set JURISDICTION = "${home.name}"`]
      const why = `JURISDICTION has changed: the registries of this network were made ${was}, and cannot move`
      return failure('CONFIG_INVALID', `${why}; ${remedy} in wrangler.toml, and deploy again`)
    }
    // Cloudflare does not document how a jurisdiction fails for an account that lacks it, so the first choice waits only for an outage.
    const [silent] = answers.flatMap(({ name, use }) => {
      if (typeof use !== 'object') return []
      const isDown = isOutage(name, use)
      const mayBeUsed = use.mayPass || !RESTRICTED.test(name)
      return (this.#isFirst ? isDown : mayBeUsed) ? { name, why: use.why, isDown } : []
    })
    if (silent !== undefined && own === 'empty') {
      const where = silent.name === '' ? 'without a jurisdiction' : `in the jurisdiction ${silent.name}`
      const why = `it is unknown whether this network has registries ${where}: ${silent.why}`
      const remedy = `if JURISDICTION has never changed, set FIRST_JURISDICTION = "${this.#name}" in wrangler.toml, and deploy again`
      return failure('UNREACHABLE', silent.isDown ? why : `${why}; ${remedy}`)
    }
    // A directory that is in use goes on without all answers, and asks again in its next life.
    if (silent === undefined) writeMeta(this.#sql, SETTLED, 'yes')
    this.#isGood = true
    return success(null)
  }
}

/** Null while an outage leaves that open. */
export async function isAnyUsed(directories: ReadonlyMap<string, DirectoryApi>): Promise<boolean | null> {
  const answers = await usesOf(directories)
  if (answers.some(({ use }) => use === 'used' || use === 'settled')) return true
  return answers.some(({ name, use }) => typeof use === 'object' && isOutage(name, use)) ? null : false
}

/** It will pass, in a jurisdiction that every account has. The very deploy that changes JURISDICTION resets the earlier directory. */
function isOutage(name: string, { mayPass }: NoAnswer): boolean {
  return mayPass && !RESTRICTED.test(name)
}

function usesOf(directories: ReadonlyMap<string, DirectoryApi>) {
  return Promise.all([...directories].map(async ([name, other]) => ({ name, use: await useOf(other) })))
}

async function useOf(other: DirectoryApi): Promise<DirectoryUse | NoAnswer> {
  const late = Promise.withResolvers<NoAnswer>()
  const timer = setTimeout(() => late.resolve({ why: `no answer within ${ANSWER_MS} ms`, mayPass: true }), ANSWER_MS)
  try {
    return await Promise.race([other.use(), late.promise])
  } catch (error) {
    // Cloudflare marks the exceptions of a Durable Object with these two.
    const { retryable, overloaded } = Object(error)
    return { why: messageOf(error), mayPass: retryable === true || overloaded === true }
  } finally {
    clearTimeout(timer)
  }
}
