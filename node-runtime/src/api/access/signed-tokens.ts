/** ID11: the signed tokens that the API accepts now. The main thread verifies each one once, and again at every look, so that it ends with its key. */
import { LIMITS } from '@baton/shared/base/limits'

/** Resolves with why the token is refused, or null. */
export type CheckToken = (source: string, token: string) => Promise<string | null>

/** The source whose time slices the repeated checks take. */
const AGAIN = 'signed-tokens'

export class SignedTokens {
  readonly #check: CheckToken
  /** The oldest first. */
  readonly #accepted = new Set<string>()
  readonly #checking = new Map<string, Promise<string | null>>()

  constructor(check: CheckToken) {
    this.#check = check
  }

  has(token: string): boolean {
    return this.#accepted.has(token)
  }

  /** Resolves with why the token is refused, or null. Requests that arrive together share one check. */
  learn(source: string, token: string): Promise<string | null> {
    const checking = this.#checking.get(token) ?? this.#learn(source, token).finally(() => this.#checking.delete(token))
    this.#checking.set(token, checking)
    return checking
  }

  async #learn(source: string, token: string): Promise<string | null> {
    const why = await this.#check(source, token)
    if (why === null) this.#accepted.add(token)
    if (this.#accepted.size > LIMITS.signedTokens) this.#accepted.delete(this.#accepted.values().next().value!)
    return why
  }

  /** True if a token has ended. One that cannot be checked now stays until the next look. */
  async look(): Promise<boolean> {
    let hasEnded = false
    for (const token of [...this.#accepted]) {
      if ((await this.#check(AGAIN, token).catch(() => null)) !== null)
        hasEnded = this.#accepted.delete(token) || hasEnded
    }
    return hasEnded
  }
}
