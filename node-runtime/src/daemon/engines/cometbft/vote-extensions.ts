/**
 * Knows at which heights the chain has no vote extensions, so that a precommit needs one signature instead of two.
 * CometBFT panics without a signature that it wants, and any block can turn extensions on. So each height is read anew.
 */
import { extensionsEnabledAt, identityOf } from './rpc.ts'

/** Earlier versions want the signature even if the chain has no extensions. */
const OPTIONAL_SINCE = '0.38.11'

export class VoteExtensions {
  readonly #url: string
  /** Whether it is worth asking the present process. Null until its version is being read. */
  #mayLackThem: Promise<boolean> | null = null
  #heightWithout: number | null = null

  constructor(url: string) {
    this.#url = url
  }

  areOffAt(height: number): boolean {
    return this.#heightWithout === height
  }

  /** Call it after a prevote, so that the answer is there for the precommit. */
  async read(height: number): Promise<void> {
    this.#mayLackThem ??= identityOf(this.#url).then(
      ({ version }) => /^0\./.test(version) && version.localeCompare(OPTIONAL_SINCE, 'en', { numeric: true }) >= 0,
      () => false,
    )
    const asked = this.#mayLackThem
    if (this.areOffAt(height) || !(await asked)) return
    const enabled = await extensionsEnabledAt(this.#url, height).catch(() => null)
    if (this.#mayLackThem !== asked) return
    if (enabled === false) this.#heightWithout = height
    // A chain cannot turn them off again.
    if (enabled === true) this.#mayLackThem = Promise.resolve(false)
  }

  /** The next process may be of another version, or run another chain. */
  forget(): void {
    this.#mayLackThem = null
    this.#heightWithout = null
  }
}
